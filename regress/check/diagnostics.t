#!/bin/sh
# Each message that wesher-messages(7) explains is still in the sources.
cd "$(dirname "$0")/../.." || exit 1
# The names of the programs are macros there.
find common priv wesher -name '*.[ch]' -exec cat {} + |
    sed -E 's/\b(PRIV|POLICY|GOSSIP)_PROGRAM\b/"wesher-\L\1"/g' |
    perl regress/lib/diagnostics man/wesher-messages.7 -
