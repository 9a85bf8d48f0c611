# A different VPN on a host, sourced behind lib.sh. It is a stand-in: only its
# routes and rules count, and what enters it disappears.
#
#	vpn_link NAME ADDR NET...      its interface, with routes in the main table
#	vpn_quick NAME ADDR            for all traffic, as wg-quick makes it
#	vpn_exit_node NAME ADDR        the same with fixed priorities, like Tailscale
#	leaves_by NAME ADDR [SELECTOR...]  the interface that a packet would take

vpn_link() { # NAME ADDR NET...
	vl_name=$1
	shift
	on "$vl_name" sh -ec 'ip link add vpn type veth peer name vpnx
	    ip link set vpnx up
	    ip addr add "$1/32" dev vpn
	    ip link set vpn up
	    shift
	    for net; do ip route add "$net" dev vpn; done' sh "$@"
}

vpn_quick_rules() { # NAME add|del
	on "$1" ip rule "$2" not fwmark 51820 table 51820
	on "$1" ip rule "$2" table main suppress_prefixlength 0
}

vpn_quick() { # NAME ADDR
	vpn_link "$@"
	on "$1" ip route add default dev vpn table 51820
	vpn_quick_rules "$1" add
}

vpn_exit_node() { # NAME ADDR
	vpn_link "$@"
	on "$1" sh -ec 'ip route add default dev vpn table 52
	    ip route add throw "$1" table 52
	    ip rule add pref 5210 fwmark 0x80000/0xff0000 table main
	    ip rule add pref 5270 table 52' sh $SUBNET.0/24
}

leaves_by() { # NAME ADDR [SELECTOR...]
	lb_name=$1
	shift
	on "$lb_name" ip route get "$@" | sed -n 's/.* dev \([^ ]*\).*/\1/p'
}

strict_reverse_path() { # NAME
	on "$1" sh -c 'echo 1 >/proc/sys/net/ipv4/conf/all/rp_filter'
}
