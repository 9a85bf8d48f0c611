# For scenarios with regress/priv/hostile.c; sourced after begin_mesh.

PRIV=$WESHER-priv
[ -e "$DIR/bin/wesher-priv" ] || PRIV=$(command -v wesher-priv ||
    echo /usr/local/libexec/wesher-priv)

# wesher-priv with the stranger, as `wesher` would start it.
attack() { # ID WHAT OPTION...
	at_id=$1
	echo "$2" >"$DIR/$1.what"
	shift 2
	on "${at_id%%.*}" env -i PATH="$PATH" FOREGROUND=1 sh -c '
		echo $$ >"/run/test.$1"
		shift
		exec "$@"' sh "$at_id" \
	    "$O/e2e/launch" "$PRIV" "$O/e2e/hostile" "$DIR/$at_id.what" \
	    --mtu 1420 --log-level info --keep-interface "$@" \
	    >"$DIR/$at_id.log" 2>&1 </dev/null
}
