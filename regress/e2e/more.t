#!/bin/sh
# The scenarios that everyday.t leaves out, in the same way. The one that counts
# members runs alone.
cd "$(dirname "$0")/../.." || exit 1
. regress/e2e/needs
if ! has_kernel_wireguard; then
	need_userspace
	export WESHER_TEST_USERSPACE=1
fi
set --
for s in collision partsigned natrelay natmoves nattable natmixed hostile vpn interface families \
    rename clone crossed firewalls mixed mixed02 killed moving02 readdress \
    cleartext suspend clock meddling duplicate moving newhome dualstack \
    lancover wildcard oneway hearsay resolver check hostsfile container \
    openrc runit hostilefolder rotate admission invite threesigned restartsigned \
    kill9signed outlivesigned - thirty; do
	[ "$s" = - ] || s=regress/e2e/$s
	set -- "$@" "$s"
done
exec regress/lib/together -j 6 "$@"
