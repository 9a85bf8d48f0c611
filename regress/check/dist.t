#!/bin/sh
# The tarball and the programs are the same bytes, whenever and wherever they
# are made; the version is written in one place.
. "$(dirname "$0")/lib.sh"
need git
need gzip
version=$(sed -n 's/^VERSION = //p' Makefile)
tarball() {
	"$MAKE" -s dist O="$OUT/$1" && [ -s "$OUT/$1/wesher-$version.tar.gz" ]
}
check "make dist" tarball a
sleep 1 # gzip would tell the time in seconds
check "once more" tarball b
check "the same bytes" cmp "$OUT/a/wesher-$version.tar.gz" \
    "$OUT/b/wesher-$version.tar.gz"

# package.t and spec.t build the whole tarball. All programs have the same rules, so
# outside of check-long one small program stands for them.
programs=wesher-priv
[ "${LENGTH:-}" != long ] || programs="wesher wesher-priv wesher-policy wesher-gossip wesher-hosts"
build() { # FOLDER
	# shellcheck disable=SC2046,SC2086
	mkdir -p "$OUT/$1" &&
	    tar -xzf "$OUT/a/wesher-$version.tar.gz" -C "$OUT/$1" &&
	    "$MAKE" -s -j2 -C "$OUT/$1/wesher-$version" O=build CFLAGS="-O0 -g" \
		$(printf 'build/%s\n' $programs)
}
check "the tarball builds with make alone" build one
check "elsewhere, too" build another/longer/place
for p in $programs; do
	check "$p: the same bytes" cmp "$OUT/one/wesher-$version/build/$p" \
	    "$OUT/another/longer/place/wesher-$version/build/$p"
	check "$p tells no place" not grep -qF "$OUT" \
	    "$OUT/one/wesher-$version/build/$p"
done
check "it tells its version" [ "$("$O/wesher" --version)" = "wesher $version" ]
no_git() {
	git init -q "$OUT/one" && git -C "$OUT/one" -c user.name=test \
	    -c user.email=test@wesher.invalid commit -q --allow-empty -m empty &&
	    ! "$MAKE" -s -C "$OUT/one/wesher-$version" dist >"$OUT/said" 2>&1 &&
	    grep -q 'commit' "$OUT/said"
}
check "no commit, no tarball, also inside a different repository" no_git

# A small clone with local changes. The stand-in for dpkg-buildpackage compiles nothing.
clone=$OUT/clone
mkdir "$clone" "$OUT/stubs"
cp -R --parents .gitignore Makefile regress/tests.mk dist man/news.md regress/unit/common/addr.c "$clone"
(
	cd "$clone" || exit
	touch edited.c deleted.c
	git init -q && git add . &&
	    git -c user.name=test -c user.email=test@wesher.invalid commit -qm first
	echo patch | tee edited.c new.c >ignored.o
	rm deleted.c
)
printf '#!/bin/sh\ntar -cf ../wesher_stub.deb -C .. "${PWD##*/}"\n' >"$OUT/stubs/dpkg-buildpackage"
chmod +x "$OUT/stubs/dpkg-buildpackage"
packs_changes() { # TARGET FILE
	PATH=$OUT/stubs:$PATH "$MAKE" -s -C "$clone" O=out "$1" 2>"$OUT/said" &&
	    grep new.c "$OUT/said" || return 1
	for f in edited.c new.c; do
		tar -xOf "$clone/out/$2" "wesher-$version/$f" | grep patch || return 1
	done
	! tar -tf "$clone/out/$2" | grep -e deleted.c -e ignored.o -e /out/
}
check "make dist packs local changes, and lists them" packs_changes dist "wesher-$version.tar.gz"
if command -v dh >/dev/null; then
	check "so does make deb" packs_changes deb deb/wesher_stub.deb
fi
check "nothing is staged by that" git -C "$clone" diff --cached --quiet

# The release notes and upgrade.md name releases, and the OCI image layout has a version of its own.
elsewhere() {
	git grep -nwF "$version" -- . ':!regress' ':!man/news.md' ':!man/upgrade.md' |
	    grep -v -e '^Makefile:[0-9]*:VERSION =' -e imageLayoutVersion
}
check "the version is written in one place" not elsewhere
done_testing
