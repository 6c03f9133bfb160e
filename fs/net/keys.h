#pragma once
/* The content of a key store or trust store: PEM, DER, PKCS12 or JKS. The format is detected from the data. */
#include <glib.h>
#include <openssl/x509.h>
#include <stdbool.h>

struct keys {
    /* set by the caller */
    bool identity;            /* read the private keys and their chains; false: the certificates to trust */
    const char *password;     /* of the store; may be NULL */
    const char *key_password; /* may be NULL */
    /* results */
    GPtrArray *keys; /* EVP_PKEY: those that the passwords open */
    STACK_OF(X509) * certs;
};

enum keys_result { KEYS_OK, KEYS_UNREADABLE, KEYS_JCEKS, KEYS_WRONG_PASSWORD, KEYS_WRONG_KEY_PASSWORD };

/* Adds to the results. Call keys_clear() even after a failure. */
enum keys_result keys_read(struct keys *k, const char *data, size_t len);
void keys_clear(struct keys *k);
/* For the readers of the formats. Takes `key` over; false if it is NULL. */
static inline bool keys_add(struct keys *k, EVP_PKEY *key)
{
    if (key)
        g_ptr_array_add(k->keys, key);
    return key;
}
