# Runs dist/before-removal as part of an installation that has all its programs in one directory.
before_removal() { # HOST DIRECTORY
	sed -e "s|@SBINDIR@|$2|" -e "s|@LIBEXECDIR@|$2|" -e 's|@RUNSTATEDIR@|/run|' \
	    "$TOP/dist/before-removal" >"$DIR/before-removal"
	on "$1" env -i SVDIR=/run/service /bin/sh "$DIR/before-removal" >"$DIR/out" 2>"$DIR/err"
}
