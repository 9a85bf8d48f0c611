#!/bin/sh
# What operators meet first, on this machine: under its own kernel where that has
# WireGuard, else over wireguard-go. They mostly wait, so they run side by side.
cd "$(dirname "$0")/../.." || exit 1
. regress/e2e/needs
if ! has_kernel_wireguard; then
	need_userspace
	export WESHER_TEST_USERSPACE=1
fi
set --
for s in cli/bad-input underlay/change-while-down nat/join-and-idle names/unusual-names cli/control cli/metrics restart/leave join/bad-seeds tunnel/one-peer-changes \
    restart/from-state docs/commands docs/quickstart join/no-network service/background tunnel/stale-interface priv/sandbox priv/confined service/systemd-notify trust/wrong-key \
    join/three-at-once tunnel/userspace routes/vpn-routing underlay/late-links priv/hostile-control \
    underlay/second-link underlay/swap docs/troubleshooting go/state-files service/two-meshes; do
	set -- "$@" regress/e2e/$s
done
exec regress/lib/together -j 6 "$@"
