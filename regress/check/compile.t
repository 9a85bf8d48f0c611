#!/bin/sh
# Both compilers, every program, not a warning.
. "$(dirname "$0")/lib.sh"
need gcc
need clang
# CI has built the programs under test in this way. Some of gcc's warnings need -O2.
out=build-gcc
[ "${CI:-}" != true ] || out=$O
# An empty GOPATH_DEBIAN omits the Go programs, which no C compiler reads.
check "gcc has no warning" "$MAKE" -s -j"$(nproc)" CI=true CC=gcc O="$out" \
    CFLAGS="-O2 -g" CPPFLAGS= LDFLAGS= GOPATH_DEBIAN= all test-programs
# All of clang's warnings come from its parser. The files of regress/cross are for
# other toolchains.
parse_with_clang() {
	find common priv wesher regress dist -name '*.c' ! -path 'regress/cross/*' -print0 |
	    xargs -0 -n 40 -P "$(nproc)" sh -c \
		'"$0" -s CI=true CC=clang CFLAGS=-O0 CPPFLAGS= syntax FILES="$*"' "$MAKE"
}
check "clang has no warning" parse_with_clang
# gcc 15 warns of a string that leaves no room for its NUL. Older releases report
# it only among the differences from C++.
full_strings() { # FILE...
	# shellcheck disable=SC2046
	LC_ALL=C gcc -std=c11 -iquote . -D_GNU_SOURCE -DWESHER_VERSION='""' \
	    -DWESHER_LIBEXECDIR='""' $(pkg-config --cflags libbsd-overlay) \
	    -Wc++-compat -fsyntax-only "$@" >"$OUT/said" 2>&1 ||
	    { grep error "$OUT/said"; return; }
	grep initializer-string "$OUT/said"
}
# shellcheck disable=SC2046
check "every string has room for its NUL" not full_strings \
    $(find common priv wesher -name '*.c')
echo 'const char full[4] = "full";' >"$OUT/full.c"
check "a string without room would be noticed" full_strings "$OUT/full.c"
done_testing
