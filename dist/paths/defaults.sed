# Pages and scripts name wesher's default paths, so that they are usable in the source tree.
# make install turns these into placeholders, and then fills in all placeholders.
s,/etc/wesher($|[^-.]|\.$|\. ),@SYSCONFDIR@/wesher\1,g
s,/etc/default/wesher,@SYSCONFDIR@/default/wesher,g
s,/run/wesher,@RUNSTATEDIR@/wesher,g
s,/var/lib/wesher-priv,@PRIVSTATEDIR@,g

# The state file of Go wesher does not move.
\,/var/lib/wesher/[^/]*\.json,!s,/var/lib/wesher,@STATEDIR@,g

# The command for a backup gives tar relative paths.
s, etc/((default/)?wesher), @RELATIVE@@SYSCONFDIR@/\1,g
s, var/lib/wesher-priv, @RELATIVE@@PRIVSTATEDIR@,
s, var/lib/wesher, @RELATIVE@@STATEDIR@,
