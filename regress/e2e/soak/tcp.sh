# TCP in the soak test; sourced by everything.

# Each pair is CLIENT:SERVER. Together they use every kind of path.
TCP_PAIRS="laptop:old old:home home:pub1 pub2:old web-1:laptop phone:web-1"
# A failover or a move rightly resets the connections of these.
TCP_ROUTED_PAIRS="laptop:nas6 laptop:site laptop:site6 phone:nas old:nas"

tcp_client() { # PAIR bulk|hold PORT [FILE]
	tc_from=${1%:*} tc_mode=$2
	tc_addr=$(sed -n "s/^${1#*:} //p" "$DIR/$tc_from.targets")
	shift 2
	on "$tc_from" "$TCP" "$tc_mode" "${tc_addr:?}" "$@" 2>&1
}

# The transfers consist of full segments, so they fail if a path has lost its MTU.
tcp_works() {
	tw_pids=
	: >"$DIR/wrong"
	for tw_pair in $TCP_PAIRS $TCP_ROUTED_PAIRS; do
		tcp_client "$tw_pair" bulk 7001 >/dev/null ||
		    echo "$tw_pair: the transfer fails" >>"$DIR/wrong" &
		tw_pids="$tw_pids $!"
	done
	# shellcheck disable=SC2086
	wait $tw_pids
	[ ! -s "$DIR/wrong" ]
}

connections_begin() {
	REBOOTED=none CONNECTIONS=
	rm -f "$DIR/hang-up" "$DIR"/*.connection "$DIR"/*.broken
	for cb_pair in $TCP_PAIRS; do
		tcp_client "$cb_pair" hold 7001 "$DIR/hang-up" >"$DIR/$cb_pair.connection" ||
		    : >"$DIR/$cb_pair.broken" &
		CONNECTIONS="$CONNECTIONS $!"
	done
	PIDS="$PIDS $CONNECTIONS"
	for cb_pair in $TCP_PAIRS; do
		wait_until 30 test -s "$DIR/$cb_pair.connection"
	done
}

# Only a reboot may break a connection: that of one of its ends, or of the phone's gateway.
connections_survived() {
	: >"$DIR/hang-up"
	# shellcheck disable=SC2086
	wait $CONNECTIONS
	for cs_pair in $TCP_PAIRS; do
		case :$cs_pair: in *":$REBOOTED:"*) continue ;; esac
		case $cs_pair:$REBOOTED in phone:*:pub2) continue ;; esac
		[ ! -e "$DIR/$cs_pair.broken" ] || echo "$cs_pair: the connection has broken"
	done >"$DIR/wrong"
	[ ! -s "$DIR/wrong" ]
}
