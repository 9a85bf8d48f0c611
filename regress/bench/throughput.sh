# TCP by iperf3, for the parts; sourced behind lib.sh, with $length.
# With PROFILE=1, perf(1) also shows what filtering and routing cost on both sides.
command -v iperf3 >/dev/null || skip_all "iperf3 is missing"
rounds=11
[ "$length" = full ] || rounds=1

iperf_serves() { # NAME
	on_exec "$1" iperf3 -s >/dev/null &
	PIDS="$PIDS $!"
}
measure() { # FILE FROM ADDR [SECONDS]
	on "$2" iperf3 -c "$3" -t "${4:-1}" -f m |
	    sed -n 's|.* \([0-9.]*\) Mbits/sec.*receiver|\1|p' >>"$DIR/$1"
}
median() { # FILE
	sort -n "$DIR/$1" | sed -n "$(((rounds + 1) / 2))p"
}
profile() { # SIDE FROM ADDR
	perf record -q -a -g -F 2000 -o "$DIR/perf" sleep 10 &
	measure profiled "$2" "$3" 10
	wait $!
	perf report -i "$DIR/perf" --children --sort sym -g none --stdio |
	    awk -v side="$1" '$4 ~ /^(nft_do_chain_inet|nf_conntrack_in|fib_rules_lookup)$/ {
		print "#", side, $4, $1 }'
}
# The row goes to descriptor 3.
compare() { # FIGURE OUR-CLIENT OUR-ADDR THEIR-CLIENT THEIR-ADDR
	for _ in $(seq $rounds); do
		measure ours "$2" "$3"
		measure theirs "$4" "$5"
	done
	if [ -n "${PROFILE:-}" ]; then
		profile ours "$2" "$3"
		profile theirs "$4" "$5"
	fi
	printf '%s\tMbit/s\t%s\t%s\t>=0.7\n' "$1" "$(median ours)" "$(median theirs)" >&3
}
