#pragma once
/*
 * TLS as Java's programs describe it in their properties: `truststore.location`, `keystore.location`,
 * `endpoint.identification.algorithm` and their neighbours, behind a prefix.
 * librdkafka's names (`ca.location`, `key.pem`, ...) work too. A file's content decides its format (keys.h), whatever
 * its name or `type`.
 */
#include <glib.h>
#include <openssl/ssl.h>

struct tls;

/* `settings`: char* -> char*, not needed afterwards. Without a truststore the system's authorities are trusted. 0, or
 * -errno with one line. */
int tls_new(GHashTable *settings, const char *prefix, struct tls **ret, char **ret_why);
void tls_free(struct tls *t); /* accepts NULL */
/* The CAs that such settings name, as PEM for another program, to be freed. `*ret` is NULL if they name none. 0, or
 * -errno with one line. */
int tls_read_trusted(GHashTable *settings, const char *prefix, char **ret, char **ret_why);
/* The client's side of a connection to `host`, whose certificate has to name it. NULL without memory. */
SSL *tls_begin(const struct tls *t, const char *host, int fd);
/* Why the last call on `ssl`, which returned `rc`, failed, to be freed. NULL: the other side speaks no TLS, or has just
 * ended it. */
char *tls_why(SSL *ssl, int rc);
/* The subject of the certificate that the client has sent, to be freed; NULL: it has sent none. */
char *tls_own_subject(const SSL *ssl);
/* Returns the server's certificate and the CAs that it was verified with (struct certificate), to be freed. Returns
 * NULL if the handshake did not get that far, or has refused them for another reason than their expiry. */
GArray *tls_server_chain(const SSL *ssl);
