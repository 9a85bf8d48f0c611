#!/bin/sh
# clang's warnings and clang-tidy on all C files, and shellcheck on all scripts. In
# check-long the analyzer follows each function further.
. "$(dirname "$0")/lib.sh"
need clang-tidy
need shellcheck
export NODES=5000
[ "${LENGTH:-}" != long ] || NODES=25000

# A failure shows only the end of the output, so that is reduced to the errors.
tidy() {
	find common priv wesher regress dist -name '*.c' -print0 |
	    xargs -0 -n 8 -P "$(nproc)" sh -c '"$0" -s tidy FILES="$*"' "$MAKE" \
		>"$OUT/tidy" 2>&1 && return
	grep -i error "$OUT/tidy"
	return 1
}
check "clang and clang-tidy have nothing to say" tidy
cp .clang-tidy "$OUT"
echo 'int unprototyped(void) { return 0; }' >"$OUT/warns.c"
check "a warning of clang would be an error" \
    eval '! "$MAKE" -s tidy FILES="$OUT/warns.c" >"$OUT/said" && grep missing-prototypes "$OUT/said"'

# Words are split on purpose, and lib.sh sets what seems unset.
lint_scripts() {
	find regress dist .ci -type f -exec awk \
	    'FNR == 1 && /^#!.*sh$/ { print FILENAME } { nextfile }' {} + >"$OUT/scripts"
	grep -qx .ci/run "$OUT/scripts" && xargs -n 8 -P "$(nproc)" \
	    shellcheck -f gcc -S warning -e SC2034,SC2154 <"$OUT/scripts"
}
check "shellcheck has nothing to say" lint_scripts
done_testing
