#!/bin/sh
# The scenarios of `wesher firewall`, with the programs of this machine's Debian and of Debian 13.
# JOBS chooses how many run side by side.
cd "$(dirname "$0")/../.." || exit 1
if [ "${LENGTH:-}" != long ]; then
	echo "1..0 # SKIP only in make check-long"
	exit 0
fi
. regress/e2e/lib/needs
if ! has_kernel_wireguard; then
	need_userspace
	export WESHER_TEST_USERSPACE=1
fi
set --
for file in regress/e2e/firewall/*; do
	case $file in
	*.* | *~) ;;
	*) set -- "$@" "$file" ;;
	esac
done
{
	for suite in "" trixie; do
		echo "@@ begin ${suite:-native}"
		began=$(date +%s)
		FIREWALL_SUITE=$suite LIMIT=${LIMIT:-2400} regress/lib/together -j "${JOBS:-3}" "$@"
		echo "@@ end ${suite:-native} $? $(($(date +%s) - began))"
	done
	echo "@@ done"
} | perl regress/lib/tapjoin
