#!/bin/sh
# Every command of README.md and man/*.md is run by a test. That is true for
# blocks and for sentences (`make x`, `wesher y`). A block below
# "<!-- run: NAME -->" is run as it stands by a scenario of regress/e2e. For
# other commands the table names the test that runs them, and words in it.
# This file runs make demo, and what no other test runs.
. "$(dirname "$0")/lib.sh"
unset MAKEFLAGS MFLAGS MAKELEVEL
pages="README.md $(ls man/*.md 2>/dev/null)"

# COMMAND (* is any end of it) | TEST | WORDS in it
cat >"$OUT/table" <<'END'
make | regress/lib/check | build gcc all
make demo | regress/check/readme.t | -s demo
make check | .ci/run | in check check-more
make check-more | .ci/run | in check check-more
make check TESTS=* | regress/check/readme.t | one check
make check-long | regress/check/readme.t | one check-long
make install | regress/check/install.t | install DESTDIR
make deb | regress/check/package.t | -s deb
sudo apt-get install * | regress/check/readme.t | -s install
make dist | regress/check/dist.t | -s dist
make spec | regress/check/spec.t | -s spec
make unit-programs | regress/cross/run | unit-programs
make fuzz* | regress/fuzz/fuzz.t | perl regress/lib/fuzz
make cov | regress/check/cov.t | perl regress/lib/cov
make memcheck | regress/check/memcheck.t | valgrind -q
make cross ARCH=* | regress/cross/cross.t | run" short s390x
make bench | regress/bench/bench.t | sh regress/bench/run
make sim | regress/sim/sim.t | regress/sim/run
make format | regress/check/format.t | -s format-check
make diagrams | regress/check/diagrams.t | $dir/draw
regress/vm/run regress/e2e/three | regress/vm/core.t | regress/e2e/three
regress/bench/run full packets | regress/bench/bench.t | regress/bench/run short
regress/bench/against HEAD | regress/bench/bench.t | regress/bench/against HEAD
regress/sim/run full nat_change | regress/sim/sim.t | regress/sim/run "$LENGTH"
build/sim/spread -s 7 full | regress/sim/sim.t | -s "$1" short
sudo WESHER_TEST_USERSPACE=1 regress/e2e/suspend | regress/e2e/more.t | suspend
systemd-sysusers wesher.conf | regress/check/units.t | systemd-sysusers --dry-run
journalctl -u wesher* | regress/vm/systemd | journal red -p warning
man ./man/* | regress/check/man.t | mandoc
systemctl enable --now wesher@* | regress/vm/systemd | systemctl enable --now wesher@
wesher -d | regress/e2e/lib.sh | "$WESHER" -d
wesher --cluster-key XXXXX --join host* | regress/e2e/natted | --cluster-key "$KEY" --join
wesher --relay 51900-51949 | regress/e2e/natrelay | --relay 519
wesher check* | regress/e2e/check | ends 0 host2 host1
wesher key --new-wireguard | regress/e2e/onepeer | --new-wireguard
wesher admin new | regress/e2e/invite | admin admin new
wesher --admin-key XXXXX | regress/e2e/invite | --admin-key "$PUB"
wesher invite* | regress/e2e/invite | admin invite
wesher --invitation-file - | regress/e2e/invite | --invitation-file -
wesher expel* | regress/e2e/admission | expel host4
ssh host* | regress/e2e/admission | request | admin pass admit
END

# One a line: "block NAME COMMAND", "shell COMMAND", "word COMMAND". Behind
# && and ; there are more of them. Output has no prompt.
# shellcheck disable=SC2086
perl -ne '
	$_ .= <> while s/ *\\\n$//; # a command may have several lines
	s/(?<=\S)  +(?=\S)/ / if /^    (?:host\d#|\$) /;
	if (/^<!-- run: (\S+) -->$/) {
		$name = $1;
		print "name $name $ARGV\n";
	} elsif (/^    ((?:host\d#|\$) )(.*)/) {
		my ($command, $host) = ($2, $1 ne "\$ ");
		$command =~ s/\s+#.*//;
		print $name && $host ? "block $name $command\n"
				     : "shell $command\n";
	} elsif (/^    (make|sudo|wesher|systemctl|regress)\b/) {
		print "bare $_";
	} elsif (/\S/ && !/^    /) {
		$name = "";
		$text .= $_;
	}
	$name = "" if eof;
	END {
		$text =~ s/\n/ /g;
		print "word $_\n" for grep {
			/^(?:make|sudo|systemctl|systemd-\w+|man|curl|tar|useradd) \S/ ||
			/^wesher (?:[a-z]|-)/ || m{^(?:regress|build)/\S+ \S} }
		    $text =~ /`([^`]+)`/g;
	}' $pages >"$OUT/commands"

check "there are commands in blocks" [ "$(grep -c '^block' "$OUT/commands")" -ge 40 ]
check "all of them stand behind a prompt" not grep '^bare' "$OUT/commands"

twice() {
	sed -n 's/^name \([^ ]*\) .*/\1/p' "$OUT/commands" | sort | uniq -d |
	    grep .
}
check "no two blocks have one name" not twice
sed -n 's/^name \([^ ]*\) .*/\1/p' "$OUT/commands" | sort -u >"$OUT/blocks"
while read -r name; do
	grep -lE "^[[:space:]]*block $name( |\$)|^for round in .*$name( |;)" \
	    regress/e2e/* >"$OUT/scenario" 2>/dev/null
	check "block $name is run by a scenario" test -s "$OUT/scenario"
	cat "$OUT/scenario" >>"$OUT/scenarios"
done <"$OUT/blocks"
for s in $(sort -u "$OUT/scenarios"); do
	check "$s is run by a test" grep -qE "(^|[ /])${s##*/}( |;|\$)" \
	    regress/e2e/*.t
done

# A word is run when a block has it, options in their order, or when the table
# knows it; a command of a shell has to be in the table.
perl -we '
	my ($commands, $table) = @ARGV;
	my (@known, %used, @run, $bad);
	open my $t, "<", $table or die;
	while (<$t>) {
		chomp;
		push @known, [split / \| /, $_, 3];
	}
	open my $c, "<", $commands or die;
	my @all = map { chomp; s/host\d/host/g; [split / /, $_, 2] } <$c>;
	for (@all) {
		next unless $_->[0] eq "block";
		my $line = $_->[1] =~ s/^\S+ //r;
		push @run, $line, split / *(?:&&|;) */, $line;
	}
	sub is { # a row may end with a star
		my ($line, $row) = @_;
		return $row =~ s/\*$//r eq substr($line, 0, length($row) - 1)
		    if $row =~ /\*$/;
		return $line eq $row;
	}
	for my $a (@all) {
		my ($kind, $line) = @$a;
		next if $kind =~ /^(?:name|block|bare)$/;
		my @row = grep { is($line, $_->[0]) } @known;
		$used{$_->[0]} = 1 for @row;
		next if @row;
		next if $kind eq "word" && grep { $_ eq $line || index($_, "$line ") == 0 } @run;
		print "in no test: $line\n";
		$bad = 1;
	}
	for (@known) {
		next if $used{$_->[0]};
		print "on no page: $_->[0]\n";
		$bad = 1;
	}
	exit($bad ? 1 : 0)' "$OUT/commands" "$OUT/table" >"$OUT/found"
check "every command is in a test, every row is of a command" test ! -s "$OUT/found"
sed 's/^/# /' "$OUT/found"
while IFS='|' read -r command file words; do
	file=${file# } file=${file% }
	words=${words# }
	command=${command% }
	grep -v " | .* | " "$file" >"$OUT/test"
	check "$command: $file runs it" grep -qF -- "$words" "$OUT/test"
done <"$OUT/table"

# What is linked to is there, seen from the page that links to it; so is each
# file of the tree that a page names.
is_heading() { # PAGE ANCHOR
	sed -n 's/^##* //p' "$1" | tr '[:upper:] ' '[:lower:]-' |
	    tr -d '?,.:`()/' | grep -qxF -- "$2"
}
for page in $pages; do
	grep -oE '\]\([^)]*\)' "$page" | sed 's/^](//; s/)$//' | sort -u \
	    >"$OUT/links"
	while read -r link; do
		file=$(dirname "$page")/${link%%#*}
		[ -n "${link%%#*}" ] || file=$page
		case $link in
		http*) continue ;;
		*'#'*) check "$page: $link is a heading" \
		    is_heading "$file" "${link#*#}" ;;
		*) check "$page: $link is there" test -e "$file" ;;
		esac
	done <"$OUT/links"
