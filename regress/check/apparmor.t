#!/bin/sh
# regress/lib/apparmor sees each call of a trace, however strace(1) has printed it.
. "$(dirname "$0")/lib.sh"
cat >"$OUT/profiles" <<'END'
profile command /bin/command {
  /bin/helper rpx -> helper,
  /etc/hosts r,
}
profile helper {
  /etc/hosts w,
}
END
START='10    execve("/bin/command", ["command"], 0x10 /* 0 vars */) = 0
10    openat(AT_FDCWD</>, "/etc/hosts", O_RDONLY) = 3</etc/hosts>'
EXEC='10    execve("/bin/helper", ["helper"], 0x10 /* 0 vars */'
WRITE='10    openat(AT_FDCWD</>, "/etc/hosts", O_WRONLY) = 3</etc/hosts>'
READ='10    openat(AT_FDCWD</>, "/etc/shadow", O_RDONLY'
SIGNAL='11    --- SIGCHLD {si_signo=SIGCHLD} ---'

judges() { # LINE...
	printf '%s\n' "$START" "$@" >"$OUT/trace"
	perl regress/lib/apparmor "$OUT/profiles" "$OUT/trace" 2>&1
}
reports() { # TEXT LINE...
	text=$1
	shift
	! judges "$@" >"$OUT/report" && grep -F "$text" "$OUT/report"
}
check "a helper may do what its profile allows" judges "$EXEC) = 0" "$SIGNAL" "$WRITE"
check "but nothing else" reports "helper: /etc/shadow r" "$EXEC) = 0" "$READ) = 3</etc/shadow>"
check "an exec counts if a signal has split its line" \
    judges "$SIGNAL" "$EXEC <unfinished ...>" ")      = 0" "$WRITE"
check "and so does an open" reports "helper: /etc/shadow r" \
    "$EXEC) = 0" "$SIGNAL" "$READ <unfinished ...>" ")      = 3</etc/shadow>"
check "a call counts after the empty call of a killed thread" \
    reports "helper: /etc/shadow r" "$EXEC) = 0" "12    ???( <unfinished ...>" \
    "13    ???($READ) = 3</etc/shadow>"
check "a line of an unknown form is an error" reports "cannot read" "$EXEC) = 0" "$WRITE" "$READ"
done_testing
