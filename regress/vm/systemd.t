#!/bin/sh
# The Debian package on hosts with systemd and the kernel's WireGuard. Arguments name
# scenarios to run instead of the usual ones.
# Two packages go in: the one of `make deb` (or $WESHER_TEST_DEB), and the same
# with a greater version. One that regress/check/package.t has just made of the
# same sources is taken as it is. The stories also get the package of the last release
# (or $RELEASED_DEB). The hosts run this machine's release of Debian, or $SUITE.
set -u
cd "$(dirname "$0")/../.." || exit 1
PATH=$PATH:/usr/sbin:/sbin

failed() {
	printf '1..1\nnot ok 1 - %s\n' "$1"
	exit 1
}

# A failure in CI, a reasoned skip elsewhere.
missing() {
	[ "${CI:-}" != true ] || failed "VM: $1"
	echo "1..0 # SKIP $1"
	exit 0
}

tmp=$(mktemp -d) || exit
trap 'rm -rf "$tmp"' EXIT
trap 'exit 1' HUP INT TERM

for need in dpkg-deb cpio apt-get dpkg-buildpackage dh; do
	command -v $need >/dev/null || missing "$need is missing, try make deps"
done
# Only the stories need NetworkManager, and only the cluster needs corosync and sshd.
root=build/vm/root more=''
[ "${LENGTH:-}" != long ] ||
    root=build/vm/root-long more="network-manager dbus corosync openssh-server"
root=$root${SUITE:+-$SUITE}
sh regress/vm/root "$root" "$more" "${SUITE:-}" ||
    missing "no Debian root could be made"

mkdir -p "$tmp/x/w/deb"
deb=$tmp/x/w/deb/old.deb
regress/lib/package "$deb" >"$tmp/log" 2>&1 || {
	tail -n 20 "$tmp/log" | sed 's/^/# /'
	failed "make deb failed"
}
cp dist/debian/tests/smoke "$tmp/x/w/deb/smoke"
newer() {
	dpkg-deb -R "$deb" "$tmp/new" &&
	    sed -i 's/^Version: .*/&+new/' "$tmp/new/DEBIAN/control" &&
	    dpkg-deb --root-owner-group -b "$tmp/new" "$tmp/x/w/deb/new.deb"
}
newer >"$tmp/log" || failed "the package cannot be taken apart"

# Git must not take the unpacked release for a part of this repository.
release_deb() { # COMMIT DIRECTORY
	rm -rf "$2" && mkdir -p "$2" && release_git archive "$1" | tar -x -C "$2" &&
	    env -u MAKEFLAGS -u MFLAGS GIT_CEILING_DIRECTORIES="${2%/*}" \
		DEB_BUILD_OPTIONS=noopt make -s -C "$2" O=build deb
}
TOP=$PWD
. regress/e2e/lib/release.sh
if [ -n "${RELEASED_DEB:-}" ]; then
	cp "$RELEASED_DEB" "$tmp/x/w/deb/released.deb" || failed "no such package"
elif [ "${LENGTH:-}" = long ] && release_git cat-file -e "$LAST_RELEASE" 2>/dev/null; then
	release_deb "$LAST_RELEASE" "$tmp/release" >"$tmp/log" 2>&1 ||
	    failed "the package of the last release cannot be built"
	cp "$tmp"/release/build/deb/wesher_*.deb "$tmp/x/w/deb/released.deb"
fi

# The VM has no parser, so the profiles go in compiled.
if command -v apparmor_parser >/dev/null; then
	dpkg-deb -x "$deb" "$tmp/files"
	for profile in wesher wesher-priv; do
		apparmor_parser -Q -K -S -M /etc/apparmor.d/abi/kernel-5.4-vanilla \
		    "$tmp/files/usr/share/wesher/apparmor/$profile" \
		    >"$tmp/x/w/deb/$profile.policy" || failed "AppArmor refuses $profile"
	done
fi
(cd "$tmp/x" && find w/deb -print0 |
    cpio -0 -o -H newc -R 0:0 --quiet) >"$tmp/deb.cpio"
cat "$root/root.cpio" "$tmp/deb.cpio" >"$tmp/add.cpio"

if [ $# -eq 0 ]; then
	set -- regress/vm/apparmor regress/vm/boot
	[ "${LENGTH:-}" != long ] ||
	    set -- "$@" regress/vm/systemd regress/vm/options regress/vm/stories regress/vm/cluster
fi
each=1800 all=2400
[ "${LENGTH:-}" != long ] || each=3000 all=4800
LIMIT=$each regress/vm/run -a "$tmp/add.cpio" -m 2048 -t $all "$@"
