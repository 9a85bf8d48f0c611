#!/bin/sh
# The tests of the simulator itself, and then the experiments in their short form, or with
# LENGTH=long in their long one. Time is virtual, so a figure is the same on every machine.
cd "$(dirname "$0")/../.." || exit 1
export O="${O:-build}"
tmp=$(mktemp -d) || exit
trap 'rm -rf "$tmp"' EXIT
trap 'exit 1' HUP INT TERM
n=0 status=0

say() { # OK TEXT
	n=$((n + 1))
	if [ "$1" = 0 ]; then
		echo "ok $n - $2"
	else
		echo "not ok $n - $2"
		status=1
	fi
}

digest() { # SEED
	"$O/sim/restart" -s "$1" short 2>&1 | sed -n 's/^# digest //p'
}

test_simulator() {
	for self in self self_hosts self_nat; do
		"$O/sim/$self" >"$tmp/self" 2>&1
		ended=$?
		grep '^not ok' "$tmp/self" | sed 's/^not /# not /'
		grep -q '^1\.\.[1-9]' "$tmp/self"
		say $((ended | $?)) \
		    "the simulator's own tests ($self): $(grep -c '^ok' "$tmp/self")"
	done
	one=$(digest 11)
	[ -n "$one" ] && [ "$one" = "$(digest 11)" ]
	say $? "-s repeats a run"
	digest 12 | grep -qvxF "$one"
	say $? "another seed is another run"
}

test_simulator
regress/sim/run "${LENGTH:-short}" >"$tmp/table" 2>"$tmp/log"
ended=$?
sed 's/^/# /' "$tmp/log"
perl regress/sim/report -t "$O/sim.tsv" >"$tmp/tap" || ended=1
sed -n 's/^# /#   /p; s/^ok [0-9]* - /0 /p; s/^not ok [0-9]* - /1 /p' \
    "$tmp/tap" >"$tmp/rows"
while read -r is text; do
	case $is in
	[01]) say "$is" "$text" ;;
	*) echo "$is $text" ;;
	esac
done <"$tmp/rows"
sed 's/^/# /' "$tmp/table"
say $ended "every experiment ran"
echo "1..$n"
exit $status
