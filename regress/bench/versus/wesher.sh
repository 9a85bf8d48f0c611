# wesher in a trial, with its defaults unless RELAY_RATE is set.

PROCESSES='wesher|wireguard-go'

vpn_configure() { # HOST...
	:
}

vpn_start() { # HOST
	vs_options=${OPTIONS:-}
	for vs in $(contacts "$1"); do
		vs_options="$vs_options --join $(public_addr "$1" "$vs")"
	done
	if is_public "$1" && [ "$RELAYS" = yes ]; then
		vs_options="$vs_options --relay 51900-51909 ${RELAY_RATE:+--relay-rate $RELAY_RATE}"
	fi
	# shellcheck disable=SC2086
	start "$1" --cluster-key "$KEY" --log-level debug $vs_options
}

vpn_overlay() { # HOST
	overlay_of "$1"
}
