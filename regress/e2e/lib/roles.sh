# One host in each forwarding role, with access rules, behind the firewall rules of
# man/firewall-rules.md; sourced behind lib.sh.
#
#     nas (192.168.75.10) -- ROUTER (.1)      office (.2) -- pc (192.168.76.10)
#     phone (.3), a device of ROUTER          web (192.0.2.80)
#
#	roles_begin ROUTER             make the hosts, and start wesher on office
#	roles_start [OPTION...]        start it on ROUTER; the rules allow ports 22 and 2222
#	masquerading_start, masquerading_works  subnet router, exit node and gateway
#	two_sites_start, two_sites_work  then a subnet router with --no-snat
#	roles_reload COMMAND           then test that a reload leaves wesher's table alone
. "$E2E/lib/access.sh"
. "$E2E/lib/blocks.sh"
. "$E2E/lib/neighbours.sh"
NAS=192.168.75.10 PC=192.168.76.10 WEB=192.0.2.80

roles_begin() { # ROUTER
	ROUTER=$1
	begin_mesh
	host_add "$ROUTER" $SUBNET.1/24
	host_add office $SUBNET.2/24
	host_add phone $SUBNET.3/24
	wire_add lan75
	plug "$ROUTER" eth1 lan75 192.168.75.1/24
	machine_add nas lan75 $NAS/24 192.168.75.1
	wire_add lan76
	plug office eth1 lan76 192.168.76.1/24
	machine_add pc lan76 $PC/24 192.168.76.1
	lan_add br1 192.0.2.254/24
	machine_add web br1 $WEB/24 192.0.2.254
	for r_host in "$ROUTER" office phone nas pc web; do
		listens "$r_host" 22 80
	done
	cat >"$DIR/$ROUTER/etc/local.rules" <<-EOF
	network home 192.168.75.0/24
	network work 192.168.76.0/24
	network outside internet
	pass from any to any tcp 22
	pass from any to any tcp 2222
	pass from any to @home tcp 22
	pass from @work to @home tcp 22
	pass from any to @outside tcp 22
	EOF
	forwarding office 1
	start office --cluster-key "$KEY" --advertise-routes 192.168.76.0/24 --no-snat \
	    --accept-routes 192.168.75.0/24 --exit-node "$ROUTER"
}

roles_start() { # [OPTION...]
	[ ! -e "$DIR/$ROUTER.pid" ] || stop "$ROUTER"
	start "$ROUTER" --cluster-key "$KEY" --join $SUBNET.2 \
	    --rules-file /etc/local.rules "$@"
	must "a mesh" full_mesh 90 "$ROUTER" office
}

masquerading_start() {
	forwarding "$ROUTER" 1
	roles_start --advertise-routes 192.168.75.0/24 --advertise-exit-node --gateway
	on "$ROUTER" "$WESHER" device add phone >"$DIR/phone.conf" 2>"$DIR/device.log"
	device_up phone "$DIR/phone.conf"
	must "the phone has a name" wait_until 30 has_hosts_line "$ROUTER" phone
	passes office "$ROUTER" 22
}

masquerading_works() {
	check "the subnet router masquerades" \
	    wait_until 120 source_is office $NAS 192.168.75.1
	check "full segments pass" wait_until 30 transfers office $NAS
	check "the exit node works" wait_until 120 source_is office $WEB $SUBNET.1
	passes phone office 22
	passes phone $NAS 22
	passes office "$(hosts_addr "$ROUTER" phone)" 22
	blocked office "$ROUTER" 80
	blocked office $NAS 80
	blocked office $WEB 80
}

two_sites_start() {
	roles_start --advertise-routes 192.168.75.0/24 --no-snat \
	    --accept-routes 192.168.76.0/24
	check "a connection into the site" wait_until 120 source_is pc $NAS $PC
}

two_sites_work() {
	check "a connection out of the site" wait_until 120 source_is nas $PC $NAS
}

roles_reload() { # COMMAND
	r_handle=$(table_handle "$ROUTER")
	check "$1" on "$ROUTER" sh -ec "exec >/dev/null; $1"
	is "it leaves wesher's table alone" "$(table_handle "$ROUTER")" "$r_handle"
	passes pc $NAS 22
	passes nas $PC 22
	blocked pc $NAS 80
}
