#!/bin/sh
# Reports the size of the product. Only privileged code has a limit: see priv.t.
. "$(dirname "$0")/lib.sh"

lines=$(find wesher priv common -name '*.[ch]' | lines_of_code)
check "the lines of code can be counted" test "$lines" -gt 0
echo "# wesher, priv and common have $lines lines of code"
done_testing
