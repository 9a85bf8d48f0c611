#!/bin/sh
# What runs with privileges: how much of it, and with which libraries. It prints the
# figures of man/internals/threats.md. Blank lines and comments are not counted.
. "$(dirname "$0")/lib.sh"
need readelf
priv=$O/wesher-priv hosts=$O/wesher-hosts
programs="wesher wesher-priv wesher-policy wesher-gossip wesher-hosts"

# The source files that a program links, whatever folder they lie in.
for p in $programs; do
	readelf --debug-dump=info --dwarf-depth=1 "$O/$p" |
	    sed -n 's/.*DW_AT_name.*: \(.*\.c\)$/\1/p' | sort -u >"$OUT/$p"
done

# What runs as root at the start: main.c, cmd_agent.c, and every file that their calls
# reach, which includes all of launch/ that a start uses. The search stops at the other
# commands, and at saved_state.c, whose child reads the state without root. Files count
# whole, so this is an upper bound.
sed "s|\(.*\)\.c|$O/obj/\1.o|" "$OUT/wesher" | xargs nm -gPA | perl -ne '
    my ($file, $name, $type) = m{^.*/obj/(.*)\.o: (\S+) (\S)} or next;
    $type eq "U" ? push @{$needs{$file}}, $name : ($defined{$name} = $file);
    END {
	my @todo = qw(wesher/command/main wesher/command/cli/cmd_agent);
	while (my $file = pop @todo) {
		next if $seen{$file}++ || $file =~ m{/cmd_(?!agent)};
		print "$file.c\n";
		push @todo, grep { $_ } @defined{@{$needs{$file}}}
		    unless $file =~ /(command_table|saved_state)$/;
	}
    }' >"$OUT/start"

# The row of man/internals/threats.md whose first cell begins with LABEL ends with the figure.
page_agrees() { # LIST LABEL
	n=$(lines_of_code <"$OUT/$1")
	said=$(sed -n "s/^| $2.* \([0-9,]*\) |\$/\1/p" man/internals/threats.md | tr -d ,)
	echo "$1: $n lines in $(wc -l <"$OUT/$1") files; threats.md says ${said:-nothing}"
	[ $((${said:-0} * 100)) -ge $((n * 97)) ] && [ $((said * 100)) -le $((n * 103)) ]
}
for list in start $programs; do
	case $list in
	start) label='`wesher`, at the start' ;;
	wesher) label='`wesher`, all commands' ;;
	*) label="\`$list\`" ;;
	esac
	check "threats.md has the lines of $list within 3 %" page_agrees "$list" "$label"
	sed 's/^/# /' "$OUT/log"
done

# The bounds are budgets, and are not raised: to make room, move what needs no capability
# to wesher/policy, and what runs only at the start to wesher/command/launch.
few_lines() { # PROGRAM MAX
	[ "$(lines_of_code <"$OUT/$1")" -le "$2" ]
}
check "wesher-priv links at most 3,600 lines of code" few_lines wesher-priv 3600
check "wesher-hosts links at most 1,200" few_lines wesher-hosts 1200

links_only() { # PROGRAM FOLDERS
	[ -s "$OUT/$1" ] && ! grep -vE "^(common|$2)/" "$OUT/$1"
}
check "the command links nothing of the gossip process or its subprocesses" \
    links_only wesher 'wesher/command|wesher/shared'
check "wesher-priv links nothing of wesher/" links_only wesher-priv priv
check "nor does wesher-hosts" links_only wesher-hosts priv/hosts
check "wesher-policy links nothing of priv/" links_only wesher-policy wesher/policy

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
check "the gossip process reads netlink messages, but links no netlink socket" \
    test "$(grep ^common/netlink/ "$OUT/wesher-gossip")" = common/netlink/nl_attr.c

for name in $programs; do
	p=$O/$name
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
