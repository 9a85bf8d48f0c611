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
for s in badinput newaddress natted hostnames control metrics leave seeds onepeer \
    restart readme three nonetwork daemon stale sandbox confined notify wrongkey \
    simultaneous userspace vpnrouting hostlinks hostileadmin \
    secondlink swapped troubleshooting oldstate twomeshes; do
	set -- "$@" regress/e2e/$s
done
exec regress/lib/together -j 6 "$@"
