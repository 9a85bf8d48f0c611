#!/bin/sh
# generated_mesh.sh SEED RESULTS: build the mesh of one seed, cause its fault, and leave
# in the folder RESULTS what the witnesses and the doctors say.
#
#     laptop --+-- server           Each of the four has a network of its own, and sw
#              sw                   routes between them, so default routes matter.
#        web --+-- home -- nas      home is the subnet router for nas, and an exit node.
#
#	drawn          the output of generated_draw.pl
#	addresses      lines of "ADDRESS HOST"
#	before, after  lines of "FROM TARGET RESULT", from before and after the doctors
#	doctor.HOST.TARGET, status.HOST.TARGET   the plain doctor's TARGET is `plain'
#	seconds        the time taken; it is written last
. "$(dirname "$0")/../lib/lib.sh"
. "$E2E/lib/networks.sh"
. "$E2E/lib/neighbours.sh"
RESULTS=$2
MEMBERS="laptop server home"
LAN=192.168.75.0/24
export real_laptop=198.51.100.2 real_server=$SUBNET.1 real_home=192.0.2.2 \
    real_web=192.0.2.200 real_nas=192.168.75.10

build_network() {
	lan_add br1 198.51.100.254/24
	lan_add br2 192.0.2.126/25
	lan_add br3 192.0.2.254/25
	wire_add lan
	machine_add server br0 "$real_server/24" "$SUBNET.254"
	machine_add laptop br1 $real_laptop/24 198.51.100.254
	machine_add home br2 $real_home/25 192.0.2.126
	machine_add web br3 $real_web/25 192.0.2.254
	machine_add nas lan $real_nas/24
	plug home eth1 lan 192.168.75.2/24
	forwarding home 1
	[ "$no_snat" = 0 ] || on nas ip route add 10.0.0.0/8 via 192.168.75.2
}

add_stateful_firewall() { # HOST
	on "$1" nft -f - <<-END
	table inet filter {
		chain input {
			type filter hook input priority 0; policy drop;
			ct state established,related accept
			ct state invalid drop
			iifname { lo, $IF } accept
			meta l4proto { 1, 58 } accept
			udp dport { 7946, 51820 } accept
			tcp dport { 22, 7946 } accept
		}
		chain forward {
			type filter hook forward priority 0; policy drop;
			ct state established,related accept
			iifname $IF accept
		}
	}
	END
}

add_ufw() { # HOST
	ufw_start "$1"
	on "$1" sh -ec "ufw allow 7946; ufw allow 51820/udp
	    ufw allow in on $IF; ufw route allow in on $IF"
}

add_firewalld() { # HOST
	firewalld_start "$1"
	on "$1" sh -ec "firewall-cmd --add-port=7946/tcp --add-port=7946/udp --add-port=51820/udp
	    firewall-cmd --remove-service=ssh
	    firewall-cmd --zone=trusted --add-interface=$IF"
}

start_mesh() {
	home_options='' laptop_options=''
	[ "$no_snat" = 0 ] || home_options=--no-snat
	[ "$exit_node" = 0 ] || laptop_options=--exit-node=home
	start server --cluster-key "$KEY"
	listens server 22 23
	listens nas
	listens web
	start home --cluster-key "$KEY" --join "$real_server" --advertise-routes $LAN \
	    --advertise-exit-node $home_options
	start laptop --cluster-key "$KEY" --join "$real_server" --accept-routes home=$LAN \
	    $laptop_options
	listens home 23
	listens laptop 23
	for from in $MEMBERS; do
		# shellcheck disable=SC2086
		pings_all 60 "$from" $MEMBERS || return
	done
	laptop=$(hosts_addr server laptop) server=$(hosts_addr laptop server)
	home=$(hosts_addr laptop home)
	export laptop server home
	printf '%s %s\n' "$laptop" laptop "$server" server "$home" home $real_laptop laptop \
	    "$real_server" server $real_home home 192.168.75.2 home $real_nas nas $real_web web \
	    >"$RESULTS/addresses"
}

# A redirected connection is accepted, but the witness can tell that this is not its target.
add_decoy() { # HOST PORT
	on_exec "$1" perl -MIO::Socket::INET -e '$SIG{PIPE} = "IGNORE";
	    $server = IO::Socket::INET->new(LocalPort => shift, Listen => 64) or die;
	    while ($client = $server->accept) { print $client "decoy\n"; close $client }' "$2" &
	PIDS="$PIDS $!"
	wait_until 20 on "$1" grep -q "$(printf ':%04X ' "$2")" /proc/net/tcp
}

# The laptop answers a ping that it has redirected to itself, and its TTL gives that away.
LAPTOP_TTL=99

