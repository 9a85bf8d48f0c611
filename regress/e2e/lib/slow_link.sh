# For scenarios with a bad uplink; sourced behind lib.sh.
#
#     pub (.1), relays     far --- r11 (.11), the bad uplink     home --- r12 (.12)
. "$E2E/lib/routers.sh"
. "$E2E/lib/paths.sh"
PLAIN_FAR=172.20.0.11

sites_begin() { # KIND: of r11
	LATENCY=15
	host_add pub $SUBNET.1/24
	router_add r11 11 $SUBNET.11 "$1"
	router_add r12 12 $SUBNET.12 restricted
	inner_add far 11 2
	inner_add home 12 2
}

plain_add() { # NAME N
	on "$1" ip link add plain type wireguard 2>/dev/null ||
	    on "$1" wireguard-go plain >/dev/null 2>&1
	(umask 077 && wg genkey >"$DIR/$1/etc/plain.key")
	on "$1" wg set plain listen-port 40000 private-key /etc/plain.key
	on "$1" ip addr add "172.20.0.$2/24" dev plain
	on "$1" ip link set plain up
	# wesher must not find a path through it.
	on "$1" nft 'add table ip plain; add chain ip plain in { type filter hook input priority 0; }
		add rule ip plain in iifname plain meta l4proto udp drop'
}

plain_peer() { # NAME OTHER N
	on "$1" wg set plain peer "$(wg pubkey <"$DIR/$2/etc/plain.key")" \
	    allowed-ips "172.20.0.$3" endpoint "$SUBNET.$3:40000" persistent-keepalive 15
}

# Plain WireGuard between far and home shows what the link itself allows.
plain_begin() {
	plain_add far 11
	plain_add home 12
	plain_peer far home 12
	plain_peer home far 11
	must "plain WireGuard works" wait_until "$WAIT" pings_addr home $PLAIN_FAR
}

# Five a second. ping waits for late answers for twice its longest round trip.
pings_begin() { # TAG NAME ADDR SECONDS
	on_exec "$2" ping -n -q -i 0.2 -W 10 -c $(($4 * 5)) "$3" >"$DIR/pings.$1" 2>&1 &
	PINGS="${PINGS:-} $!" PIDS="$PIDS $!"
}

pings_end() {
	# shellcheck disable=SC2086
	wait $PINGS
	PINGS=
}

pings_lost() { # TAG
	awk '/transmitted/ { print $1 - $4 }' "$DIR/pings.$1"
}

uplink_queues() { # SECONDS: so much fits into the queue of r11
	on r11 tc qdisc replace dev eth0 root tbf rate 1mbit burst 4k latency "$1s" ||
	    skip_all "this kernel has no tbf"
}

queue_holds() { # SECONDS: at least two thirds of that
	[ "$(on r11 tc -s -j qdisc show dev eth0 | sed 's/.*"backlog":\([0-9]*\).*/\1/')" \
	    -gt $(($1 * 125000 * 2 / 3)) ]
}

upload_begin() { # SECONDS: of the queue
	uplink_queues "$1"
	UPLOAD_PORT=$((${UPLOAD_PORT:-5200} + 1))
	on_exec pub iperf3 -s -1 --forceflush -p $UPLOAD_PORT >"$DIR/sink.$UPLOAD_PORT" 2>&1 &
	PIDS="$PIDS $!"
	wait_until "$WAIT" grep -q listening "$DIR/sink.$UPLOAD_PORT"
	on_exec far iperf3 -c $SUBNET.1 -p $UPLOAD_PORT -C cubic -P 8 -t 200 >/dev/null 2>&1 &
	PIDS="$PIDS $!"
	wait_until "$WAIT" queue_holds "$1" || not_ok "the upload fills the queue"
}

# The sender's kernel would go on for a minute after the end of the program.
upload_end() {
	router_drops r11 "tcp dport $UPLOAD_PORT"
}

# The tunnel is used, rests while the queue fills, and is used again.
pings_through_queue() { # ROUNDS: of 50 pings
	pq_plain=0 pq_mesh=0
	for _ in $(seq "$1"); do
		wait_until "$WAIT" on home ping -n -q -i 0.2 -c 5 -w 2 "$(overlay_of far)" >/dev/null
		sleep 5 # A ping follows the end of traffic, and measures the empty queue.
		upload_begin 3
		pings_begin plain home $PLAIN_FAR 10
		pings_begin mesh home "$(overlay_of far)" 10
		pings_end
		upload_end
		pq_plain=$((pq_plain + $(pings_lost plain))) pq_mesh=$((pq_mesh + $(pings_lost mesh)))
	done
	note "of $(($1 * 50)) pings, plain WireGuard has lost $pq_plain and the mesh $pq_mesh"
	at_most "pings that plain WireGuard loses" $pq_plain $(($1 * 20))
	at_most "pings that the mesh loses" $pq_mesh $((pq_plain + 10))
}
