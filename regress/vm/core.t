#!/bin/sh
# Under a kernel with WireGuard, in one VM: the unit programs that need such a
# kernel, then the scenarios that every release lives by. more.t has the others.
cd "$(dirname "$0")/../.." || exit 1
scenarios=$(regress/lib/scenarios vm-check) || exit 1
# shellcheck disable=SC2086
exec regress/vm/run -t $((${LIMIT:-600} * 2)) -m 1536 -j 4 \
    build/unit/priv/wg_kernel build/unit/priv/sandbox $scenarios
