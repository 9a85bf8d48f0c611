# nebula in a trial. The public hosts are lighthouses and relays.

PROCESSES=nebula

nebula_roles() { # HOST
	nr_any=0.0.0.0 nr_map='' nr_list=''
	[ "$B_FAMILY" = 4 ] || nr_any='[::]'
	if is_public "$1"; then
		echo "listen: {host: '$nr_any', port: 4242}"
		echo "lighthouse: {am_lighthouse: true}"
		[ "$RELAYS" = no ] || echo "relay: {am_relay: true}"
		return
	fi
	for nr in $(contacts "$1"); do
		nr_list="$nr_list$(vpn_overlay "$nr"), "
		nr_map="$nr_map$(vpn_overlay "$nr"): "
		nr_map="${nr_map}['$(public_endpoint "$1" "$nr" 4242)'], "
	done
	echo "listen: {host: '$nr_any', port: 0}"
	echo "static_host_map: {$nr_map}"
	echo "lighthouse: {interval: 60, hosts: [$nr_list]}"
	[ "$RELAYS" = no ] || echo "relay: {relays: [$nr_list]}"
}

vpn_configure() { # HOST...
	nebula-cert ca -name bench -out-crt "$DIR/ca.crt" -out-key "$DIR/ca.key"
	for vc; do
		vc_etc=$DIR/$vc/etc
		cp "$DIR/ca.crt" "$vc_etc/"
		nebula-cert sign -ca-crt "$DIR/ca.crt" -ca-key "$DIR/ca.key" \
		    -name "$vc" -ip "$(vpn_overlay "$vc")/24" \
		    -out-crt "$vc_etc/host.crt" -out-key "$vc_etc/host.key"
		cat >"$vc_etc/nebula.yml" <<END
pki: {ca: /etc/ca.crt, cert: /etc/host.crt, key: /etc/host.key}
punchy: {punch: true, respond: true}
firewall:
  inbound: [{port: any, proto: any, host: any}]
  outbound: [{port: any, proto: any, host: any}]
$(nebula_roles "$vc")
END
	done
}

vpn_start() { # HOST
	PROGRAM="nebula -config /etc/nebula.yml"
	start "$1"
}

vpn_overlay() { # HOST
	echo "10.42.0.$(number "$1")"
}
