# Judges the reports of regress/e2e/flows by the rules of events.sh. Prints each flow that is
# wrong, and fails if there is one. The variables, lists with blanks around each word:
#
#	verdict     pass: allowed flows were answered; block: no other has arrived
#	since       only what was sent after this time counts
#	chosen      the host that may use port 7003
#	expelled    hosts that may neither send nor receive
#	unsettled   hosts whose rights are just changing; HOST:7003 for that port alone
#	away        hosts that cannot answer
#	unfiltered  pairs FROM:TO that no rule can stop at present
#
# Files named *.targets say which flows there are.

function has(list, word) {
	return index(list, " " word " ") > 0
}

function is_allowed(from, to, port) {
	if (has(expelled, from) || has(expelled, to))
		return 0
	if (to == "names")
		return 1
	if (to ~ /^nas/)
		return port == 7001 && from !~ /^web-/
	if (to ~ /^site/)
		return port == 7001
	return port == 7001 || (port == 7003 && from == chosen)
}

function is_reachable(from, to) {
	if (has(away, from) || has(away, to) || (to ~ /^nas/ && has(away, "home")))
		return 0
	return !((from == "phone" || to == "phone") && has(away, "pub2"))
}

function is_excused(from, to, port) {
	if (has(unfiltered, from ":" to))
		return 1
	if (port == 7003 && has(unsettled, from ":7003"))
		return 1
	return port != 7002 && (has(unsettled, from) || has(unsettled, to))
}

BEGIN {
	flows["laptop names 53"] = flows["phone names 53"] = 1
}

FILENAME ~ /\.targets$/ {
	from = FILENAME
	sub(/.*\//, "", from)
	sub(/\.targets$/, "", from)
	for (port = 7001; port <= 7003; port++)
		flows[(from == "web" ? web : from) " " $1 " " port] = 1
}

$1 == "answered" && $5 > since {
	answered[$2 " " $3 " " $4] = 1
}

verdict == "block" && $1 == "arrived" && $5 > since &&
    !is_allowed($2, $3, $4) && !is_excused($2, $3, $4) {
	print $2, "reached", $3, "at port", $4, "after", ($5 - since) / 100, "s"
	wrong++
}

END {
	for (flow in flows) {
		split(flow, f)
		if (verdict == "pass" && !(flow in answered) && is_reachable(f[1], f[2]) &&
		    is_allowed(f[1], f[2], f[3])) {
			print f[1], "gets no answer from", f[2], "at port", f[3]
			wrong++
		}
	}
	exit wrong > 0
}
