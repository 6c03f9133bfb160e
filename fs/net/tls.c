#include "fs/net/tls.h"

#include <arpa/inet.h>
#include <errno.h>
#include <openssl/err.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <stdbool.h>
#include <string.h>
#include "fs/base/explain.h"

/* The first bytes of Java's own formats: JKS, JCEKS. */
static const char *const java_magic[] = {"\xFE\xED\xFE\xED", "\xCE\xCE\xCE\xCE"};

struct tls {
    SSL_CTX *ctx;
    bool any_host;
};

struct settings {
    GHashTable *table;
    const char *prefix;
};

/* What one of the two files holds that Java calls stores. */
struct keys {
    EVP_PKEY *key;
    STACK_OF(X509) * certs; /* one's own first */
};

static const char *get(const struct settings *s, const char *name)
{
    g_autofree char *key = g_strconcat(s->prefix, name, NULL);
    const char *value = g_hash_table_lookup(s->table, key);
    return value && *value ? value : NULL;
}

/* ---- why something failed ---- */

/* The reason that OpenSSL gives, which is the first of its queue. */
static const char *reason(void)
{
    unsigned long code = ERR_get_error();
    const char *text = code ? ERR_reason_error_string(code) : NULL;
    ERR_clear_error();
    if (ERR_SYSTEM_ERROR(code))
        return g_strerror(ERR_GET_REASON(code));
    bool wrong = text && (strcmp(text, "bad decrypt") == 0 || strcmp(text, "mac verify failure") == 0);
    return wrong ? "the password is wrong" : text ? text : "it cannot be read";
}

static int fail(char **ret_why, const char *where, const char *why)
{
    return explain(-EINVAL, ret_why, "%s: %s", where, why);
}

/* Called when the server asks for a client certificate and there is none. Marks the connection, because the alert that
 * may follow does not always name this cause. */
static int no_client_certificate(SSL *ssl, X509 **cert, EVP_PKEY **key)
{
    SSL_set_app_data(ssl, ssl);
    return 0;
}

static bool refused_without_certificate(const SSL *ssl, int what)
{
    return SSL_get_app_data(ssl) &&
           (what == SSL_R_SSLV3_ALERT_HANDSHAKE_FAILURE || what == SSL_R_SSLV3_ALERT_BAD_CERTIFICATE ||
                   what == SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED);
}

char *tls_why(SSL *ssl, int rc)
{
    int err = SSL_get_error(ssl, rc), system = errno;
    long verified = SSL_get_verify_result(ssl);
    bool other_name = verified == X509_V_ERR_HOSTNAME_MISMATCH || verified == X509_V_ERR_IP_ADDRESS_MISMATCH;
    if (verified != X509_V_OK)
        return g_strdup_printf("its certificate is not accepted: %s; %s", X509_verify_cert_error_string(verified),
                other_name ? "use the name that it has, or set ssl.endpoint.identification.algorithm to nothing"
                           : "ssl.truststore.location names those that are");
    unsigned long code = ERR_peek_error();
    int what = ERR_GET_REASON(code);
    if (err == SSL_ERROR_SYSCALL && code == 0 && system != 0)
        return g_strdup(g_strerror(system));
    if (refused_without_certificate(ssl, what))
        return g_strdup_printf(
                "TLS: %s; the server asked for a client certificate and got none: check ssl.keystore.location",
                reason());
    if (err == SSL_ERROR_SSL && what != SSL_R_UNEXPECTED_EOF_WHILE_READING && what != SSL_R_WRONG_VERSION_NUMBER)
        return g_strdup_printf("TLS: %s", reason());
    ERR_clear_error();
    return NULL;
}

/* ---- reading ---- */

static int give_password(char *buf, int size, int writes, void *password)
{
    return password ? (int)g_strlcpy(buf, password, (gsize)size) : 0;
}

static void read_pem(const char *text, size_t len, const char *password, struct keys *ret)
{
    BIO *in = BIO_new_mem_buf(text, (int)len);
    for (X509 *cert; (cert = PEM_read_bio_X509(in, NULL, give_password, (void *)password));)
        sk_X509_push(ret->certs, cert);
    BIO_free(in);
    ERR_clear_error(); /* that there is no other */
    if (!g_strstr_len(text, (gssize)len, "PRIVATE KEY-----"))
        return;
    in = BIO_new_mem_buf(text, (int)len);
    ret->key = PEM_read_bio_PrivateKey(in, NULL, give_password, (void *)password);
    BIO_free(in);
}

static bool read_pkcs12(const char *data, size_t len, const char *password, struct keys *ret)
{
    BIO *in = BIO_new_mem_buf(data, (int)len);
    PKCS12 *p12 = d2i_PKCS12_bio(in, NULL);
    X509 *cert = NULL;
    /* What older versions of keytool wrote is encrypted in a way that OpenSSL knows only when it is told to. */
    OSSL_PROVIDER *legacy = OSSL_PROVIDER_try_load(NULL, "legacy", /* retain_fallbacks= */ 1);
    bool read = p12 && PKCS12_parse(p12, password ? password : "", &ret->key, &cert, &ret->certs);
    if (cert)
        sk_X509_unshift(ret->certs, cert);
    if (legacy)
        OSSL_PROVIDER_unload(legacy);
    PKCS12_free(p12);
    BIO_free(in);
    return read;
}

