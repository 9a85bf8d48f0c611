#!/bin/sh
# make demo installs only what the demo needs on this kind of machine, and the demo
# works with that alone.
. "$(dirname "$0")/../check/lib.sh"
need dpkg-query
unset MAKEFLAGS MFLAGS MAKELEVEL
BUILD="gcc make pkgconf libc6-dev libevent-dev libsodium-dev libmnl-dev libbsd-dev
    libseccomp-dev libjansson-dev libssl3"
HOSTS="iproute2 iputils-ping nftables wireguard-tools procps util-linux bsdutils"
VM="qemu-system-x86 busybox-static cpio kmod dash libc-bin netbase xz-utils"

# ---- what is installed

# A copy of the scripts runs among stubs, which play a Debian without any package.
stub() { # FILE COMMANDS
	mkdir -p "$OUT/${1%/*}"
	printf '#!/bin/sh\n%s\n' "$2" >"$OUT/$1"
	chmod +x "$OUT/$1"
}
stub stubs/dpkg-query 'exit 1'
stub stubs/apt-get "printf '%s\\n' \"\$@\" >>$OUT/apt"
stub stubs/id 'echo "$STUB_UID"'
stub stubs/sudo 'shift; exec "$@"'
stub stubs/unshare '[ "$2" != ip ] || [ "$STUB_KERNEL" = wireguard ]'
stub stubs/wireguard-go true
stub tree/regress/e2e/tools/demo 'echo "ran ${WESHER_TEST_USERSPACE:+over wireguard-go }here"'
stub tree/regress/vm/run 'echo "ran in the VM"'
cp --parents Makefile regress/tests.mk regress/demo regress/lib/deps regress/e2e/lib/needs "$OUT/tree"

installs() { # UID KERNEL WHERE PACKAGES
	: >"$OUT/apt"
	env -u WESHER_TEST_USERSPACE STUB_UID="$1" STUB_KERNEL="$2" MAKE=true \
	    PATH="$OUT/stubs:$PATH" make -s -C "$OUT/tree" demo </dev/null |
	    grep -x "ran $3" || return 1
	grep -vE '^(-.*|.*=.*|update|install)$' "$OUT/apt" | sort >"$OUT/installed"
	printf '%s\n' $4 | sort | diff - "$OUT/installed"
}
check "root with WireGuard in the kernel gets the compiler and network tools" \
    installs 0 wireguard here "$BUILD $HOSTS"
if [ -c /dev/net/tun ]; then
	check "root without it also gets wireguard-go" \
	    installs 0 none "over wireguard-go here" "$BUILD $HOSTS wireguard-go"
fi
check "only a different user gets qemu" \
    installs 1000 wireguard "in the VM" "$BUILD $HOSTS $VM"
stub stubs/dpkg-query "echo 'install ok installed libssl3t64 libssl3 (= 3.5.1-1), other'
    echo 'deinstall ok config-files nftables '"
check "a package that is installed under a new name is not installed again" \
    installs 0 wireguard here "${BUILD% libssl3} $HOSTS"
stub stubs/dpkg-query "echo 'install ok installed libssl3t64 '"
check "also on armhf, where it does not provide its former name" \
    installs 0 wireguard here "${BUILD% libssl3} $HOSTS"

# ---- that it is enough

# Fill a directory with the programs of these packages, and of those that every
# Debian has. awk is an alternative, which no package lists.
programs_of() { # PACKAGE...
	mkdir "$OUT/bin"
	# shellcheck disable=SC2046
	dpkg-query -L "$@" $(dpkg-query -W -f '${Priority} ${binary:Package}\n' |
	    sed -n 's/^required //p') 2>/dev/null | grep -E '^(/usr)?/s?bin/' |
	    xargs ln -sf -t "$OUT/bin" "$(command -v awk)"
}
demo() {
	"$MAKE" -s O="$O" all "$O/e2e/names" || return 1
	programs_of $BUILD $HOSTS wireguard-go
	PATH=$OUT/bin make -s O="$O" demo >"$OUT/demo" 2>&1
	cat "$OUT/demo"
	grep -q ', 0% packet loss' "$OUT/demo" && grep -q '^The end' "$OUT/demo" &&
	    ! grep 'not found' "$OUT/demo"
}
if [ "${CI:-}" = true ] || [ "$(id -u)" = 0 ]; then
	check "make demo works with no other program in its PATH" demo
fi
done_testing
