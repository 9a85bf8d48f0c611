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
for s in partition suspend moving02 natmoves quiet partsigned rotate natrelay \
    natmixed guestnet gokey mixed02 nattable mixed firewalls oneway cleartext newhome meddling \
    readdress sameaddr check wildcard rename hostile clock admission families \
    outlivesigned moving hearsay invite clone crossed vpn fullnet killed duplicate \
    hostsfile collision dualstack kill9signed openrc interface threesigned \
    restartsigned runit container hostilefolder resolver five slash20 lancover \
    vpnports stubresolver profiles - thirty; do
	[ "$s" = - ] || s=regress/e2e/$s
	set -- "$@" "$s"
done
exec regress/lib/together -j 8 "$@"
