#!/bin/sh
# The unit programs under valgrind memcheck: no invalid access, no use of what was
# never set, no lost memory. ALL=1 (make memcheck, check-long): each of them, built
# with SANDBOX=no, some minutes; else those of the readers of what strangers send,
# which enter no sandbox. command/launch/exec_priv and the users of rig/host.h need
# pidfd_open(2), which valgrind lacks, and policy/table tests the kernel.
. "$(dirname "$0")/lib.sh"
need valgrind
D=$O
names="gossip/proto/msgpack gossip/proto/message gossip/proto/message_forms gossip/proto/packet_captured
    gossip/proto/packet gossip/proto/lzw gossip/proto/cipher gossip/proto/node_meta common/policy_msg
    policy/names policy/resolv policy/logfwd common/addr common/check gossip/swim/suspicion
    gossip/swim/broadcast_queue gossip/swim/member gossip/swim/merge policy/policy priv/wg"
if [ -n "${ALL:-}" ]; then
	D=build-mem names=
	for c in regress/unit/*/*.c regress/unit/*/*/*.c; do
		name=${c#regress/unit/}
		name=${name%.c}
		case $name in
		rig/* | command/launch/exec_priv | policy/table) ;;
		*) grep -q rig/host.h "$c" || names="$names $name" ;;
		esac
	done
fi
[ "$D" = "$O" ] ||
    check "the unit programs are built" "$MAKE" -s -j"$(nproc)" WERROR=no O=$D \
	CFLAGS="-O1 -g" SANDBOX=no unit-programs
export D OUT
# shellcheck disable=SC2086
printf '%s\n' $names | xargs -P "$(nproc)" -I{} sh -c '
	mkdir -p "$OUT/${0%/*}"
	start=$(date +%s)
	timeout 1200 valgrind -q --error-exitcode=99 --leak-check=full \
	    --errors-for-leak-kinds=definite,indirect \
	    --suppressions=regress/lib/memcheck.supp \
	    "$D/unit/$0" >"$OUT/$0" 2>&1 && touch "$OUT/$0.good"
	echo $(($(date +%s) - start)) >"$OUT/$0.time"' {}
for name in $names; do
	check "$name, $(cat "$OUT/$name.time") s" test -e "$OUT/$name.good"
	[ -e "$OUT/$name.good" ] || tail -n 60 "$OUT/$name" | sed 's/^/# /'
done
done_testing
