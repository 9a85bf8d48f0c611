#!/bin/sh
# What operators meet first, on this machine: under its own kernel where that has
# WireGuard, else over wireguard-go. They mostly wait, so they run side by side.
cd "$(dirname "$0")/../.." || exit 1
. regress/e2e/lib/needs
if ! has_kernel_wireguard; then
	need_userspace
	export WESHER_TEST_USERSPACE=1
fi
scenarios=$(regress/lib/scenarios check) || exit 1
# shellcheck disable=SC2086
exec regress/lib/together -j 8 $scenarios
