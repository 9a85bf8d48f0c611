#!/bin/sh
# Under Debian 11's Linux 5.10: the scenarios of routes and filters that run in a VM.
cd "$(dirname "$0")/../.." || exit 1
if [ "${LENGTH:-}" != long ]; then
	echo "1..0 # SKIP only in make check-long"
	exit 0
fi
# rules/default-deny needs the table flag "owner", which this kernel lacks.
scenarios=$(regress/lib/scenarios vm-check vm-more vm-long |
    grep -E '^-$|/(routes|rules|uplink)/' | grep -v /default-deny) || exit 1
unset ROUNDS # as in more.t
# shellcheck disable=SC2086
exec regress/vm/run -k bullseye -t $((${LIMIT:-600} * 4)) -m 1536 -j 4 \
    $scenarios build/unit/policy/routing