done
# shellcheck disable=SC2086
cat $pages | tr '\n' ' ' | grep -oE '`[^`]+`' | tr -d '`' |
    grep -E '^(common|dist|man|priv|regress|wesher)/[^ ]*$' |
    grep -v NAME | sort -u >"$OUT/files"
while read -r file; do
	# shellcheck disable=SC2086
	check "$file is there" ls -d $file
done <"$OUT/files"

# The tests in the tables of man/security.md: unit/NAME is regress/unit/NAME.c.
grep -ohE '`(unit|e2e|interop|fuzz)/[a-z0-9_]+`' man/security.md | tr -d '`' |
    sort -u >"$OUT/tests"
check "security.md names its tests" [ "$(wc -l <"$OUT/tests")" -ge 20 ]
while read -r test; do
	check "$test is a test" sh -c '[ -e "$1" ] || [ -e "$1.c" ]' sh \
	    "regress/$test"
done <"$OUT/tests"

# What a compromised gossip process can ask for: every request of the boundary.
sed -n '/^### A compromised gossip process/,/^### /s/^| \([A-Z_, ]*\) |.*/\1/p' \
    man/security.md | tr -s ', ' '\n\n' | sort >"$OUT/said"
sed -n '/^	R(HELLO,/q; s/^	R(\([A-Z_]*\), .*/\1/p' common/privmsg.h |
    sort >"$OUT/requests"
