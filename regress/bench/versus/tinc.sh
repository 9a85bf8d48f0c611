# tinc in a trial. All hosts share one RSA key, which is slow to make.

PROCESSES=tincd

tinc_host() { # HOST OTHER: what HOST knows of OTHER
	! is_public "$2" || echo "Address = $(public_addr "$1" "$2")"
	echo "Subnet = $(vpn_overlay "$2")/32"
	cat "$DIR/rsa_key.pub"
}

vpn_configure() { # HOST...
	tincd -c "$DIR" -K2048 </dev/null >/dev/null 2>&1
	for vc; do
		vc_etc=$DIR/$vc/etc/tinc
		mkdir -p "$vc_etc/hosts"
		cp "$DIR/rsa_key.priv" "$vc_etc/"
		for vc_other; do
			tinc_host "$vc" "$vc_other" >"$vc_etc/hosts/$vc_other"
		done
		{
			echo "Name = $vc"
			echo "Interface = tinc0"
			for vc_other in $(contacts "$vc"); do
				echo "ConnectTo = $vc_other"
			done
		} >"$vc_etc/tinc.conf"
		cat >"$vc_etc/tinc-up" <<END
#!/bin/sh
ip addr add $(vpn_overlay "$vc")/24 dev tinc0
ip link set tinc0 up
END
		chmod +x "$vc_etc/tinc-up"
	done
}

vpn_start() { # HOST
	PROGRAM="tincd -D -d1"
	start "$1"
}

vpn_overlay() { # HOST
	echo "10.43.0.$(number "$1")"
}
