# End dates and clocks; sourced behind lib.sh and settings.sh.

members_of() { # NAME FILTER: of jq(1)
	on "$1" "$WESHER" members --json | jq -r "$2"
}

knows_end_date() { # MEMBER NAME
	members_of "$1" ".members[] | select(.name == \"$2\") | .until" | grep -q '^[0-9]'
}

has_tunnel_to() { # NAME KEY
	on "$1" wg show $IF peers | grep -qxF "$2"
}

# Call it once before the daemon starts. See regress/preload/shift.c.
clock_is() { # NAME 0|+|-|7
	[ -e "$DIR/shift.so" ] || cp "$O/e2e/shift.so" "$DIR/shift.so"
	echo "$DIR/shift.so" >"$DIR/$1/etc/ld.so.preload"
	printf %s "$2" 1<>"$DIR/$1/run/clock"
}
