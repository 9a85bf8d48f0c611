#ifndef PRIV_HOSTS_REQUEST_H
#define PRIV_HOSTS_REQUEST_H

#include "common/hostsmsg.h"
#include "priv/hosts/file.h"

/* Make the first n rows of the file `table` the managed lines, and note in each row why it
 * was left out. One row that is not allowed refuses all. */
struct hosts_answer hosts_serve(
    struct hosts *h, const struct hosts_setup *setup, int table, uint32_t n);

#endif
