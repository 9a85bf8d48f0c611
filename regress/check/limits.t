#!/bin/sh
# The numbers of man/limits.md are those of the sources.
cd "$(dirname "$0")/../.." || exit 1
find common priv wesher -name '*.[ch]' \
    -exec perl regress/lib/limits man/limits.md {} +
