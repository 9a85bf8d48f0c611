#!/bin/sh
# lookups.sh HOST REPORT NAME ADDR NAME ADDR: look both names up every two seconds, for a day
# at most. Whenever they have these addresses, write a line like those of flows.c to REPORT.
for _ in $(seq 43200); do
	read -r began _ </proc/uptime
	getent ahostsv4 "$3" | grep -q "^$4 " && getent ahostsv4 "$5" | grep -q "^$6 " &&
	    echo "answered $1 names 53 ${began%.*}${began#*.}" >"$2"
	sleep 2
done
