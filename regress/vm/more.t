#!/bin/sh
# Under a kernel with WireGuard, in one VM: the scenarios that core.t leaves out
# and that such a kernel decides, side by side (they mostly wait). Those that
# wait longest go first.
cd "$(dirname "$0")/../.." || exit 1
set --
# These run over wireguard-go as well, in e2e/more.t.
twice="join/partition swim/idle overlay/contested-address overlay/full-network names/name-on-new-host tunnel/one-way-traffic restart/kill-at-random go/mixed-mesh priv/hostile-gossip join/chain
    overlay/odd-prefix routes/guest-network underlay/swap routes/vpn-addresses underlay/late-links"
[ "${LENGTH:-}" = long ] || twice=
for s in $twice restart/keep-interface tunnel/one-peer-changes tunnel/repair tunnel/port-taken tunnel/stale-interface overlay/ipv6 priv/confined priv/sandbox \
    routes/vpn-ports routes/vpn-routing; do
	set -- "$@" regress/e2e/$s
done
set -- "$@" regress/priv/start build/unit/priv/routing

# Everything takes longer in there.
export WESHER_TEST_REQUESTS=$((${WESHER_TEST_REQUESTS:-100000} / 5))

exec regress/vm/run -t $((${LIMIT:-600} * 4)) -m 1536 -j 4 "$@"
