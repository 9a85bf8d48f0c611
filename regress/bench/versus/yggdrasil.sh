# yggdrasil in a trial. The hosts peer with the public ones over TLS.

PROCESSES=yggdrasil

vpn_configure() { # HOST...
	for vc; do
		vc_listen='' vc_peers=''
		! is_public "$vc" || vc_listen='"tls://[::]:9001"'
		for vc_other in $(contacts "$vc"); do
			vc_at=$(public_endpoint "$vc" "$vc_other" 9001)
			vc_peers="$vc_peers\"tls://$vc_at\", "
		done
		cat >"$DIR/$vc/etc/yggdrasil.conf" <<END
{
$(yggdrasil -genconf | grep -E '^ *(Public|Private)Key:')
AdminListen: none
MulticastInterfaces: []
Listen: [$vc_listen]
Peers: [$vc_peers]
}
END
	done
}

vpn_start() { # HOST
	PROGRAM="yggdrasil -useconffile /etc/yggdrasil.conf"
	start "$1"
}

vpn_overlay() { # HOST
	yggdrasil -useconffile "$DIR/$1/etc/yggdrasil.conf" -address
}
