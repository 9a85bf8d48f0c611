# For scenarios that run the recipes of the manual's $PAGE; sourced behind lib.sh.
#
#	unpacks NAME PACKAGE...        below the build directory; the hosts find the programs
#	page_text START                print the page's indented block that begins so

unpacks() { # NAME PACKAGE...
	u_dir=$O/$1
	shift
	"$TOP/regress/lib/unpacked" "$u_dir" "$@" ||
	    skip_all "$1 cannot be downloaded, see $u_dir.log"
	PATH=$u_dir/usr/bin:$u_dir/usr/sbin:$PATH
	LD_LIBRARY_PATH=$(echo "$u_dir"/usr/lib/*-linux-*)
	export LD_LIBRARY_PATH
}

page_text() { # START
	START=$1 perl -00ne 'next unless /\A    \Q$ENV{START}\E/;
	    s/^    //mg; s/\n+\z/\n/; print; $found = 1;
	    END { $? = !$found }' "$PAGE"
}

# Newer releases of sshd run a session in programs of their own.
sshd_program_paths() {
	for part in Session:session Auth:auth; do
		program=$O/sshd/usr/lib/openssh/sshd-${part#*:}
		[ ! -e "$program" ] || echo "Sshd${part%:*}Path $program"
	done
}
