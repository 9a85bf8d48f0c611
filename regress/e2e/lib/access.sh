# Access rules in scenarios; sourced behind lib.sh.
#
#	applies NAME                  apply the rules on standard input there
#	enforce VERSION NAME...       each of them does
#	passes FROM TO PORT           a test of TCP; TO is a host or an address
#	blocked FROM TO PORT          likewise
. "$E2E/lib/admin.sh"
. "$E2E/lib/networks.sh"

# Prints rules that let nothing pass.
blocks_all() { # VERSION
	printf '%s\n' "version $1" "test block from a to b tcp 22"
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
	*) on "$1" ip -o addr show dev $IF scope global | sed 's/.*inet6\? \([^/]*\).*/\1/; q' ;;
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
