#pragma once
/* Java's JKS format, which OpenSSL does not read. */
#include <stdint.h>
#include "fs/net/keys.h"

#define JKS_MAGIC "\xFE\xED\xFE\xED"

/* As in Java, a store is not verified without its password, and the certificate of a key counts as trusted. */
enum keys_result jks_read(struct keys *k, const uint8_t *data, size_t len);
