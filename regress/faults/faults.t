#!/bin/sh
# All planted faults, in check-long.
cd "$(dirname "$0")/../.." || exit 1
if [ "${LENGTH:-}" != long ]; then
	echo "1..0 # SKIP in check-long"
	exit 0
fi
. regress/e2e/lib/needs
if ! has_kernel_wireguard; then
	need_userspace
	export WESHER_TEST_USERSPACE=1
fi
exec regress/faults/run
