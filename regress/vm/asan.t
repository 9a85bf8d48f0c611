#!/bin/sh
# Scenarios in the VM, with the programs built for ASan and UBSan.
cd "$(dirname "$0")/../.." || exit 1
scenarios=$(regress/lib/scenarios vm-asan) || exit 1
# shellcheck disable=SC2086
WESHER_TEST_FIRST=3000 exec regress/vm/run -O build-asan -t "${LIMIT:-600}" -m 3072 \
    $scenarios
