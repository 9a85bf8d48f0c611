#!/bin/sh
# What root executes: how much of it, and with which libraries.
. "$(dirname "$0")/lib.sh"
need readelf
priv=$O/wesher-priv
allowed='libc|libmnl|libbsd|libmd|libsodium|ld-linux-x86-64'

# By what the program links, whatever folder it lies in; blank lines and comments
# are none. The bound is a budget, and is not raised: to make room, move what runs
# only at the start to wesher/launch.
sources() {
	readelf --debug-dump=info --dwarf-depth=1 $priv |
	    sed -n 's/.*DW_AT_name.*: \(.*\.c\)$/\1/p' | sort -u
}
few_lines() {
	n=$(sources | xargs perl -0777 -ne 's{/\*.*?\*/}{}gs;
	    $n += grep { /\S/ } split /\n/; END { print $n }')
	echo "$(sources | wc -l) files, $n lines"
	[ "$n" -gt 1000 ] && [ "$n" -lt 8800 ]
}
check "wesher-priv links fewer than 8,800 lines of code" few_lines

needed() {
	readelf -d "$1" | sed -n 's/.*(NEEDED).*\[\(.*\)\].*/\1/p'
}
only_allowed() {
	needed $priv
	[ -n "$(needed $priv)" ] &&
	    ! needed $priv | grep -vE "^($allowed)\\.so"
}
check "wesher-priv needs few libraries" only_allowed

for p in $O/wesher $priv; do
	check "$p is position independent" sh -c \
	    'readelf -h "$1" | grep -q "Type:.*DYN"' sh $p
	check "$p has full RELRO" sh -c \
	    'readelf -lW "$1" | grep -q GNU_RELRO &&
	    readelf -d "$1" | grep -qE "BIND_NOW|Flags:.*NOW"' sh $p
	check "$p has no executable stack" sh -c \
	    'readelf -lW "$1" | grep GNU_STACK | grep -vq E' sh $p
	check "$p has stack protectors" sh -c \
	    'readelf -sW "$1" | grep -q __stack_chk_fail' sh $p
done
done_testing
