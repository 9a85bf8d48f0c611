#ifndef COMMON_PATHS_H
#define COMMON_PATHS_H

#define RUN_DIR	      "/run/wesher"
#define PRIV_DIR      "/var/lib/wesher-priv" /* only root reads and writes there */
#define ETC_DIR	      "/etc"
#define PROGRAM_DIRS  "/usr/sbin:/usr/bin:/sbin:/bin"
#define SYSLOG_SOCKET "/dev/log"

#endif
