#!/bin/sh
# Under a kernel with WireGuard, in one VM: the unit programs that need such a
# kernel, then the scenarios that every release lives by. more.t has the others.
cd "$(dirname "$0")/../.." || exit 1
set -- build/unit/priv/wg_kernel build/unit/priv/sandbox regress/e2e/harness/selftest \
    - regress/e2e/docs/quickstart -
for s in routes/no-cleartext restart/from-state underlay/change-while-running restart/leave service/background restart/kill-each-process; do
	set -- "$@" regress/e2e/$s
done
exec regress/vm/run -t $((${LIMIT:-600} * 4)) -m 1536 -j 4 "$@"
