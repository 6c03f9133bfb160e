#pragma once
/* The client certificates of a key store, and the choice of one for a server. */
#include <openssl/ssl.h>
#include "fs/net/keys.h"

/* One for each certificate that has its key, in the order of the store. It keeps its own references. */
GPtrArray *identities_new(const struct keys *k);
/* Removes those that the context refuses to use. False if none is left; OpenSSL's error queue then has the reason. */
bool identities_keep_usable(GPtrArray *identities, SSL_CTX *ctx);
/*
 * For a server that has asked for a certificate. Prefers one from a CA that the server names, as Java does; then one
 * that is valid now and meant for clients; then the first.
 */
bool identities_offer(const GPtrArray *identities, SSL *ssl);
