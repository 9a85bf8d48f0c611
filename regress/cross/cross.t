#!/bin/sh
# A big-endian machine: what does not take long there. `make cross` has it all,
# and the other machines.
if [ "${LENGTH:-}" != long ]; then
	echo "1..0 # SKIP only in make check-long"
	exit 0
fi
exec sh "$(dirname "$0")/run" short s390x
