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

struct scram {
    const EVP_MD *hash;
    char *password, *nonce;
    char *first;     /* The client's first message, without its header. A server appends its challenge. */
    char *signature; /* what the server must send last; NULL before its first message */
};

bool scram_is_mechanism(const char *mechanism)
{
    return strcmp(mechanism, "SCRAM-SHA-256") == 0 || strcmp(mechanism, "SCRAM-SHA-512") == 0;
}

static const EVP_MD *hash_of(const char *mechanism)
{
    return g_str_has_suffix(mechanism, "256") ? EVP_sha256() : EVP_sha512();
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
    *s = (struct scram){.hash = hash_of(mechanism),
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

/* ---- the server ---- */

/* Returns NULL if the name is empty, or has an `=` that begins neither =2C nor =3D. */
static char *unescape_name(const char *name)
{
    g_autoptr(GString) out = g_string_new(NULL);
    for (const char *c = name; *c; c += *c == '=' ? 3 : 1) {
        if (*c == '=' && !g_str_has_prefix(c, "=2C") && !g_str_has_prefix(c, "=3D"))
            return NULL;
        g_string_append_c(out, *c == '=' && c[1] == '2' ? ',' : *c);
    }
    return *name ? g_strdup(out->str) : NULL;
}

struct scram *scram_accept(const char *mechanism, const char *message, char **ret_user, char **ret_acts_as)
{
    if (!g_str_has_prefix(message, "n,"))
        return NULL;
    const char *at = message + strlen("n,");
    g_autofree char *acts_as = take_field(&at, 'a');
    if (!acts_as && *at++ != ',')
        return NULL;
    const char *first = at;
    g_autofree char *name = take_field(&at, 'n'), *nonce = take_field(&at, 'r');
    g_autofree char *user = name ? unescape_name(name) : NULL;
    if (!user || !nonce || !*nonce || strstr(at, "tokenauth=true"))
        return NULL;
    *ret_user = g_steal_pointer(&user);
    *ret_acts_as = g_steal_pointer(&acts_as);
    struct scram s = {.hash = hash_of(mechanism), .nonce = g_steal_pointer(&nonce), .first = g_strdup(first)};
    return g_memdup2(&s, sizeof s);
}

char *scram_challenge(struct scram *s, const char *salt, int iterations)
{
    guchar bytes[18];
    if (RAND_bytes(bytes, sizeof bytes) != 1)
        return NULL;
    g_autofree char *own = g_base64_encode(bytes, sizeof bytes), *nonce = s->nonce, *first = s->first;
    s->nonce = g_strconcat(nonce, own, NULL);
    char *challenge = g_strdup_printf("r=%s,s=%s,i=%d", s->nonce, salt, iterations);
    s->first = g_strjoin(",", first, challenge, NULL);
    return challenge;
}

/* Returns NULL unless the text holds exactly one digest. */
static guchar *decode_digest(const struct scram *s, const char *base64)
{
    gsize len;
    g_autofree guchar *bytes = g_base64_decode(base64, &len);
    return len == (gsize)EVP_MD_get_size(s->hash) ? g_steal_pointer(&bytes) : NULL;
}

char *scram_verify(const struct scram *s, const char *message, const char *stored_key, const char *server_key)
{
    const char *at = message, *end = g_strrstr(message, ",p=");
    g_autofree char *binding = take_field(&at, 'c'), *nonce = take_field(&at, 'r');
    /* Before version 2.6.1, librdkafka repeats its own nonce in front. Kafka accepts that too. */
    if (!end || !binding || !nonce || !g_str_has_suffix(nonce, s->nonce))
        return NULL;
    g_autofree char *transcript = g_strdup_printf("%s,%.*s", s->first, (int)(end - message), message);
    g_autofree guchar *proof = decode_digest(s, end + strlen(",p=")), *stored = decode_digest(s, stored_key),
                      *server = decode_digest(s, server_key);
    guchar client_key[EVP_MAX_MD_SIZE], digest[EVP_MAX_MD_SIZE];
    gsize size = (gsize)EVP_MD_get_size(s->hash);
    if (!proof || !stored || !server || !sign(s, stored, transcript, client_key))
        return NULL;
    for (gsize i = 0; i < size; i++)
        client_key[i] ^= proof[i];
    if (!EVP_Digest(client_key, size, digest, NULL, s->hash, NULL) || CRYPTO_memcmp(digest, stored, size) != 0 ||
            !sign(s, server, transcript, digest))
        return NULL;
    g_autofree char *signature = g_base64_encode(digest, size);
    return g_strconcat("v=", signature, NULL);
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
