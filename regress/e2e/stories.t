#!/bin/sh
# Set-ups from public how-tos, on hosts with systemd and the Debian package.
cd "$(dirname "$0")/../.." || exit 1
. regress/e2e/lib/needs
if ! has_kernel_wireguard; then
	need_userspace
	export WESHER_TEST_USERSPACE=1
fi
places=story
[ "${LENGTH:-}" != long ] || places="story story-long"
# shellcheck disable=SC2086
scenarios=$(regress/lib/scenarios $places) || exit 1
# shellcheck disable=SC2086
LIMIT=${LIMIT:-1200} exec regress/lib/together -j "${JOBS:-3}" $scenarios
