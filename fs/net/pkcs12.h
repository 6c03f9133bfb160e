#pragma once
/* PKCS12 stores as Java reads them. PKCS12_parse() needs a MAC, has one password for all, and returns one key. */
#include <openssl/pkcs12.h>
#include "fs/net/keys.h"

/* As in Java, a store is not verified without its password. */
enum keys_result pkcs12_read(struct keys *k, PKCS12 *store);
