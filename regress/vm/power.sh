# For scenarios that watch the boot of a host with systemd; sourced behind regress/vm/lib.sh.

# Run a member in the background, in a network namespace that plug() has made.
without_systemd() { # NAME OPTION...
	nsenter --net="/run/netns/$1" unshare -m sh -ec 'mount -t tmpfs -o mode=755 lib /var/lib
	    mount -t tmpfs -o mode=755 run /run
	    echo 1 >/proc/sys/net/ipv4/ip_forward
	    exec wesher -d --log-level warn --no-etc-hosts --hostname "$@"' sh "$@" \
	    >"$DIR/$1.log" 2>&1 &
}

add_unit() { # NAME UNIT LINE...
	au_host=$1 au_unit=$2
	shift 2
	printf '%s\n' "$@" >"$DIR/$au_host/etc/systemd/system/$au_unit"
	quietly on "$au_host" systemctl --no-reload enable "$au_unit"
}

# From its next boot on, the host gets its address by DHCP from the namespace of the router.
uses_dhcp() { # NAME networkd|NetworkManager ADDR ROUTER IFACE
	printf '%s\n' "interface $5" "start $3" "end $3" "lease_file /dev/null" \
	    "option subnet 255.255.255.0" "option router ${3%.*}.254" >"$DIR/$1/udhcpd.conf"
	if [ ! -e "$DIR/$1/has-dhcp" ]; then
		nsenter --net="/run/netns/$4" timeout "${LIMIT:?}" udhcpd -f -a 1 \
		    "$DIR/$1/udhcpd.conf" >/dev/null 2>&1 &
	fi
	: >"$DIR/$1/has-dhcp"
	if [ "$2" = networkd ]; then
		printf '%s\n' '[Match]' Name=eth0 '[Network]' DHCP=ipv4 LinkLocalAddressing=no \
		    IPv6AcceptRA=no >"$DIR/$1/etc/systemd/network/eth0.network"
		quietly on "$1" systemctl --no-reload enable systemd-networkd.service
		return
	fi
	(umask 077 && printf '%s\n' '[connection]' id=eth0 type=ethernet interface-name=eth0 \
	    '[ipv4]' method=auto '[ipv6]' method=disabled \
	    >"$DIR/$1/etc/NetworkManager/system-connections/eth0.nmconnection")
	# No script of a package has run in this root, so D-Bus lacks its user and its path.
	quietly on "$1" sh -ec 'getent passwd messagebus || useradd --system --user-group messagebus
	    rm -rf /var/run; ln -s /run /var/run
	    systemctl --no-reload enable NetworkManager.service'
}

# A program sends to port 9 of these addresses from the first moment of each boot.
sends_early() { # NAME ADDR...
	se_host=$1
	shift
	cat >"$DIR/$se_host/etc/sender" <<'END'
use Socket;
socket my $s, PF_INET, SOCK_DGRAM, 0;
for (1 .. 3000) {
	send $s, "secret", 0, pack_sockaddr_in(9, inet_aton($_)) for @ARGV;
	select undef, undef, undef, 0.1;
}
END
	add_unit "$se_host" sender.service '[Unit]' DefaultDependencies=no \
	    Conflicts=shutdown.target '[Service]' "ExecStart=/usr/bin/perl /etc/sender $*" \
	    '[Install]' WantedBy=sysinit.target
}

# The other end of the host's cable counts those packets for each address.
watch_wire() { # NAME ADDR...
	ww_host=$1
	shift
	nft "add table netdev $ww_host; delete table netdev $ww_host; add table netdev $ww_host
	    add chain netdev $ww_host in { type filter hook ingress device v-$ww_host priority 0; }"
	for ww_addr; do
		nft add rule netdev "$ww_host" in ip daddr "$ww_addr" udp dport 9 counter
	done
}

clear_text() { # NAME ADDR: how many packets
	nft list table netdev "$1" | sed -n "s/.*daddr $2 .*packets \([0-9]*\).*/\1/p"
}

# systemd breaks the cycles of a boot before the journal runs, and these hosts have no kernel log
# that would keep the message. So let systemd compute the jobs of the boot again.
has_no_cycle() { # NAME
	on "$1" env SYSTEMD_LOG_LEVEL=debug systemd-analyze verify --man=no --generators=yes \
	    multi-user.target >"$DIR/jobs" 2>&1
	on "$1" journalctl -q -b -o cat >>"$DIR/jobs"
	! grep -i 'ordering cycle' "$DIR/jobs" | sed 's/^/# /' | grep . &&
	    grep -q 'Installed new job wesher.service/start' "$DIR/jobs"
}
