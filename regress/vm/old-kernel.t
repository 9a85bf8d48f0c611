#!/bin/sh
# Under Debian 11's Linux 5.10, booted without IPv6: where that kernel differs.
cd "$(dirname "$0")/../.." || exit 1
exec regress/vm/run -k bullseye -b ipv6.disable=1 -t "${LIMIT:-600}" \
    regress/vm/no-ipv6 regress/e2e/routes/ipv4-only - regress/vm/conntrack
