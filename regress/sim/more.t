#!/bin/sh
# The experiments that take too long for make check.
exec "$(dirname "$0")/sim.t" more
