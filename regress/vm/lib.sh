# Hosts with systemd as their first process, for scenarios of the VM; sourced
# behind regress/e2e/lib/lib.sh, most of whose words hold for these hosts, too.
#
#	begin_systemd       the network, the bridge br0
#	boot NAME ADDR/LEN [BRIDGE]  start a host
#	plug NAME ADDR/LEN [BRIDGE]  make only its network namespace
#	reboot NAME         stop it in good order, start it anew
#	power_cut NAME      end all its processes at once; power_on NAME starts it anew
#	booted NAME         everything that is to start there has
#	on NAME COMMAND...  run a command there, as root
#	quietly COMMAND...  show its output only if it fails
#	status_says ID PATTERN  wesher status prints such a line; ID is NAME[.INTERFACE]
#	is_clean NAME       no interface, table, rule, route or hosts entry of wesher is left
#	unit NAME PROPERTY  what systemd says about wesher.service
#	journal NAME [OPTION...]  what wesher has logged there

CG=/sys/fs/cgroup
HOST_PATH=/usr/sbin:/usr/bin

begin_systemd() {
	[ -d /deb ] || skip_all "there is no Debian root: see systemd.t"
	DIR=/run/hosts
	mkdir $DIR
	WESHER=/usr/sbin/wesher
	ip link add br0 address 06:00:00:00:00:01 type bridge forward_delay 0
	ip link set br0 up
	mount -t cgroup2 cgroup2 $CG
	trap finish_systemd EXIT
}

# The next scenario runs in the same VM, and may use the same names and addresses.
finish_systemd() {
	for fs_host in $(ip netns list | cut -d ' ' -f 1); do
		ip netns pids "$fs_host" | xargs -r kill -9 2>/dev/null
		ip link del "v-$fs_host" 2>/dev/null
		ip netns del "$fs_host"
	done
	wait_until 30 find $CG -mindepth 1 -depth -type d -exec rmdir {} +
	for fs_bridge in $(ip -o link show type bridge | cut -d : -f 2); do
		ip link del "$fs_bridge"
	done
	umount $CG
	rm -rf $DIR
}

plug() { # NAME ADDR/LEN [BRIDGE]
	ip netns add "$1"
	ip link add "v-$1" type veth peer name eth0 netns "$1"
	ip link set "v-$1" master "${3:-br0}" up
	ip -n "$1" link set lo up
	ip -n "$1" addr add "$2" dev eth0
	ip -n "$1" link set eth0 up
}

boot() { # NAME ADDR/LEN [BRIDGE]
	plug "$@"
	mkdir -p "$CG/$1" "$DIR/$1"
	power_on "$1"
}

power_on() { # NAME
	# The cgroup that a namespace begins in is its top.
	sh -c 'echo $$ >"$1/cgroup.procs"
	    exec nsenter --net="/run/netns/$2" unshare -p -m -u -i -C --fork \
	    sh "$3/regress/vm/host" "$4" "$2"' \
	    sh "$CG/$1" "$1" "$TOP" "$DIR" >"$DIR/$1/boot" 2>&1 </dev/null &
	wait_until 20 first_process "$1" $! || return 1
	ln -sfn "/proc/$(cat "$DIR/$1/pid")/root/run" "$DIR/$1/run"
	ln -sfn "/proc/$(cat "$DIR/$1/pid")/root/etc" "$DIR/$1/etc"
}

first_process() { # NAME PARENT
	fp=$(cat "/proc/$2/task/$2/children")
	[ -n "$fp" ] && echo "${fp% }" >"$DIR/$1/pid"
}

reboot() { # NAME
	power_off "$1" && power_on "$1"
}

power_off() { # NAME
	on "$1" systemctl poweroff 2>/dev/null # no logind
	lose_kernel_state "$1"
}

power_cut() { # NAME
	echo 1 >"$CG/$1/cgroup.kill"
	lose_kernel_state "$1"
}

# A real host loses its interfaces, routes, rules and tables. A namespace keeps them.
lose_kernel_state() { # NAME
	wait_until 60 powered_off "$1" || return 1
	for r_link in $(ip -n "$1" -o link show type wireguard | cut -d : -f 2); do
		ip -n "$1" link del "$r_link"
	done
	for r_family in -4 -6; do
		ip -n "$1" $r_family route flush table all proto 119
		ip -n "$1" $r_family route flush table all type unreachable
		ip -n "$1" $r_family rule flush proto 119
	done
	if [ -e "$DIR/$1/has-dhcp" ]; then
		ip -n "$1" addr flush dev eth0
		ip -n "$1" link set eth0 down
	fi
	ip netns exec "$1" sh -c 'nft flush ruleset; echo 0 >/proc/sys/net/ipv4/ip_forward'
}

powered_off() { # NAME
	[ ! -d "/proc/$(cat "$DIR/$1/pid")" ]
}

on() { # NAME COMMAND...
	on_pid=$(cat "$DIR/$1/pid")
	[ -e "/proc/$on_pid/ns/net" ] || misuse "there is no host '$1'"
	shift
	no_empty_argument "$@"
	must_exist nsenter -t "$on_pid" -a -r -w env -i PATH="$HOST_PATH" HOME=/root \
	    LC_ALL=C DEBIAN_FRONTEND=noninteractive "$@" </dev/null
}

booted() { # NAME
	on "$1" systemctl is-system-running | grep -qE 'running|degraded'
}

status_says() { # ID PATTERN
	ss_if=$IF
	case $1 in *.*) ss_if=${1#*.} ;; esac
	on "${1%%.*}" wesher status --interface "$ss_if" | grep -qE "$2"
}

is_clean() { # NAME
	! {
		ip -n "$1" -o link show type wireguard
		ip netns exec "$1" nft list tables
		for ic_family in -4 -6; do
			ip -n "$1" $ic_family route show table all proto 119
			ip -n "$1" $ic_family route show type unreachable
			ip -n "$1" $ic_family rule | grep -e 'proto 119' -e fwmark
		done
		grep 'managed automatically' "$DIR/$1/etc/hosts"
	} 2>&1 | sed 's/^/# left: /' | grep .
}

unit() { # NAME PROPERTY
	on "$1" systemctl show -P "$2" wesher.service
}

journal() { # NAME [OPTION...]
	j_on=$1
	shift
	on "$j_on" journalctl -q --no-pager -o cat -u wesher.service "$@"
}

# In the place of the files that other scenarios log to.
show_logs() {
	for sl in $HOSTS; do
		note "---- $sl"
		cat "$DIR/$sl/boot"
		on "$sl" systemctl --no-pager -n 0 status wesher.service
		on "$sl" journalctl -q --no-pager -n 40 -o short-monotonic
	done 2>&1 | sed 's/^/# /'
}
