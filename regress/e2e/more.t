#!/bin/sh
# The scenarios that everyday.t leaves out, in the same way.
cd "$(dirname "$0")/../.." || exit 1
. regress/e2e/needs
if ! has_kernel_wireguard; then
	need_userspace
	export WESHER_TEST_USERSPACE=1
fi
scenarios=$(regress/lib/scenarios more) || exit 1
# shellcheck disable=SC2086
exec regress/lib/together -j 10 $scenarios