/* `where`: the file, or the setting that the text comes from. */
static int read_keys(const struct settings *s, const char *store, const char *where, const char *data, size_t len,
        struct keys *ret, char **ret_why)
{
    g_autofree char *name = g_strconcat(store, ".password", NULL);
    const char *password = get(s, name), *key_password = get(s, "key.password");
    for (size_t i = 0; i < G_N_ELEMENTS(java_magic); i++)
        if (len >= 4 && memcmp(data, java_magic[i], 4) == 0)
            return explain(-EINVAL, ret_why,
                    "%s: this format is Java's own; `keytool -importkeystore -srckeystore %s "
                    "-destkeystore %s.p12 -deststoretype PKCS12` makes a file that can be used",
                    where, where, where);
    if (g_strstr_len(data, (gssize)len, "-----BEGIN "))
        read_pem(data, len, key_password ? key_password : password, ret);
    else if (!read_pkcs12(data, len, password, ret))
        return fail(ret_why, where, reason());
    return 0;
}

/* The keys of `store`, truststore or keystore: a file, or PEM in the two settings. `*ret_where` stays NULL if there are
 * none. */
static int load(const struct settings *s, const char *store, const char *const texts[2], struct keys *ret,
        char **ret_where, char **ret_why)
{
    g_autofree char *location = g_strconcat(store, ".location", NULL), *data = NULL;
    const char *file = get(s, location), *first = get(s, texts[0]), *second = get(s, texts[1]);
    g_autoptr(GError) error = NULL;
    gsize len;
    ERR_clear_error();
    ret->certs = sk_X509_new_null();
    if (file) {
        *ret_where = g_strdup(file);
        if (g_file_get_contents(file, &data, &len, &error))
            return read_keys(s, store, file, data, len, ret, ret_why);
        *ret_why = g_strdup(error->message);
        return -EINVAL;
    }
    if (!first && !second)
        return 0;
    *ret_where = g_strconcat(s->prefix, texts[0], NULL);
    data = g_strdup_printf("%s\n%s", first ? first : "", second ? second : "");
    return read_keys(s, store, *ret_where, data, strlen(data), ret, ret_why);
}

static int use_trust(SSL_CTX *ctx, const struct settings *s, struct keys *k, char **ret_why)
{
    static const char *const texts[] = {"truststore.certificates", ""};
    g_autofree char *where = NULL;
    int rc = load(s, "truststore", texts, k, &where, ret_why);
    if (rc < 0 || !where)
        return rc < 0 || SSL_CTX_set_default_verify_paths(ctx) ? rc : -EIO;
    for (int i = 0; i < sk_X509_num(k->certs); i++)
        X509_STORE_add_cert(SSL_CTX_get_cert_store(ctx), sk_X509_value(k->certs, i));
    return sk_X509_num(k->certs) > 0 ? 0 : fail(ret_why, where, "there is no certificate in it");
}

static int use_identity(SSL_CTX *ctx, const struct settings *s, struct keys *k, char **ret_why)
{
    static const char *const texts[] = {"keystore.certificate.chain", "keystore.key"};
    g_autofree char *where = NULL;
    int rc = load(s, "keystore", texts, k, &where, ret_why);
    if (rc < 0 || !where)
        return rc;
    if (!k->key)
        return fail(ret_why, where, ERR_peek_error() ? reason() : "there is no private key in it");
    X509 *own = sk_X509_shift(k->certs);
    rc = own && SSL_CTX_use_cert_and_key(ctx, own, k->key, k->certs, 1) == 1 ? 0 : fail(ret_why, where, reason());
    X509_free(own);
    return rc;
}

static int use_keys(int use(SSL_CTX *ctx, const struct settings *s, struct keys *k, char **ret_why), SSL_CTX *ctx,
        const struct settings *s, char **ret_why)
{
    struct keys k = {0};
    int rc = use(ctx, s, &k, ret_why);
    EVP_PKEY_free(k.key);
    sk_X509_pop_free(k.certs, X509_free);
    return rc;
}

/* ---- life ---- */

int tls_new(GHashTable *table, const char *prefix, struct tls **ret, char **ret_why)
{
    const struct settings settings = {table, prefix};
    g_autofree char *identification = g_strconcat(prefix, "endpoint.identification.algorithm", NULL);
    const char *algorithm = g_hash_table_lookup(table, identification);
    struct tls *t = g_new0(struct tls, 1);
    t->ctx = SSL_CTX_new(TLS_client_method());
    t->any_host = algorithm && *algorithm == '\0';
    SSL_CTX_set_min_proto_version(t->ctx, TLS1_2_VERSION);
    SSL_CTX_set_mode(t->ctx, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    SSL_CTX_set_verify(t->ctx, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_client_cert_cb(t->ctx, no_client_certificate);
    /* Java trusts each certificate of its store, not only those that have signed themselves. */
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(t->ctx), X509_V_FLAG_PARTIAL_CHAIN);
    int rc = use_keys(use_trust, t->ctx, &settings, ret_why);
    if (rc == 0)
        rc = use_keys(use_identity, t->ctx, &settings, ret_why);
    if (rc < 0)
        tls_free(t);
    else
        *ret = t;
    return rc;
}

void tls_free(struct tls *t)
{
    if (t)
        SSL_CTX_free(t->ctx);
    g_free(t);
}

static bool is_address(const char *host)
{
    struct in6_addr any;
    return inet_pton(AF_INET, host, &any) == 1 || inet_pton(AF_INET6, host, &any) == 1;
}

SSL *tls_begin(const struct tls *t, const char *host, int fd)
{
    SSL *ssl = SSL_new(t->ctx);
    if (!ssl || SSL_set_fd(ssl, fd) != 1) {
        SSL_free(ssl);
        return NULL;
    }
    if (is_address(host)) {
        if (!t->any_host)
            X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host);
    } else {
        SSL_set_tlsext_host_name(ssl, host);
        if (!t->any_host)
            SSL_set1_host(ssl, host);
    }
    SSL_set_connect_state(ssl);
    return ssl;
}
