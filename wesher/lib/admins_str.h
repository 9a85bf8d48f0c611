#ifndef WESHER_LIB_ADMINS_STR_H
#define WESHER_LIB_ADMINS_STR_H

#include "common/admission.h"

/* What admins_parse() reads. Returns text. */
const char *admins_str(const struct admins *a, char text[ADMINS_TEXT]);

#endif
