#!/bin/sh
# The scenarios that everyday.t leaves out, in the same way.
cd "$(dirname "$0")/../.." || exit 1
. regress/e2e/lib/needs
if ! has_kernel_wireguard; then
	need_userspace
	export WESHER_TEST_USERSPACE=1
fi
places="more"
[ "${LENGTH:-}" != long ] || places="more long"
# shellcheck disable=SC2086
scenarios=$(regress/lib/scenarios $places) || exit 1
# shellcheck disable=SC2086
exec regress/lib/together -j 10 $scenarios
