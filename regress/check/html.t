#!/bin/sh
# `make html` renders every page, an index lists each, and all links lead somewhere.
. "$(dirname "$0")/lib.sh"
need mandoc
need cmark-gfm
site=$OUT/html

check "the pages are rendered" perl dist/html/make "$site"
check "each link has its file and its anchor" perl regress/lib/html-links "$site"
is_listed() { # PAGE
	name=$(basename "$1" .md).html
	case $1 in
	*/README.md) grep -qF 'href="internals/index.html"' "$site/man/index.html" ;;
	*/internals/*) grep -qF "href=\"$name\"" "$site/man/internals/index.html" ;;
	*-priv.8 | *-hosts.8 | *-protocol.7)
		grep -qF "href=\"../$name\"" "$site/man/internals/index.html"
		;;
	*) grep -qF "href=\"$name\"" "$site/man/index.html" ;;
	esac
}
for page in man/*.md man/internals/*.md man/*.[578]; do
	[ "$page" = man/README.md ] || check "its index lists $page" is_listed "$page"
done
check "a manual page links to another" grep -qF 'href="wesher-priv.8.html"' "$site/man/wesher.8.html"
check "and to a guide" grep -qF 'href="settings.html"' "$site/man/wesher.8.html"
check "a guide links to a manual page that it names" \
    grep -qF 'href="../wesher-protocol.7.html"' "$site/man/internals/development.html"
check "a warning stands out" grep -qF '<p class="warning">' "$site/man/tutorial.html"
check "no warning is hidden in a paragraph" not grep -rE --include="*.html" 'Warning:( |$)' "$site"
check "no table or link is left as Markdown" not grep -rE '\|---|\]\([a-z]' --include="*.html" "$site"

for link in absent.html 'man/nat.html#absent'; do
	echo "<a href=\"$link\">" >"$site/broken.html"
	check "a link to $link is noticed" not perl regress/lib/html-links "$site"
done
done_testing
