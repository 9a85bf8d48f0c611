#!/bin/sh
# Each message that wesher-messages(7) explains is still in the sources.
cd "$(dirname "$0")/../.." || exit 1
find common priv wesher -name '*.[ch]' \
    -exec perl regress/lib/diagnostics man/wesher-messages.7 {} +
