# DNS under load, with dns_load.c; sourced behind lib.sh.
#
#	load_server_add NAME ADDR DELAY   a nameserver on br0 that takes DELAY milliseconds
#	percent_answered NAME SERVER DOMAIN COUNT RATE   a RATE of 0 sends all at once
#	answers_query NAME SERVER DOMAIN

load_server_add() { # NAME ADDR DELAY
	host_add "$1" "$2/24"
	on_exec "$1" "$O/e2e/dns_load" serve "$2" "$3" &
	PIDS="$PIDS $!"
	must "the nameserver $1 listens" wait_until 20 on "$1" grep -q ':0035 ' /proc/net/udp
}

percent_answered() { # NAME SERVER DOMAIN COUNT RATE
	on "$1" "$O/e2e/dns_load" ask "$2" "$3" "$4" "$4" "$5" | cut -d ' ' -f 1
}

answers_query() { # NAME SERVER DOMAIN
	[ "$(percent_answered "$@" 1 0)" = 100 ]
}
