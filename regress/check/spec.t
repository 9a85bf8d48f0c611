#!/bin/sh
# The descriptions of a release for others than Debian: what rpmlint, rpmspec
# and shellcheck say to them, and what they pack. rpm's is built by rpmbuild with
# the macros of systemd that Debian lacks; of Alpine's and Arch's the shell
# functions are run, without their tools and libraries. Only check-long builds the packages,
# and runs makepkg.
. "$(dirname "$0")/lib.sh"
. regress/check/contents.sh
need git
need rpmlint
need rpmbuild
need shellcheck
version=$(sed -n 's/^VERSION = //p' Makefile)
"$MAKE" -s spec O="$OUT/o" >"$OUT/said" 2>&1
spec=$OUT/o/spec
# Debian's rpm makes its database in ~/.rpmdb.
export HOME="$OUT"
for f in wesher.spec APKBUILD PKGBUILD; do
	check "make spec writes $f, of this version" \
	    grep -Eq "^(Version: +|pkgver=)$version\$" "$spec/$f"
	check "nothing is left to fill in" not grep -q '@[A-Z_0-9]*@' "$spec/$f"
done
for f in wesher.spec APKBUILD PKGBUILD; do
	check "$f runs the unit tests" grep -qE '^[[:space:]]*[%_]make.* test$' "$spec/$f"
done
"$MAKE" -s spec O="$OUT/named" HOMEPAGE=https://example.org/w \
    CONTACT='The owner <owner@example.org>' >"$OUT/said" 2>&1
for f in wesher.spec APKBUILD PKGBUILD; do
	check "$f has the home page and the contact of the Makefile" test "$(grep -oE \
	    'https://example.org/w|The owner <owner@example.org>' "$OUT/named/spec/$f" |
	    sort -u | wc -l)" = 2
done
check "rpm's changelog has the release notes" grep -q '^- Security fixes' "$spec/wesher.spec"
for f in wesher.spec PKGBUILD; do
	check "$f suggests qrencode, for wesher device add" grep -q qrencode "$spec/$f"
done
quiet_lint() {
	rpmlint -r dist/rpm/rpmlintrc "$spec/wesher.spec" >"$OUT/lint" 2>&1
	grep -q '0 errors, 0 warnings' "$OUT/lint" || ! cat "$OUT/lint"
}
check "rpmlint accepts the spec file" quiet_lint
# Variables that the distribution's tool reads and sets.
check "shellcheck accepts PKGBUILD" \
    shellcheck -s bash -e SC2034,SC2154 "$spec/PKGBUILD"
check "shellcheck accepts APKBUILD" \
    shellcheck -s sh -e SC2034,SC2154 "$spec/APKBUILD"
for f in wesher.install wesher.pre-install wesher.pre-upgrade wesher.post-upgrade wesher.pre-deinstall; do
	check "shellcheck accepts $f" shellcheck -s sh "$spec/$f"
done

{ cat "$spec/wesher.install" && echo '"$1"'; } >"$OUT/arch"
rpmspec -P --define "systemd_requires %{nil}" --define "systemd_preun() %{nil}" \
    "$spec/wesher.spec" | sed '1,/^%preun/d; /^%postun/,$d' >"$OUT/preun"
check "Alpine: a removal runs the shared script" \
    runs_before_removal "$spec/wesher.pre-deinstall" "$version"
check "Arch: a removal runs it" runs_before_removal "$OUT/arch" pre_remove
check "rpm: a removal runs it" runs_before_removal "$OUT/preun" 0
check "rpm: an upgrade does not" not runs_before_removal "$OUT/preun" 1

# The other scripts run with stubs that print their calls.
mkdir "$OUT/stubs"
for f in systemctl systemd-sysusers adduser addgroup useradd groupadd; do
	printf '#!/bin/sh\necho %s "$@"\n' $f >"$OUT/stubs/$f"
	chmod +x "$OUT/stubs/$f"
done

# On a host that lacks all users.
printf '#!/bin/sh\nexit 2\n' >"$OUT/stubs/getent"
chmod +x "$OUT/stubs/getent"
creates_users() { # SCRIPT: which is called as for an upgrade
	PATH=$OUT/stubs:$PATH sh "$1" 2 >"$OUT/calls"
	for user in _wesher _wesher-priv; do
		grep -qE "^(adduser|useradd) .* -[gG] $user( .*)? $user\$" "$OUT/calls" &&
		    grep -qE "^(addgroup -S|groupadd -r) $user\$" "$OUT/calls" || return 1
	done
}
for f in pre-install pre-upgrade; do
	check "Alpine: $f creates the users" creates_users "$spec/wesher.$f"
	check "and is in the package" grep -q "^install=.*pkgname\.$f" "$spec/APKBUILD"
done
check "Arch: an upgrade creates the users before the restart" test \
    "$(PATH=$OUT/stubs:$PATH sh "$OUT/arch" post_upgrade | cut -d ' ' -f 1,2 | paste -sd ,)" = \
    "systemd-sysusers wesher.conf,systemctl daemon-reload,systemctl try-reload-or-restart"

