#pragma once
/* The content of a key store or trust store: PEM, DER, PKCS12 or JKS. The format is detected from the data. */
#include <openssl/x509.h>
#include <stdbool.h>

struct keys {
    /* set by the caller */
    bool identity;            /* read a private key and its chain; false: the certificates to trust */
    const char *password;     /* of the store; may be NULL */
    const char *key_password; /* may be NULL */
    /* results */
    EVP_PKEY *key;
    STACK_OF(X509) * certs; /* the key's own first */
};

enum keys_result { KEYS_OK, KEYS_UNREADABLE, KEYS_JCEKS, KEYS_WRONG_PASSWORD, KEYS_WRONG_KEY_PASSWORD };

/* Adds to the results; the first key stays. Call keys_clear() even after a failure. */
enum keys_result keys_read(struct keys *k, const char *data, size_t len);
void keys_clear(struct keys *k);
