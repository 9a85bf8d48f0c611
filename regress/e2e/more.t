#!/bin/sh
# The scenarios that everyday.t leaves out, in the same way, the longest first.
# The one that counts members runs alone.
cd "$(dirname "$0")/../.." || exit 1
. regress/e2e/needs
if ! has_kernel_wireguard; then
	need_userspace
	export WESHER_TEST_USERSPACE=1
fi
set --
for s in join/partition swim/suspend go/migration-v02 nat/roaming swim/idle trust/partition-new-key trust/key-rotation nat/relay \
    go/nat routes/guest-network go/key-change go/mixed-mesh-v02 nat/all-pairs go/mixed-mesh swim/firewalls tunnel/one-way-traffic routes/no-cleartext names/name-on-new-host tunnel/repair \
    underlay/change-while-running overlay/contested-address nat/portcheck underlay/wildcard-bind names/host-renamed priv/hostile-gossip restart/wrong-clock trust/admission underlay/mixed-families \
    restart/keep-interface-signed go/migration swim/lying-member trust/invite names/cloned-wireguard-key tunnel/crossed-handshakes routes/vpn-addresses overlay/full-network restart/kill-at-random names/same-name \
    names/hosts-file overlay/crowded-network underlay/ipv6 restart/kill-each-process-signed service/openrc tunnel/follows-host docs/quickstart-signed \
    restart/from-state-signed service/runit service/container priv/hostile-state join/resolver join/chain overlay/odd-prefix overlay/covers-lan \
    routes/vpn-ports join/stub-resolver priv/apparmor - join/thirty-at-once; do
	[ "$s" = - ] || s=regress/e2e/$s
	set -- "$@" "$s"
done
exec regress/lib/together -j 8 "$@"
