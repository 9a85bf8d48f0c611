# An office, a provider and a mesh for the scenarios about --domain and --dns MEMBER;
# sourced behind lib.sh.
#
#     app (.2)    nas (.1) -- ns (192.168.76.53)    isp (192.0.2.53)
#
#	office_begin [OPTION...]     the hosts; nas routes the office's network
#	app_start [OPTION...]        start wesher on app, which accepts that network
#	all_names WHO HOST           one test for each kind of name
#	isp_heard PATTERN            did the provider's nameserver get such a query?
#	joins NAME [OPTION...]       `wesher up`, so that `wesher set` works later
#	pi_add NAME N [OPTION...]    a member with an ad blocker; the options are dnsmasq's
#	blocks HOST [N]              the ad blocker with that host number (3) answers
#	bypasses HOST                the provider answers instead
LATENCY=0
. "$E2E/lib/routers.sh"
. "$E2E/lib/networks.sh"
. "$E2E/lib/dns.sh"
. "$E2E/lib/settings.sh"

NS=192.168.76.53 WIKI=192.168.76.80 ISP=192.0.2.53 PUBLIC=192.0.2.80
DOMAINS=mesh.example.com,corp.example=$NS

office_begin() {
	begin_mesh
	host_add nas $SUBNET.1/24
	host_add app $SUBNET.2/24
	wire_add lan
	plug nas eth1 lan 192.168.76.2/24
	machine_add ns lan $NS/24
	lan_add br1 192.0.2.254/24
	machine_add isp br1 $ISP/24 192.0.2.254
	forwarding nas 1
	dnsmasq_on ns --address=/corp.example/$WIKI --local=/example/ \
	    --txt-record="long.corp.example$(printf ,%0250d 1 2 3)"
	dnsmasq_on isp --local='/#/' \
	    --address=/www.example/shop.mesh.example.com/metadata.cloud.internal/$PUBLIC \
	    --address=/_acme-challenge.nas.mesh.example.com/$PUBLIC
	uses nas $ISP
	uses app $ISP
	start nas --cluster-key "$KEY" --advertise-routes 192.168.76.0/24 "$@"
	must "the subnet router runs" wait_until 60 sees nas 1
	NAS=$(overlay_of nas)
}

app_start() { # [OPTION...]
	start app --cluster-key "$KEY" --join $SUBNET.1 --accept-routes 192.168.76.0/24 "$@"
	must "app reaches the office" wait_until 30 route_is app 192.168.76.0/24 state active
}

all_names() { # WHO HOST
	check "$1: a name below a member" wait_until 20 resolves "$2" grafana.nas.mesh.example.com "$NAS"
	check "$1: the member" wait_until 5 resolves "$2" nas.mesh.example.com "$NAS"
	check "$1: a name of the office" wait_until 20 resolves "$2" wiki.corp.example $WIKI
	check "$1: a public name" wait_until 5 resolves "$2" www.example $PUBLIC
	check "$1: a public name in the members' domain" \
	    wait_until 5 resolves "$2" shop.mesh.example.com $PUBLIC
}

isp_heard() { # PATTERN
	grep -Eiq "query\[.*$1" "$DIR/isp.queries"
}

joins() { # NAME [OPTION...]
	j_name=$1
	shift
	must "$j_name joins" exits 0 "$j_name" up --cluster-key "$KEY" --join $SUBNET.1 "$@"
}

# An advertisement's address tells which ad blocker has answered.
ad_blocker_on() { # NAME N [OPTION...]
	ab_name=$1 ab_answer=192.0.2.$2
	shift 2
	[ $# -gt 0 ] || set -- --server=$ISP
	dnsmasq_on "$ab_name" --address="/ads.www.example/$ab_answer" \
	    --address=/gone.www.example/ "$@"
}

pi_add() { # NAME N [OPTION...]
	host_add "$1" "$SUBNET.$2/24"
	uses_with_retries "$1" 127.0.0.1
	ad_blocker_on "$@"
	joins "$1"
}

blocks() { # HOST [N]
	resolves "$1" ads.www.example "192.0.2.${2:-3}"
}

bypasses() { # HOST
	resolves "$1" ads.www.example $PUBLIC
}

vpn_end() { # NAME N
	on "$1" ip link add vpn type wireguard 2>/dev/null || wait_until 10 on "$1" wireguard-go vpn
	(umask 077 && wg genkey >"$DIR/$1/etc/vpn.key")
	on "$1" sh -ec "wg set vpn listen-port 40000 private-key /etc/vpn.key
	    ip addr add 172.20.0.$2/24 dev vpn
	    ip link set vpn up"
}

vpn_peer() { # NAME OTHER N
	on "$1" wg set vpn peer "$(on "$2" wg show vpn public-key)" \
	    allowed-ips 0.0.0.0/0 endpoint "$SUBNET.$3:40000"
}

# A different VPN between two hosts, which have the addresses 172.20.0.N on its link "vpn".
vpn_add() { # NAME N OTHER N
	vpn_end "$1" "$2"
	vpn_end "$3" "$4"
	vpn_peer "$1" "$3" "$4"
	vpn_peer "$3" "$1" "$2"
}
