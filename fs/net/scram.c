#include "fs/net/scram.h"

#include <errno.h>
#include <glib.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <string.h>
#include "fs/base/explain.h"
#include "fs/base/text.h"

/* No channel binding and no authorization id. Kafka compares the id without unescaping it, so `a=b` could not log in.
 */
#define HEADER "n,,"
#define HEADER_BASE64 "biws"
#define MIN_ITERATIONS 4096 /* A server refuses a credential with fewer. */

struct scram {
    const EVP_MD *hash;
    char *password, *nonce;
    char *first;     /* the first message, without HEADER */
    char *signature; /* what the server must send last; NULL before its first message */
};

bool scram_is_mechanism(const char *mechanism)
{
    return strcmp(mechanism, "SCRAM-SHA-256") == 0 || strcmp(mechanism, "SCRAM-SHA-512") == 0;
}

struct scram *scram_begin(const char *mechanism, const char *user, const char *password, bool delegation_token,
        const char *nonce, char **ret_message)
{
    GString *first = g_string_new("n=");
    for (const char *c = user; *c; c++)
        if (*c == '=' || *c == ',')
            g_string_append_printf(first, "=%02X", *c);
        else
            g_string_append_c(first, *c);
    g_string_append_printf(first, ",r=%s%s", nonce, delegation_token ? ",tokenauth=true" : "");
    struct scram *s = g_new(struct scram, 1);
    *s = (struct scram){.hash = g_str_has_suffix(mechanism, "256") ? EVP_sha256() : EVP_sha512(),
            .password = g_strdup(password),
            .nonce = g_strdup(nonce),
            .first = g_string_free(first, FALSE)};
    *ret_message = g_strconcat(HEADER, s->first, NULL);
    return s;
}

/* The value of the field at `*at` if it has this name, to be freed; moves to the next field. */
static char *take_field(const char **at, char name)
{
    if ((*at)[0] != name || (*at)[1] != '=')
        return NULL;
    const char *value = *at + 2;
    size_t len = strcspn(value, ",");
    *at = value + len + (value[len] == ',');
    return g_strndup(value, len);
}

static bool sign(const struct scram *s, const guchar *key, const char *text, guchar *ret)
{
    return HMAC(s->hash, key, EVP_MD_get_size(s->hash), (const guchar *)text, strlen(text), ret, NULL);
}

/* The client's proof in base64; NULL if OpenSSL fails. Sets the server's signature. */
static char *prove(struct scram *s, const char *salt_base64, int iterations, const char *transcript)
{
    guchar salted[EVP_MAX_MD_SIZE], client_key[EVP_MAX_MD_SIZE], stored_key[EVP_MAX_MD_SIZE], proof[EVP_MAX_MD_SIZE],
            server_key[EVP_MAX_MD_SIZE], signature[EVP_MAX_MD_SIZE];
    gsize size = (gsize)EVP_MD_get_size(s->hash), salt_len;
    g_autofree guchar *salt = g_base64_decode(salt_base64, &salt_len);
    if (!PKCS5_PBKDF2_HMAC(s->password, -1, salt, (int)salt_len, iterations, s->hash, (int)size, salted) ||
            !sign(s, salted, "Client Key", client_key) ||
            !EVP_Digest(client_key, size, stored_key, NULL, s->hash, NULL) || !sign(s, stored_key, transcript, proof) ||
            !sign(s, salted, "Server Key", server_key) || !sign(s, server_key, transcript, signature))
        return NULL;
    for (gsize i = 0; i < size; i++)
        proof[i] ^= client_key[i];
    s->signature = g_base64_encode(signature, size);
    return g_base64_encode(proof, size);
}

static int take_challenge(struct scram *s, const char *message, char **ret_message, char **ret_why)
{
    const char *at = message;
    g_autofree char *nonce = take_field(&at, 'r'), *salt = take_field(&at, 's'), *count = take_field(&at, 'i');
    guint64 iterations;
    if (!nonce || !salt || !count || !g_ascii_string_to_unsigned(count, 10, 1, G_MAXUINT64, &iterations, NULL))
        return explain(-EACCES, ret_why, "the server's SCRAM challenge is malformed");
    if (!g_str_has_prefix(nonce, s->nonce))
        return explain(-EACCES, ret_why, "the server's SCRAM challenge has the wrong nonce");
    if (iterations > SCRAM_MAX_ITERATIONS)
        return explain(-EACCES, ret_why, "the server asks for %s SCRAM iterations; the limit is %d", count,
                SCRAM_MAX_ITERATIONS);
    g_autofree char *last = g_strconcat("c=" HEADER_BASE64 ",r=", nonce, NULL);
    g_autofree char *transcript = g_strjoin(",", s->first, message, last, NULL);
    g_autofree char *proof = prove(s, salt, (int)iterations, transcript);
    if (!proof)
        return explain(-EACCES, ret_why, "OpenSSL cannot compute the SCRAM proof");
    *ret_message = g_strconcat(last, ",p=", proof, NULL);
    return 0;
}

