#!/bin/sh
# The build for ASan and UBSan is instrumented, and cannot be installed.
. "$(dirname "$0")/lib.sh"
need nm

# make keeps an object that was compiled with different flags.
uninstrumented() {
	find common priv wesher -name '*.c' ! -name gcm_bearssl.c | sed 's,.*,build-asan/obj/&,; s/c$/o/' |
	    sort >"$OUT/objects"
	xargs nm -A <"$OUT/objects" | sed -n 's/:.* __asan_init$//p' >"$OUT/instrumented"
	grep -vxFf "$OUT/instrumented" "$OUT/objects"
}
check "each object of the programs has ASan" not uninstrumented
check "the build says that it has no sandbox" sh -c \
    'build-asan/wesher --version | grep SANDBOX=no'
# With -o, make compiles nothing there with the wrong flags.
check "and is refused by what it says" not "$MAKE" -s -o all install \
    O=build-asan DESTDIR="$OUT/no"
check "nothing was installed" not test -e "$OUT/no"
done_testing