check "the boundary has requests" test -s "$OUT/requests"
check "security.md lists them" diff "$OUT/requests" "$OUT/said"

# ---- what no other test runs

# Simulated: it would change the machine.
sed -n 's/^shell sudo apt-get install //p' "$OUT/commands" | tr ' ' '\n' |
    sort >"$OUT/packages"
{
	printf '%s\n' gcc make
	sed -n '/^Build-Depends:/,/^$/s/^ \([a-z0-9-]*\),*$/\1/p' \
	    dist/debian/control
} | sort >"$OUT/depends"
check "the README installs what the Debian package is built with" \
    diff "$OUT/depends" "$OUT/packages"
if command -v apt-get >/dev/null; then
	# shellcheck disable=SC2046
	check "apt-get knows these packages" \
	    apt-get -s install $(cat "$OUT/packages")
fi

demo() {
	"$MAKE" -s demo >"$OUT/demo" 2>&1 &&
	    grep -q ', 0% packet loss' "$OUT/demo" &&
	    grep -q '^The end' "$OUT/demo"
}
if [ "${CI:-}" = true ] || [ "$(id -u)" = 0 ]; then
	check "make demo" demo
	[ "$FAILED" = 0 ] || tail -n 40 "$OUT/demo" | sed 's/^/# /'
fi
# One file of tests, for which nothing has to be built.
one() { # TARGET
	"$MAKE" -s "$1" TESTS=regress/check/diagrams.t MAKE=true \
	    >"$OUT/one" 2>&1 &&
	    grep -qx '[1-9][0-9]* passed, 0 failed, 0 skipped' "$OUT/one"
}
check "make check, one file" one check
check "make check-long, one file" one check-long
done_testing
