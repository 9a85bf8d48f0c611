#!/bin/sh
# Under a kernel with WireGuard, in one VM: the scenarios that core.t leaves out
# and that such a kernel decides, side by side (they mostly wait).
cd "$(dirname "$0")/../.." || exit 1
places=vm-more
[ "${LENGTH:-}" != long ] || places="vm-more vm-long"
# shellcheck disable=SC2086
scenarios=$(regress/lib/scenarios $places) || exit 1

# The emulator is too slow for the rounds of check-long, which e2e/more.t runs in full.
unset ROUNDS WESHER_TEST_CUT WESHER_TEST_KILLS
export WESHER_TEST_REQUESTS=10000

# shellcheck disable=SC2086
exec regress/vm/run -t $((${LIMIT:-600} * 2)) -m 1536 -j 4 \
    $scenarios regress/priv/start build/unit/policy/routing
