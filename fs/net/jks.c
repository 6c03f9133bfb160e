/*
 * Numbers are big-endian. A string has a 2-byte length, a blob a 4-byte length. Passwords are hashed as UTF-16BE.
 *
 *     store        magic, version (1 or 2), count, entries, SHA1(password, "Mighty Aphrodite", all before)
 *     entry        tag, alias string, 8-byte time, then for tag 1: key blob, count, certificates; tag 2: certificate
 *     certificate  type string (version 2 only), DER blob
 *     key          an EncryptedPrivateKeyInfo that holds: salt, PKCS8 XOR key stream, SHA1(password, PKCS8)
 */
#include "fs/net/jks.h"

#include <glib.h>
#include <string.h>

#define DIGEST_SIZE 20
enum { TAG_KEY = 1, TAG_CERTIFICATE = 2 };

struct span {
    const uint8_t *data;
    size_t len;
};

struct reader {
    struct span rest;
    uint32_t version;
    bool damaged; /* all further reads are empty */
    bool has_key;
};

static struct span take(struct reader *r, size_t len)
{
    r->damaged |= len > r->rest.len;
    struct span taken = {r->rest.data, r->damaged ? 0 : len};
    r->rest.data += taken.len;
    r->rest.len -= taken.len;
    return taken;
}

static uint32_t take_number(struct reader *r, size_t size)
{
    struct span s = take(r, size);
    uint32_t n = 0;
    for (size_t i = 0; i < s.len; i++)
        n = n << 8 | s.data[i];
    return n;
}

static void hash(const char *password, const char *phrase, struct span s, uint8_t ret[DIGEST_SIZE])
{
    g_autoptr(GChecksum) sum = g_checksum_new(G_CHECKSUM_SHA1);
    g_autofree gunichar2 *wide = g_utf8_to_utf16(password, -1, NULL, NULL, NULL);
    gsize size = DIGEST_SIZE;
    /* What is not UTF-8 is ISO 8859-1, the encoding of Java's properties files. */
    for (size_t i = 0, c; (c = wide ? wide[i] : (uint8_t)password[i]); i++)
        g_checksum_update(sum, (const uint8_t[]){(uint8_t)(c >> 8), (uint8_t)c}, 2);
    g_checksum_update(sum, (const uint8_t *)phrase, -1);
    g_checksum_update(sum, s.data, (gssize)s.len);
    g_checksum_get_digest(sum, ret, &size);
}

/* NULL if the password is wrong. */
static EVP_PKEY *decrypt(struct reader *r, const uint8_t *salt, size_t len, const char *password)
{
    const uint8_t *encrypted = salt + DIGEST_SIZE;
    g_autofree uint8_t *plain = g_malloc(len);
    uint8_t digest[DIGEST_SIZE];
    memcpy(digest, salt, DIGEST_SIZE);
    for (size_t i = 0; i < len; i++) {
        if (i % DIGEST_SIZE == 0)
            hash(password, "", (struct span){digest, DIGEST_SIZE}, digest);
        plain[i] = encrypted[i] ^ digest[i % DIGEST_SIZE];
    }
    hash(password, "", (struct span){plain, len}, digest);
    if (memcmp(digest, encrypted + len, DIGEST_SIZE) != 0)
        return NULL;
    EVP_PKEY *key = d2i_AutoPrivateKey(NULL, &(const uint8_t *){plain}, (long)len);
    OPENSSL_cleanse(plain, len);
    r->damaged |= !key;
    return key;
}

static EVP_PKEY *open_key(struct reader *r, struct span blob, const char *password)
{
    X509_SIG *info = d2i_X509_SIG(NULL, &blob.data, (long)blob.len);
    const ASN1_OCTET_STRING *content = NULL;
    EVP_PKEY *key = NULL;
    if (info)
        X509_SIG_get0(info, NULL, &content);
    int len = content ? ASN1_STRING_length(content) - 2 * DIGEST_SIZE : 0;
    if (len > 0)
        key = decrypt(r, ASN1_STRING_get0_data(content), (size_t)len, password ? password : "");
    else
        r->damaged = true;
    X509_SIG_free(info);
    return key;
}

static void take_certificate(struct reader *r, struct keys *k, bool keep)
{
    if (r->version == 2)
        take(r, take_number(r, 2));
    struct span der = take(r, take_number(r, 4));
    if (!keep)
        return;
    X509 *cert = d2i_X509(NULL, &der.data, (long)der.len);
    r->damaged |= !cert || !sk_X509_push(k->certs, cert);
}

static void take_key(struct reader *r, struct keys *k)
{
    struct span blob = take(r, take_number(r, 4));
    bool opened = k->identity && keys_add(k, open_key(r, blob, k->key_password));
    r->has_key = true;
    for (uint32_t i = 0, n = take_number(r, 4); i < n && !r->damaged; i++)
        take_certificate(r, k, k->identity ? opened : i == 0);
}

static void take_entry(struct reader *r, struct keys *k)
{
    uint32_t tag = take_number(r, 4);
    take(r, take_number(r, 2) + 8); /* alias, time */
    if (tag == TAG_KEY)
        take_key(r, k);
    else if (tag == TAG_CERTIFICATE)
        take_certificate(r, k, !k->identity);
    else
        r->damaged = true;
}

enum keys_result jks_read(struct keys *k, const uint8_t *data, size_t len)
{
    struct reader r = {.rest = {data, len}};
    take(&r, strlen(JKS_MAGIC));
    r.version = take_number(&r, 4);
    r.damaged |= r.version != 1 && r.version != 2;
    for (uint32_t n = take_number(&r, 4); n > 0 && !r.damaged; n--)
        take_entry(&r, k);
    struct span content = {data, len - r.rest.len}, stored = take(&r, DIGEST_SIZE);
    if (r.damaged)
        return KEYS_UNREADABLE;
    if (k->password) {
        uint8_t digest[DIGEST_SIZE];
        hash(k->password, "Mighty Aphrodite", content, digest);
        if (memcmp(digest, stored.data, DIGEST_SIZE) != 0)
            return KEYS_WRONG_PASSWORD;
    }
    return k->identity && r.has_key && k->keys->len == 0 ? KEYS_WRONG_KEY_PASSWORD : KEYS_OK;
}
