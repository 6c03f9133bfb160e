#include "controller/config/credential.h"

#include <glib.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <string.h>

enum { SCRAM_SHA_256 = 1, SCRAM_SHA_512 = 2, MAX_DIGEST = 64 };

int8_t credential_mechanism(const char *key)
{
    return (int8_t)(strcmp(key, "SCRAM-SHA-256") == 0   ? SCRAM_SHA_256
                    : strcmp(key, "SCRAM-SHA-512") == 0 ? SCRAM_SHA_512
                                                        : 0);
}

struct credential *credential_derive(int8_t mechanism, const char *password, int32_t iterations)
{
    const EVP_MD *hash = mechanism == SCRAM_SHA_256 ? EVP_sha256() : EVP_sha512();
    struct credential c = {.mechanism = mechanism, .iterations = iterations, .salted_len = EVP_MD_get_size(hash)};
    if (RAND_bytes(c.salt, sizeof c.salt) != 1 ||
            !PKCS5_PBKDF2_HMAC(password, -1, c.salt, sizeof c.salt, iterations, hash, c.salted_len, c.salted))
        return NULL;
    g_autofree char *fingerprint =
            g_compute_hmac_for_string(G_CHECKSUM_SHA256, (const guchar *)&iterations, sizeof iterations, password, -1);
    g_strlcpy(c.fingerprint, fingerprint, sizeof c.fingerprint);
    return g_memdup2(&c, sizeof c);
}

static void sign(GChecksumType hash, const void *key, size_t key_len, const char *text, uint8_t ret[MAX_DIGEST])
{
    g_autoptr(GHmac) h = g_hmac_new(hash, key, key_len);
    g_hmac_update(h, (const guchar *)text, -1);
    g_hmac_get_digest(h, ret, &(gsize){MAX_DIGEST});
}

char *credential_stored(
        int8_t mechanism, const void *salt, size_t salt_len, const void *salted, size_t salted_len, int32_t iterations)
{
    GChecksumType hash = mechanism == SCRAM_SHA_256 ? G_CHECKSUM_SHA256 : G_CHECKSUM_SHA512;
    gsize size = (gsize)g_checksum_type_get_length(hash);
    uint8_t client_key[MAX_DIGEST], stored_key[MAX_DIGEST], server_key[MAX_DIGEST];
    sign(hash, salted, salted_len, "Client Key", client_key);
    sign(hash, salted, salted_len, "Server Key", server_key);
    g_autoptr(GChecksum) sum = g_checksum_new(hash);
    g_checksum_update(sum, client_key, (gssize)size);
    g_checksum_get_digest(sum, stored_key, &size);
    g_autofree char *salt_text = g_base64_encode(salt, salt_len), *stored = g_base64_encode(stored_key, size),
                    *server = g_base64_encode(server_key, size);
    return g_strdup_printf("salt=%s,stored_key=%s,server_key=%s,iterations=%d", salt_text, stored, server, iterations);
}