add_decoys() { # HOST
	on laptop sysctl -q net.ipv4.ip_default_ttl=$LAPTOP_TTL
	add_decoy "$1" 2222
	case $1 in laptop | home | sw) add_decoy "$1" 22 ;; esac
}

# Sets ADDRESS, and PORT to the port or to nothing.
resolve() { # TARGET
	case ${1%:*} in
	laptop) ADDRESS=$laptop ;;
	server) ADDRESS=$server ;;
	home) ADDRESS=$home ;;
	nas) ADDRESS=$real_nas ;;
	web) ADDRESS=$real_web ;;
	esac
	case $1 in *:*) PORT=${1#*:} ;; *) PORT= ;; esac
}

# Sets RESULT to ok, to fails, or to stalls if the target greets and the transfer fails.
# Port 23 only has to show that anything passes, so it gets no transfer.
try_witness() { # FROM SECONDS
	RESULT=fails
	if [ -z "$PORT" ]; then
		# -W does not limit how long ping(8) tries to send after ENOBUFS.
		reply=$(on "$1" timeout "$2" ping -n -c 1 "$ADDRESS") || return
		case $1,$reply in laptop,*"ttl=$LAPTOP_TTL "*) return 1 ;; esac
		RESULT=ok
		return 0
	fi
	mode=bulk
	[ "$PORT" != 23 ] || mode=ask
	greeting=$(on "$1" timeout "$2" "$TCP" $mode "$ADDRESS" "$PORT") && RESULT=ok
	case $RESULT,$greeting in
	*,decoy) RESULT=fails ;;
	fails,?*) RESULT=stalls ;;
	esac
	[ $RESULT = ok ]
}

witness() { # FROM TARGET
	resolve "$2"
	try_witness "$1" 1 || try_witness "$1" 2
	echo "$1 $2 $RESULT"
}

witnesses() { # FILE
	(
		for target in server:22 nas nas:22 web web:22; do
			witness laptop $target &
		done
		for from in $MEMBERS; do
			for to in $MEMBERS; do
				[ "$from" != "$to" ] || continue
				witness "$from" "$to" &
				witness "$from" "$to:23" &
			done
		done
		case $place in
		server | home)
			witness "$place" web &
			witness "$place" web:22 &
			;;
		esac
		wait
	) 2>/dev/null | cat >"$RESULTS/$1"
}

everything_works() {
	witnesses healthy && ! grep -v ' ok$' "$RESULTS/healthy"
}

# The user knows a member by its name, and other machines by their addresses.
run_doctor() { # HOST TARGET
	case $2 in
	plain) operand= ;;
	server*) operand=$2 ;;
	*) resolve "$2" && operand=$ADDRESS${PORT:+:$PORT} ;;
	esac
	on "$1" timeout 30 "$WESHER" doctor --json ${operand:+"$operand"} \
	    >"$RESULTS/doctor.$1.$2" 2>"$RESULTS/errors.$1.$2"
	echo $? >"$RESULTS/status.$1.$2"
}

# The control socket has room for three doctors, so three lanes share the laptop's runs.
run_doctors() (
	run_doctor server plain &
	run_doctor home plain &
	for lane in 1 2 3; do
		for target in plain $targets; do
			! mkdir "$DIR/taken.$target" 2>/dev/null || run_doctor laptop "$target"
		done &
	done
	wait
)

cause_fault() {
	host=$place
	case $place in
	laptop) gateway=198.51.100.254 ;;
	server) gateway=$SUBNET.254 ;;
	home) gateway=192.0.2.126 ;;
	nas) gateway=192.168.75.2 ;;
	wire) gateway='' host=sw ;;
	esac
	if ! on $host sh -c "$requires"; then
		echo "$requires" >"$RESULTS/unsupported"
		exit
	fi
	case $command in *redirect*) add_decoys $host ;; esac
	on $host env gateway="$gateway" no_gateway="${gateway%.*}.99" sh -ec "$command"
}

now
began=$NOW
perl "$E2E/doctor/generated_draw.pl" "$1" >"$RESULTS/drawn" || exit
# shellcheck disable=SC1091
. "$RESULTS/drawn"
begin_mesh
build_network
if [ "$stateful" = 1 ]; then
	for host in $MEMBERS nas; do
		must "a firewall on $host" add_stateful_firewall "$host"
	done
fi
case $kind in ufw | firewalld) must "$kind on $place" "add_$kind" "$place" ;; esac
must "a mesh" start_mesh
must "every witness succeeds without the fault" wait_until 40 everything_works
must "the fault is in place" cause_fault
witnesses before
run_doctors
on $host ip route get $real_web >"$RESULTS/internet_route" 2>&1
witnesses after
now
echo $(((NOW - began) / 100)) >"$RESULTS/seconds"
