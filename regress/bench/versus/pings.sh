# Pings through the overlay, and the times that follow from their answers;
# sourced behind lib.sh. Times count from the last call of `event`.

INTERVAL=0.1 # seconds between two pings
DIRECT=178 # ms; a faster answer has not passed a relay in either direction
SINCE=0

event() { # TEXT [TIME]
	SINCE=${2:-$(date +%s.%N)}
	note "$(date -d "@$SINCE" +%T.%3N) ($SINCE): $1"
}

# ping ends at once without a route, which the program may not have added yet.
pings_start() { # FROM TO...
	ps_from=$1
	shift
	for ps_to; do
		on_exec "$ps_from" sh -c 'echo $$ >>/run/pings
			until ip route get "$2" >/dev/null; do sleep 0.01; done
			exec ping -n -D -i "$1" "$2"' \
		    sh $INTERVAL "$(cat "$DIR/$ps_to/overlay")" \
		    >>"$DIR/$ps_to.pings" 2>/dev/null &
		PIDS="$PIDS $!"
		: >>"$DIR/$ps_to.pings"
	done
}

pings_stop() { # FROM
	on "$1" sh -c 'kill $(cat /run/pings); rm /run/pings'
}

# Seconds and round trip of each answer to a ping that was sent after the event.
answers() { # TO
	awk -F '[][=]' -v since="$SINCE" '
	    / time=/ && $2 - $NF / 1000 > since { print $2 - since, $NF + 0 }
	    ' "$DIR/$1.pings"
}

first_answer() { # TO [RTT]: one that is faster than RTT
	answers "$1" | awk -v rtt="${2:-1e9}" '$2 < rtt && !t { t = $1 }
	    END { print t ? t : "none" }'
}

has_answered() { # TO [RTT]
	[ "$(first_answer "$@")" != none ]
}

last_path() { # TO
	answers "$1" | tail -n 10 |
	    awk -v rtt=$DIRECT '$2 < rtt { direct = 1 } END { print direct ? "direct" : "relayed" }'
}

# The longest time between two answers.
longest_gap() { # TO
	answers "$1" | awk 'NR > 1 && $1 - last > gap { gap = $1 - last }
	    { last = $1 }
	    END { print gap ? gap : "none" }'
}

# Seconds until all answer. It fails unless all have answered since then and for
# the last 5 s, without a pause of a second.
recovery() { # TO...
	for r_to; do
		answers "$r_to"
		echo "$(date +%s.%N) end"
	done | awk -v since="$SINCE" '
	    $2 != "end" { if (!from || $1 - last > 1) from = $1; last = $1; next }
	    !from || $1 - since - last > 1 || last - from < 5 { failed = 1; exit }
	    { if (from > latest) latest = from; from = 0 }
	    END { if (failed) exit 1; print latest }'
}

# As wait_until, but by the clock and with few processes beside the measurement.
within() { # SECONDS COMMAND...
	now
	w_end=$((NOW + $1 * 100))
	shift
	while [ "$NOW" -lt $w_end ]; do
		sleep 2
		! "$@" || return 0
		now
	done
	return 1
}