int scram_next(struct scram *s, const char *message, char **ret_message, char **ret_why)
{
    g_autofree char *error = take_field(&message, 'e');
    *ret_message = NULL;
    if (error)
        return explain(-EACCES, ret_why, "the server sent the SCRAM error %s",
                text_clip(g_strcanon(error, G_CSET_A_2_Z G_CSET_a_2_z G_CSET_DIGITS " .:_-", '?')));
    if (!s->signature)
        return take_challenge(s, message, ret_message, ret_why);
    g_autofree char *signature = take_field(&message, 'v');
    if (g_strcmp0(signature, s->signature) != 0)
        return explain(-EACCES, ret_why,
                "the server's SCRAM signature is invalid: it has not proved that it knows the password");
    return 0;
}

void scram_free(struct scram *s)
{
    if (!s)
        return;
    g_free(s->password);
    g_free(s->nonce);
    g_free(s->first);
    g_free(s->signature);
    g_free(s);
}

char *scram_user(const char *first, char **ret_acts_as)
{
    const char *at = g_str_has_prefix(first, "n,") ? first + strlen("n,") : "";
    *ret_acts_as = take_field(&at, 'a');
    if (!*ret_acts_as && *at++ != ',')
        return NULL;
    g_autofree char *name = take_field(&at, 'n'), *nonce = take_field(&at, 'r');
    if (!name || !*name || !nonce || !*nonce || strstr(at, "tokenauth=true"))
        return NULL;
    for (const char *c = name; (c = strchr(c, '=')); c++)
        if (!g_str_has_prefix(c, "=2C") && !g_str_has_prefix(c, "=3D"))
            return NULL;
    GString *user = g_string_new(name);
    g_string_replace(user, "=2C", ",", 0);
    g_string_replace(user, "=3D", "=", 0);
    return g_string_free(user, FALSE);
}

char *scram_challenge(GHashTable *credential, const char *first, char **ret_transcript)
{
    guchar bytes[18];
    int iterations = (int)g_ascii_strtoll(g_hash_table_lookup(credential, "iterations"), NULL, 10);
    if (iterations < MIN_ITERATIONS || RAND_bytes(bytes, sizeof bytes) != 1)
        return NULL;
    const char *at = strstr(first, ",r=") + 1, *salt = g_hash_table_lookup(credential, "salt");
    g_autofree char *theirs = take_field(&at, 'r'), *own = g_base64_encode(bytes, sizeof bytes);
    char *challenge = g_strdup_printf("r=%s%s,s=%s,i=%d", theirs, own, salt, iterations);
    *ret_transcript = g_strjoin(",", first, challenge, NULL);
    return challenge;
}

char *scram_verify(GHashTable *credential, const char *mechanism, const char *transcript, const char *last)
{
    const struct scram s = {.hash = g_str_has_suffix(mechanism, "256") ? EVP_sha256() : EVP_sha512()};
    const char *at = last, *end = g_strrstr(last, ",p="), *challenge = g_strrstr(transcript, ",r=") + 1;
    g_autofree char *binding = take_field(&at, 'c'), *nonce = take_field(&at, 'r'), *sent = take_field(&challenge, 'r');
    /* Older versions of librdkafka repeat their own nonce in front. Kafka accepts that too. */
    if (!end || !binding || !nonce || !g_str_has_suffix(nonce, sent))
        return NULL;
    g_autofree char *all = g_strdup_printf("%s,%.*s", strstr(transcript, ",n=") + 1, (int)(end - last), last);
    gsize size = (gsize)EVP_MD_get_size(s.hash), proof_len, stored_len, server_len;
    g_autofree guchar *proof = g_base64_decode(end + strlen(",p="), &proof_len),
                      *stored_key = g_base64_decode(g_hash_table_lookup(credential, "stored_key"), &stored_len),
                      *server_key = g_base64_decode(g_hash_table_lookup(credential, "server_key"), &server_len);
    guchar client_key[EVP_MAX_MD_SIZE], digest[EVP_MAX_MD_SIZE];
    if (proof_len != size || stored_len != size || server_len != size || !sign(&s, stored_key, all, client_key))
        return NULL;
    for (gsize i = 0; i < size; i++)
        client_key[i] ^= proof[i];
    if (!EVP_Digest(client_key, size, digest, NULL, s.hash, NULL) || CRYPTO_memcmp(digest, stored_key, size) != 0 ||
            !sign(&s, server_key, all, digest))
        return NULL;
    g_autofree char *signature = g_base64_encode(digest, size);
    return g_strconcat("v=", signature, NULL);
}
