# The network of a trial; sourced behind lib.sh and routers.sh.
#
#	pub (.1), pub2 (.2)     public hosts, 10 ms from the switch
#	a, b                    hosts behind the routers ra (.11) and rb (.12),
#	                        40 ms from the switch
#
# So a round trip takes 100 ms from a router to a public host, 160 ms between
# two routers, and 200 ms through a relay.

PUBLICS=pub PUBLIC_LATENCY=10
RELAYS=yes # the public hosts relay
B_FAMILY=4

number() { # HOST
	case $1 in
	pub) echo 1 ;;
	pub2) echo 2 ;;
	a) echo 3 ;;
	b) echo 4 ;;
	esac
}

is_public() { # HOST
	[ "${1#pub}" != "$1" ]
}

# The public hosts that a host is told of at its start.
contacts() { # HOST
	case $1 in
	pub) ;;
	pub2) echo pub ;;
	*) echo "$PUBLICS" ;;
	esac
}

public_addr() { # HOST PUBLIC: where HOST finds it
	if [ "$1$B_FAMILY" = b6 ]; then
		echo "$V6::$(number "$2")"
	else
		echo "$SUBNET.$(number "$2")"
	fi
}

public_endpoint() { # HOST PUBLIC PORT
	echo "$(public_addr "$1" "$2" | sed 's/.*:.*/[&]/'):$3"
}

# ARP across a slow link would add a round trip that the Internet does not have.
# So the link address of a host follows from the end of its IP address.
fix_neighbours() { # NAME N
	{
		echo "link set eth0 address 02:00:00:00:01:$2"
		for fn in 1 2 11 12 13 21; do
			for fn_addr in "$SUBNET.$fn" "$V6::$fn"; do
				echo "neigh replace $fn_addr dev eth0" \
				    "lladdr 02:00:00:00:01:$fn nud permanent"
			done
		done
		for fn in 32 33 34 35 36 37 38 39; do # the pool of rb
			echo "neigh replace $SUBNET.$fn dev eth0 lladdr 02:00:00:00:01:12 nud permanent"
		done
	} | on "$1" ip -batch -
}

public_add() { # HOST
	ns_add "$1"
	pa_latency=$LATENCY LATENCY=$PUBLIC_LATENCY
	router_uplink "$1"
	echo $! >"$DIR/$1/uplink"
	LATENCY=$pa_latency
	fix_neighbours "$1" "$(number "$1")"
	addr_add "$1" eth0 "$SUBNET.$(number "$1")/24"
	gateway "$1" "$SUBNET.254"
}

# Only the disk stays.
forget_host() { # HOST
	rm -r "${DIR:?}/$1/run" "$DIR/$1/pid"
	HOSTS=$(echo "$HOSTS " | sed "s/ $1 / /")
}

# The link goes first, so that no connection is closed. public_add boots the host again.
public_loses_power() { # HOST
	kill -9 "$(cat "$DIR/$1/uplink")" "$(cat "$DIR/$1/pid")"
	rm "$DIR/$1/latency"
	forget_host "$1"
}

# inner_add boots the host again.
inner_loses_power() { # HOST
	on "$1" ip link del eth0
	kill -9 "$(cat "$DIR/$1/pid")"
	forget_host "$1"
}

site_add() { # ROUTER N KIND [ADDR]
	router_add "$1" "$2" "${4:-$SUBNET.$2}" "$3"
	fix_neighbours "$1" "$2"
}

# With B_FAMILY=6, b has only IPv6 and a firewall, and pub has both families.
network_add() { # KIND of both routers
	for na in $PUBLICS; do
		public_add "$na"
	done
	site_add ra 11 "$1"
	if [ "$B_FAMILY" = 6 ]; then
		site_add rb 12 firewall "$V6::12"
		addr_add pub eth0 "$V6::1/64"
		gateway pub "$V6::254"
		on pub ip route add "$(lan_addr 12 0)" via "$V6::12"
	else
		site_add rb 12 "$1"
	fi
	inner_add a 11 2
	inner_add b 12 2
	[ "$B_FAMILY" != both ] || temporary_addrs_add
}

# Both routers get IPv6 with a firewall, and their hosts send from temporary addresses.
temporary_addrs_add() {
	addr_add sw br0 "$V6::254/64"
	addr_add pub eth0 "$V6::1/64"
	gateway pub "$V6::254"
	router_ipv6 ra
	router_ipv6 rb
	inner_temporary a 11 2
	inner_temporary b 12 2
}
