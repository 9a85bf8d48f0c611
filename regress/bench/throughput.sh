# TCP by iperf3, for the parts; sourced behind lib.sh, with $length.
command -v iperf3 >/dev/null || skip_all "iperf3 is missing"
rounds=15
[ "$length" = full ] || rounds=1

iperf_serves() { # NAME
	on_exec "$1" iperf3 -s >/dev/null &
	PIDS="$PIDS $!"
}
measure() { # FILE FROM ADDR
	on "$2" iperf3 -c "$3" -t 2 -f m |
	    sed -n 's|.* \([0-9.]*\) Mbits/sec.*receiver|\1|p' >>"$DIR/$1"
}
median() { # FILE
	sort -n "$DIR/$1" | sed -n "$(((rounds + 1) / 2))p"
}
# The row goes to descriptor 3.
compare() { # FIGURE OUR-CLIENT OUR-ADDR THEIR-CLIENT THEIR-ADDR
	for _ in $(seq $rounds); do
		measure ours "$2" "$3"
		measure theirs "$4" "$5"
	done
	printf '%s\tMbit/s\t%s\t%s\t>=0.95\n' "$1" "$(median ours)" "$(median theirs)" >&3
}
