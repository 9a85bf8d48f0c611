#!/bin/sh
# Under a kernel with WireGuard, in one VM: the scenarios that core.t leaves out
# and that such a kernel decides, side by side (they mostly wait). Those that
# wait longest go first.
cd "$(dirname "$0")/../.." || exit 1
set --
# These run over wireguard-go as well, in e2e/more.t.
twice="partition quiet sameaddr fullnet newhome oneway killed mixed hostile five
    slash20 guestnet swapped vpn hostlinks"
[ "${LENGTH:-}" = long ] || twice=
for s in $twice outlive onepeer meddling portloop stale ipv6overlay confined sandbox \
    vpnports vpnrouting; do
	set -- "$@" regress/e2e/$s
done
set -- "$@" regress/priv/start build/unit/priv/routing

# Everything takes longer in there.
export WESHER_TEST_REQUESTS=$((${WESHER_TEST_REQUESTS:-100000} / 5))

exec regress/vm/run -t $((${LIMIT:-600} * 4)) -m 1536 -j 4 "$@"
