#ifndef WESHER_PROTO_NODE_META_INT_H
#define WESHER_PROTO_NODE_META_INT_H

#include "wesher/proto/admission_bytes.h"
#include "wesher/proto/node_meta.h"

#define KEY_TEXT 44 /* base64 of 32 bytes */

#define X_VERSION     1
#define OUTER_HEAD    6 /* from and port, before the address */
#define SIGNATURE_LEN (SIGNING_KEY_LEN + 4 + ADMIN_SIG_LEN)
#define X_RECORD_LEN \
	(1 + 8 + 4 + ADMIN_SIG_LEN) /* kind, number, time, signature */
enum x_type {
	X_ATTEMPT = 1,
	X_WGPORT,
	X_STATIC,
	X_CAPS,
	X_OTHER,
	X_LINK,
	X_OUTER,
	X_LAN,
	X_KEYS,
	X_ADMISSION,
	X_EXPELLED,
	X_SIGNATURE,
	X_RECORD,
	X_OFFER,
	X_RULES,
	X_PSK
};

#endif
