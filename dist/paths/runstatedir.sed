# These edits follow defaults.sed if RUNSTATEDIR is not /run. systemd and AppArmor have
# their own names for /run. AppArmor's stays too, because /var/run is a link to it.
s,%t/wesher,@RUNSTATEDIR@/wesher,g
s,^  @\{run\}(/wesher/.*),&\n  @RUNSTATEDIR@\1,
s,^RequiresMountsFor=@STATEDIR@.*,& @RUNSTATEDIR@,

# RuntimeDirectory= works only below /run. wesher recognizes its unit by the variable.
/^RuntimeDirectoryPreserve=/d
s,^RuntimeDirectory=wesher$,ExecStartPre=+install -d -m 0755 @RUNSTATEDIR@/wesher\
ReadWritePaths=-@RUNSTATEDIR@/wesher\
Environment=RUNTIME_DIRECTORY=@RUNSTATEDIR@/wesher,

# The guard runs before systemd-tmpfiles, and RUNSTATEDIR may not have survived the reboot.
s,^ExecStart=@SBINDIR@/wesher guard$,ExecStartPre=install -d -m 0755 @RUNSTATEDIR@/wesher\n&,
