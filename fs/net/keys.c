#include "fs/net/keys.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/provider.h>
#include <string.h>
#include "fs/net/jks.h"
#include "fs/net/pkcs12.h"

static void free_key(void *key)
{
    EVP_PKEY_free(key);
}

static int give_password(char *buf, int size, int writes, void *password)
{
    return password && strlen(password) < (size_t)size ? (int)g_strlcpy(buf, password, (gsize)size) : -1;
}

/* OpenSSL needs PEM's line breaks, but the continuation lines of a properties file lose them. */
static BIO *restore_lines(const char *label, const char *body)
{
    g_autoptr(GString) text = g_string_new(NULL);
    g_string_printf(text, "-----BEGIN %s-----", label);
    if (strchr(body, ':')) { /* the headers of a key in OpenSSL's traditional encryption */
        g_string_append(text, body);
    } else {
        for (size_t n = 0; *body; body++) {
            if (g_ascii_isspace(*body))
                continue;
            if (n++ % 64 == 0)
                g_string_append_c(text, '\n');
            g_string_append_c(text, *body);
        }
        g_string_append_c(text, '\n');
    }
    g_string_append_printf(text, "-----END %s-----\n", label);
    BIO *bio = BIO_new(BIO_s_mem());
    BIO_puts(bio, text->str);
    return bio;
}

static enum keys_result read_pem_block(struct keys *k, const char *label, const char *body)
{
    enum keys_result result = KEYS_OK;
    BIO *in = restore_lines(label, body);
    if (g_str_has_suffix(label, "CERTIFICATE")) {
        X509 *cert = PEM_read_bio_X509_AUX(in, NULL, give_password, NULL);
        result = cert && sk_X509_push(k->certs, cert) ? KEYS_OK : KEYS_UNREADABLE;
    } else if (g_str_has_suffix(label, "PRIVATE KEY") && k->identity) {
        if (!keys_add(k, PEM_read_bio_PrivateKey(in, NULL, give_password, (void *)k->key_password)) &&
                k->keys->len == 0)
            result =
                    strstr(label, "ENCRYPTED") || strstr(body, "ENCRYPTED") ? KEYS_WRONG_KEY_PASSWORD : KEYS_UNREADABLE;
    }
    BIO_free(in);
    return result;
}

static enum keys_result read_pem(struct keys *k, const char *data, size_t len)
{
    g_autofree char *text = g_strndup(data, len);
    enum keys_result result = KEYS_OK;
    for (char *at = text; result == KEYS_OK && (at = strstr(at, "-----BEGIN "));) {
        char *label = at + strlen("-----BEGIN "), *dashes = strstr(label, "-----");
        char *end = dashes ? strstr(dashes + 5, "-----END ") : NULL;
        if (!end)
            return KEYS_UNREADABLE;
        *dashes = *end = '\0';
        result = read_pem_block(k, label, dashes + 5);
        at = end + 1;
    }
    return result;
}

static enum keys_result read_der(struct keys *k, const char *data, size_t len)
{
    X509 *cert = d2i_X509(NULL, &(const uint8_t *){(const uint8_t *)data}, (long)len);
    if (cert && sk_X509_push(k->certs, cert))
        return KEYS_OK;
    PKCS12 *p12 = d2i_PKCS12(NULL, &(const uint8_t *){(const uint8_t *)data}, (long)len);
    enum keys_result result = p12 ? pkcs12_read(k, p12) : KEYS_UNREADABLE;
    PKCS12_free(p12);
    return result;
}

static enum keys_result read_with_openssl(struct keys *k, const char *data, size_t len)
{
    /* Older versions of keytool encrypt with algorithms that OpenSSL does not load by default. */
    OSSL_PROVIDER *legacy = OSSL_PROVIDER_try_load(NULL, "legacy", /* retain_fallbacks= */ 1);
    enum keys_result result =
            g_strstr_len(data, (gssize)len, "-----BEGIN ") ? read_pem(k, data, len) : read_der(k, data, len);
    if (legacy)
        OSSL_PROVIDER_unload(legacy);
    return result;
}

enum keys_result keys_read(struct keys *k, const char *data, size_t len)
{
    if (!k->certs) {
        k->certs = sk_X509_new_null();
        k->keys = g_ptr_array_new_with_free_func(free_key);
    }
    if (len >= 4 && memcmp(data, "\xCE\xCE\xCE\xCE", 4) == 0)
        return KEYS_JCEKS;
    bool is_jks = len >= 4 && memcmp(data, JKS_MAGIC, 4) == 0;
    enum keys_result result = is_jks ? jks_read(k, (const uint8_t *)data, len) : read_with_openssl(k, data, len);
    ERR_clear_error();
    return result;
}

void keys_clear(struct keys *k)
{
    g_clear_pointer(&k->keys, g_ptr_array_unref);
    sk_X509_pop_free(k->certs, X509_free);
    k->certs = NULL;
}