tarball=$OUT/o/wesher-$version.tar.gz
sum=$(sha512sum <"$tarball" | cut -d ' ' -f 1)
for f in APKBUILD PKGBUILD; do
	check "$f has the tarball's checksum" grep -q "$sum" "$spec/$f"
done

[ "${LENGTH:-}" = long ] || done_testing

# The build is without optimization, which is quicker. package.t builds with a
# distribution's flags. Fedora's gcc 15 warns of a string that leaves no room for its NUL,
# which older releases report only among the differences from C++.
FLAGS="-O0 -Wc++-compat"
build_rpm() {
	mkdir -p "$OUT/rpm/SOURCES" && cp "$tarball" "$OUT/rpm/SOURCES/" &&
	    env -u MAKEFLAGS -u MFLAGS -u CI -u WERROR -u O LC_ALL=C rpmbuild -bb --nodeps --noclean --nocheck \
		--define "_topdir $OUT/rpm" \
		--define "_unitdir /usr/lib/systemd/system" \
		--define "_sysusersdir /usr/lib/sysusers.d" \
		--define "_tmpfilesdir /usr/lib/tmpfiles.d" \
		--define "systemd_requires %{nil}" \
		--define "systemd_post() %{nil}" \
		--define "systemd_preun() %{nil}" \
		--define "systemd_postun_with_restart() %{nil}" \
		--define "build_cflags $FLAGS" --define "build_ldflags %{nil}" \
		"$spec/wesher.spec" >"$OUT/rpm.log" 2>&1 && return
	tail -n 20 "$OUT/rpm.log"
	return 1
}
check "rpmbuild builds it" build_rpm
check "the log has such warnings" grep -qF -- "[-Wc++-compat]" "$OUT/rpm.log"
check "every string has room for its NUL" not grep initializer-string "$OUT/rpm.log"
echo 'const char full[4] = "full";' >"$OUT/full.c"
check "a string without room would be noticed" \
    eval 'LC_ALL=C gcc $FLAGS -fsyntax-only "$OUT/full.c" 2>&1 | grep initializer-string'
mkdir "$OUT/rpm.root"
cat "$OUT"/rpm/RPMS/*/wesher-"$version"-*.rpm | rpm2archive - | tar -xzp -C "$OUT/rpm.root"
check_contents rpm "$OUT/rpm.root" usr/libexec usr/lib/systemd/system/wesher.service

# What makes users stands in the package: a macro is expanded before there are
# sources to read.
script() { # NAME: of the package
	rpm -qp --scripts "$OUT"/rpm/RPMS/*/wesher-*.rpm 2>/dev/null |
	    sed -n "/^$1 scriptlet/,/scriptlet/p"
}
script preinstall | grep -v scriptlet >"$OUT/pre"
check "before it the users are made" creates_users "$OUT/pre"
check "and the group" grep -q "groupadd -r wesher\$" "$OUT/pre"
script postuninstall >"$OUT/postun"
check "an upgrade restarts the meshes that run, each" \
    grep -q "try-reload-or-restart .*wesher@" "$OUT/postun"

# The other packages link the objects that rpmbuild has compiled from the same tarball.
tar -xzf "$tarball" -C "$OUT"
mkdir "$OUT/wesher-$version/build"
find "$OUT/rpm/BUILD" -path '*/build/obj' -exec cp -R {} "$OUT/wesher-$version/build" ';'
run() { # SHELL FILE FUNCTION...
	sh=$1 file=$2
	shift 2
	for f; do
		(cd "$OUT" && env -u MAKEFLAGS -u MFLAGS -u CI -u WERROR -u O \
		    CFLAGS=-O0 pkgdir="$OUT/$file.root" "$sh" -eu -c '. "$1"
			case $(pwd) in */wesher-*) ;; *)
			[ -z "${2##*PKGBUILD}" ] || cd "wesher-$pkgver" ;; esac
			"$3"' "$sh" "$spec/$file" "$file" "$f") \
		    >"$OUT/$file.log" 2>&1 || ! tail -n 20 "$OUT/$file.log" ||
		    return 1
	done
}
check "APKBUILD builds and packs" run sh APKBUILD build package
check_contents Alpine "$OUT/APKBUILD.root" usr/libexec etc/init.d/wesher
check "Alpine: its service is executable" test -x "$OUT/APKBUILD.root/etc/init.d/wesher"
check "Alpine: it has no units" test -z "$(find "$OUT/APKBUILD.root" -name systemd)"
# Of the same build.
check "PKGBUILD packs" run bash PKGBUILD package
check_contents Arch "$OUT/PKGBUILD.root" usr/lib/wesher usr/lib/systemd/system/wesher.service

if [ "${LENGTH:-}" = long ]; then
	chmod go+x "$OUT" "$OUT/o"
	cp "$tarball" "$spec"
	check "makepkg builds it, and the unit tests pass with cmocka 2" regress/lib/makepkg "$spec"
	mkdir "$OUT/makepkg.root"
	tar -xpf "$spec/wesher-$version"-*.pkg.tar -C "$OUT/makepkg.root"
	check_contents makepkg "$OUT/makepkg.root" usr/lib/wesher \
	    usr/lib/systemd/system/wesher.service
fi
done_testing
