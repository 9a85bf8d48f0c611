# These edits follow defaults.sed if SYSCONFDIR is not /etc. wesher may still use
# /etc/wesher, so the unit and the AppArmor profile allow both directories.
s,^ReadWritePaths=/etc ,&-@SYSCONFDIR@/wesher ,
s,^RequiresMountsFor=@STATEDIR@.*,& @SYSCONFDIR@,
s|^  @SYSCONFDIR@(/wesher/\** [rwl]+,)$|&\n  /etc\1|

# wesher lists its directory, and syncs the parent after creating it.
s|^  /etc/ r,$|&\n  @SYSCONFDIR@/{,wesher/} r,|
