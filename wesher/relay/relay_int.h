#ifndef WESHER_RELAY_RELAY_INT_H
#define WESHER_RELAY_RELAY_INT_H

#include "wesher/relay/relay.h"

/* Enter the sandbox of the relay process. Returns 0, or -1. */
int relay_confine(void);

#endif
