# wesher in a trial, with its defaults unless RELAY_RATE is set. pub founds the mesh and
# invites the others. Like the other programs, the daemons run in the foreground.

PROCESSES='wesher|wireguard-go'

administers() { # ARGUMENT...
	on_exec pub env -i PATH="$PATH" "$WESHER" "$@" --passphrase-file "$DIR/pass" \
	    2>>"$DIR/admin.log" 4<&-
}

founds_mesh() {
	echo "a long passphrase" >"$DIR/pass"
	(administers up --new-mesh --overlay-net 10.0.0.0/8 --relay=) && on pub "$WESHER" down
}

vpn_configure() { # HOST...
	must "pub founds a mesh" quietly founds_mesh
}

# The command keeps running, and signs when the host asks.
vpn_invite() { # HOST
	[ "$1" != pub ] && [ ! -e "$DIR/$1.log" ] || return 0
	administers invite "$1" >"$DIR/$1/etc/invitation" &
	PIDS="$PIDS $!"
	must "pub invites $1" wait_until 60 test -s "$DIR/$1/etc/invitation"
}

# Only the first start needs the invitation.
credentials() { # HOST
	[ "$1" = pub ] || [ -e "$DIR/$1.log" ] || echo --invitation-file /etc/invitation
}

vpn_start() { # HOST
	vs_options="$(credentials "$1") ${OPTIONS:-}"
	for vs in $(contacts "$1"); do
		vs_options="$vs_options --join $(public_addr "$1" "$vs")"
	done
	if is_public "$1" && [ "$RELAYS" = yes ]; then
		vs_options="$vs_options --relay 51900-51909 ${RELAY_RATE:+--relay-rate $RELAY_RATE}"
	fi
	# shellcheck disable=SC2086
	start "$1" --log-level "${LOG_LEVEL:-debug}" $vs_options
}

vpn_overlay() { # HOST
	overlay_of "$1"
}
