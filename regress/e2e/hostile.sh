# For scenarios with regress/priv/hostile.c; sourced after begin_mesh.

PRIV=$WESHER-priv
[ -e "$DIR/bin/wesher-priv" ] || PRIV=$(command -v wesher-priv ||
    echo /usr/local/libexec/wesher-priv)

# wesher-priv with the stranger, as `wesher` would start it.
attack() { # ID WHAT OPTION...
	at_id=$1
	echo "$2" >"$DIR/$1.what"
	shift 2
	on "${at_id%%.*}" env -i PATH="$PATH" sh -c '
		echo $$ >"/run/test.$1"
		what=$2 self=$3 priv=$4
		shift 4
		exec "$priv" --interface wgoverlay --overlay-net 10.0.0.0/8 \
		    --cluster-port 7946 --wireguard-port 51820 --mtu 1420 \
		    --keepalive 0 --user _wesher --log-level info \
		    --foreground --keep-interface \
		    --conf-fd 7 --gossip-fd 8 "$@" 7<"$what" 8<"$self"' sh \
	    "$at_id" "$DIR/$at_id.what" "$O/e2e/hostile" "$PRIV" "$@" \
	    >"$DIR/$at_id.log" 2>&1 </dev/null
}
