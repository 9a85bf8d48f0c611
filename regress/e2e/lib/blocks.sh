# The commands of the pages, for scenarios; POSIX sh, sourced behind lib.sh.
#
#	block NAME             run the block below "<!-- run: NAME -->" in $PAGE
#	on_page TEXT           the page has this text, in backquotes
#
# A line behind a prompt ("host1# ") is run on that host. What is shown below it
# has to be in its output, line by line; numbers may differ, and " ..." at the
# end stands for the rest of a line. A command that shows nothing has to end
# with 0. The commands read the file $INPUT, if that is set. The last invitation
# that one has printed is in $DIR/printed.
: "${PAGE:=$TOP/man/firewall-rules.md}"

# "HOST COMMAND" for a line behind a prompt, "> LINE" for what it shows.
block_lines() { # NAME
	BLOCK=$1 perl -ne '
		if (/^<!-- run: (\S+) -->/) {
			$on = $1 eq $ENV{BLOCK};
		} elsif (/^\S/) {
			$on = 0;
		}
		next unless $on && s/^    //;
		print s/^([a-z]+\d?)# // ? "$1 $_" : "> $_" if /\S/;' "$PAGE"
}

# Numbers, and the room around them, are this run's own.
plain() {
	sed -E 's/[0-9][0-9.:]*(ms|s|m|h|d)?/N/g; s/[[:space:]]+/ /g; s/ $//'
}

# Every line of $DIR/shown is in what the command prints.
prints() { # HOST COMMAND
	on "$1" env PATH="${WESHER%/*}:$PATH" sh -c "$2" >"$DIR/said" 2>&1 \
	    <"${INPUT:-/dev/null}"
	p_status=$?
	! grep -q ^wesher-invitation- "$DIR/said" || grep ^wesher-invitation- "$DIR/said" >"$DIR/printed"
	[ -s "$DIR/shown" ] || return $p_status
	plain <"$DIR/said" >"$DIR/said.plain"
	while IFS= read -r p_line; do
		case $p_line in
		*" ...") grep -qF -- "${p_line%...}" "$DIR/said.plain" ;;
		*) grep -qxF -- "$p_line" "$DIR/said.plain" ;;
		esac || return 1
	done <"$DIR/shown"
}

block_command() { # NAME HOST COMMAND
	[ -n "$2" ] || return 0
	bc_before=$FAILED
	bc_limit=0
	[ ! -s "$DIR/shown" ] || bc_limit=90
	check "$1: $2# $3" wait_until $bc_limit prints "$2" "$3"
	[ "$FAILED" = "$bc_before" ] || sed 's/^/# /' "$DIR/said"
}

block() { # NAME
	block_lines "$1" >"$DIR/block"
	check "the page has a block $1" test -s "$DIR/block"
	b_on='' b_command=''
	: >"$DIR/shown"
	while read -r b_host b_line <&3; do
		if [ "$b_host" = ">" ]; then
			printf '%s\n' "$b_line" | plain >>"$DIR/shown"
			continue
		fi
		block_command "$1" "$b_on" "$b_command"
		: >"$DIR/shown"
		b_on=$b_host
		b_command=$(printf '%s\n' "$b_line" | sed 's/  *#.*//')
	done 3<"$DIR/block"
	block_command "$1" "$b_on" "$b_command"
}

on_page() { # TEXT
	tr '\n' ' ' <"$PAGE" | grep -qF -- "\`$1\`"
}
