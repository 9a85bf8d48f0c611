#!/bin/sh
# What runs with privileges: how much of it, and with which libraries.
. "$(dirname "$0")/lib.sh"
need readelf
priv=$O/wesher-priv hosts=$O/wesher-hosts

# By what the program links, whatever folder it lies in; blank lines and comments
# are none. The bound is a budget, and is not raised: to make room, move what runs
# only at the start to wesher/launch.
sources() { # PROGRAM
	readelf --debug-dump=info --dwarf-depth=1 "$1" |
	    sed -n 's/.*DW_AT_name.*: \(.*\.c\)$/\1/p' | sort -u
}
few_lines() { # PROGRAM MAX
	n=$(sources "$1" | lines_of_code)
	echo "$(sources "$1" | wc -l) files, $n lines"
	[ "$n" -gt 500 ] && [ "$n" -le "$2" ]
}
check "wesher-priv links at most 8,500 lines of code" few_lines $priv 8500
check "wesher-hosts links at most 1,200" few_lines $hosts 1200

needed() {
	readelf -d "$1" | sed -n 's/.*(NEEDED).*\[\(.*\)\].*/\1/p'
}
only_allowed() { # PROGRAM LIBRARIES
	needed "$1"
	[ -n "$(needed "$1")" ] &&
	    ! needed "$1" | grep -vE "^($2|libc|libbsd|libmd|ld-linux-x86-64)\\.so"
}
check "wesher-priv needs few libraries" only_allowed $priv 'libmnl|libsodium'
check "wesher-hosts needs neither netlink nor cryptography" only_allowed $hosts libc

for p in $O/wesher $priv $hosts; do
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
