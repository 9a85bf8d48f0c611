# Access rules in scenarios; sourced behind lib.sh.
#
#	admin NAME COMMAND...         with the administrator's key; errors in $DIR/said
#	applies NAME                  apply the rules on standard input there
#	enforce VERSION NAME...       each of them does
#	passes FROM TO PORT           a test of TCP; TO is a host or an address
#	blocked FROM TO PORT          likewise
#	refuses TEXT COMMAND...       it ends with 1, and $DIR/said has the text
. "$E2E/networks.sh"

admin() { # NAME COMMAND...
	admin_at=$1
	shift
	on "$admin_at" "$WESHER" "$@" --admin-file "$DIR/admin.key" \
	    --passphrase-file "$DIR/pass" 2>"$DIR/said"
}

applies() { # NAME
	cat >"$DIR/mesh.rules"
	admin "$1" rules apply "$DIR/mesh.rules" >"$DIR/out"
}

enforce() { # VERSION NAME...
	e_version=$1
	shift
	for e_host; do
		status_json "$e_host" | grep -q "\"enforced\":$e_version," || return
	done
}

address_of() { # HOST|ADDR
	case $1 in
	*[.:]*) echo "$1" ;;
	*) on "$1" ip -o addr show dev $IF scope global | sed 's/.*inet6\? \([^/]*\).*/\1/' ;;
	esac
}

passes() { # FROM TO PORT
	check "$1 reaches $2 at port $3" \
	    wait_until 20 connects "$1" "$(address_of "$2")" "$3"
}

blocked() { # FROM TO PORT
	b_addr=$(address_of "$2")
	check "$1 does not reach $2 at port $3" fails connects "$1" "${b_addr:?}" "$3"
}

refuses() { # TEXT COMMAND...
	r_text=$1
	shift
	"$@" >/dev/null
	[ $? = 1 ] && grep -qF -- "$r_text" "$DIR/said"
}
