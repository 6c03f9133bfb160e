#include "fs/net/tls.h"

#include <arpa/inet.h>
#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdbool.h>
#include <string.h>
#include "fs/base/explain.h"
#include "fs/base/input.h"
#include "fs/net/certificate.h"
#include "fs/net/host_name.h"
#include "fs/net/identities.h"
#include "fs/net/settings.h"

struct tls {
    SSL_CTX *ctx;
    char *prefix; /* of the settings that messages name */
    bool any_host;
    GPtrArray *identities; /* NULL: no client certificate */
};

struct settings {
    GHashTable *table;
    const char *prefix;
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
    return text ? text : "unknown error";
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

#define WEAK_KEY "this system's OpenSSL refuses short keys, such as RSA-1024; the certificate needs a longer one"
#define WEAK_SIGNATURE "this system's OpenSSL refuses SHA-1 and MD5; the certificate needs a signature with SHA-256"

static char *refuse_certificate(long error, const char *prefix)
{
    g_autofree char *line =
            g_strdup_printf("the server's certificate is not accepted: %s", X509_verify_cert_error_string(error));
    switch (error) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
        return g_strdup_printf("%s; use a host name that is in the certificate, or set "
                               "%sendpoint.identification.algorithm to an empty value",
                line, prefix);
    case X509_V_ERR_EE_KEY_TOO_SMALL:
    case X509_V_ERR_CA_KEY_TOO_SMALL:
        return g_strdup_printf("%s: " WEAK_KEY, line);
    case X509_V_ERR_CA_MD_TOO_WEAK:
        return g_strdup_printf("%s: " WEAK_SIGNATURE, line);
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
    case X509_V_ERR_CERT_REVOKED:
        return g_steal_pointer(&line);
    default:
        return g_strdup_printf("%s; set %struststore.location to a file with its CA", line, prefix);
    }
}

char *tls_why(SSL *ssl, int rc)
{
    int err = SSL_get_error(ssl, rc), system = errno;
    const struct tls *t = SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl));
    long verified = SSL_get_verify_result(ssl);
    if (verified != X509_V_OK && SSL_get_verify_mode(ssl) != SSL_VERIFY_NONE)
        return refuse_certificate(verified, t->prefix);
    unsigned long code = ERR_peek_error();
    int what = ERR_GET_REASON(code);
    if (err == SSL_ERROR_SYSCALL && code == 0 && system != 0 && system != ECONNRESET && system != EPIPE)
        return g_strdup(g_strerror(system));
    if (refused_without_certificate(ssl, what))
        return g_strdup_printf(
                "TLS: %s; the server asked for a client certificate and got none: check %skeystore.location", reason(),
                t->prefix);
    if (what == SSL_R_SSLV3_ALERT_BAD_CERTIFICATE || what == SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN ||
            what == SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED || what == SSL_R_TLSV1_ALERT_UNKNOWN_CA)
        return g_strdup_printf("TLS: %s; the server does not accept the client certificate", reason());
    if (err == SSL_ERROR_SSL && what != SSL_R_UNEXPECTED_EOF_WHILE_READING && what != SSL_R_WRONG_VERSION_NUMBER)
        return g_strdup_printf("TLS: %s", reason());
    ERR_clear_error();
    return NULL;
}

/* ---- reading ---- */

static int refuse_password(const struct settings *s, const char *name, const char *where, char **ret_why)
{
    return explain(-EINVAL, ret_why, "%s: %s%s is %s", where, s->prefix, name, get(s, name) ? "wrong" : "missing");
}

/* `where`: the file, or the setting that the data comes from. */
static int read_keys(
        const struct settings *s, const char *where, const char *data, size_t len, struct keys *k, char **ret_why)
{
    const char *password = k->identity ? "keystore.password" : "truststore.password";
    g_autofree char *quoted = g_shell_quote(where);
    k->password = get(s, password);
    k->key_password = get(s, "key.password") ? get(s, "key.password") : k->password;
    switch (keys_read(k, data, len)) {
    case KEYS_OK:
        return 0;
    case KEYS_WRONG_PASSWORD:
        return refuse_password(s, password, where, ret_why);
    case KEYS_WRONG_KEY_PASSWORD:
        return refuse_password(s, "key.password", where, ret_why);
    case KEYS_JCEKS:
        return explain(-EINVAL, ret_why,
                "%s: JCEKS is not supported; convert it with `keytool -importkeystore -srckeystore %s "
                "-destkeystore %s.p12 -deststoretype PKCS12`",
                where, quoted, quoted);
    default:
        return fail(ret_why, where, "damaged, or not in PEM, PKCS12 or JKS format");
    }
}

static int read_file(const struct settings *s, const char *name, char **ret, size_t *ret_len, char **ret_why)
{
    g_autofree char *why = NULL;
    if (input_read(get(s, name), INPUT_MAX_SETTINGS, ret, ret_len, &why) < 0)
        return explain(-EINVAL, ret_why, "%s%s: %s", s->prefix, name, why);
    return 0;
}

/* Reads the first of these settings that is set: a file if it is a location, else PEM text. Replaces `*where` with its
 * name. */
static int load(const struct settings *s, const char *const *names, struct keys *k, char **where, char **ret_why)
{
    const char *value = NULL;
    while (*names && !(value = get(s, *names)))
        names++;
    if (!value)
        return 0;
    bool is_file = g_str_has_suffix(*names, ".location");
    g_free(*where);
    *where = is_file ? g_strdup(value) : g_strconcat(s->prefix, *names, NULL);
    if (!is_file)
        return read_keys(s, *where, value, strlen(value), k, ret_why);
    g_autofree char *data = NULL;
    size_t len = 0;
    int rc = read_file(s, *names, &data, &len, ret_why);
    return rc < 0 ? rc : read_keys(s, value, data, len, k, ret_why);
}

/* Leaves `k->certs` NULL if the settings name no store. `*ret_directory` is then set if they name a directory. */
static int load_trust(const struct settings *s, struct keys *k, const char **ret_directory, char **ret_why)
{
    const char *ca = get(s, "ca.location");
    bool is_directory = ca && g_file_test(ca, G_FILE_TEST_IS_DIR), is_system = g_strcmp0(ca, "probe") == 0;
    const char *const names[] = {"truststore.location", "truststore.certificates", "ca.pem",
            is_directory || is_system ? NULL : "ca.location", NULL};
    g_autofree char *where = NULL;
    int rc = load(s, names, k, &where, ret_why);
    *ret_directory = is_directory && !where ? ca : NULL;
    return rc == 0 && where && sk_X509_num(k->certs) <= 0 ? fail(ret_why, where, "there is no certificate in it") : rc;
}

static int use_trust(SSL_CTX *ctx, const struct settings *s, struct keys *k, char **ret_why)
{
    const char *ca = NULL;
    int rc = load_trust(s, k, &ca, ret_why);
    if (rc < 0)
        return rc;
    if (!k->certs) {
        /* absolute, because it is read after the daemon has changed directory */
        g_autofree char *directory = ca ? g_canonicalize_filename(ca, NULL) : NULL;
        bool ok = directory ? SSL_CTX_load_verify_dir(ctx, directory) : SSL_CTX_set_default_verify_paths(ctx);
        return ok ? 0 : fail(ret_why, "CA certificates", reason());
    }
    for (int i = 0; i < sk_X509_num(k->certs); i++)
        X509_STORE_add_cert(SSL_CTX_get_cert_store(ctx), sk_X509_value(k->certs, i));
    return 0;
}

/* OpenSSL looks only at the files that are named after a hash, such as 5ad8a5d6.0. */
static int load_directory(const char *directory, struct keys *k, char **ret_why)
{
    g_autoptr(GDir) dir = g_dir_open(directory, 0, NULL);
    for (const char *name; dir && (name = g_dir_read_name(dir));) {
        g_autofree char *path = g_build_filename(directory, name, NULL), *data = NULL;
        size_t len = 0;
        if (g_pattern_match_simple("????????.?", name) && input_read(path, INPUT_MAX_SETTINGS, &data, &len, NULL) == 0)
            keys_read(k, data, len);
    }
    return sk_X509_num(k->certs) > 0 ? 0
                                     : fail(ret_why, directory, "there is no certificate in it; run `openssl rehash`");
}

int tls_read_trusted(GHashTable *settings, const char *prefix, char **ret, char **ret_why)
{
    struct keys k = {0};
    const char *directory = NULL;
    int rc = load_trust(&(struct settings){settings, prefix}, &k, &directory, ret_why);
    if (directory)
        rc = load_directory(directory, &k, ret_why);
    BIO *out = BIO_new(BIO_s_mem());
    for (int i = 0; rc == 0 && i < sk_X509_num(k.certs); i++)
        PEM_write_bio_X509(out, sk_X509_value(k.certs, i));
    char *text = NULL;
    long len = BIO_get_mem_data(out, &text);
    *ret = len > 0 ? g_strndup(text, (gsize)len) : NULL;
    BIO_free(out);
    keys_clear(&k);
    return rc;
}

static int offer_certificate(SSL *ssl, void *identities)
{
    return identities_offer(identities, ssl);
}

static int refuse_identity(const char *where, char **ret_why)
{
    int what = ERR_GET_REASON(ERR_peek_error());
    if (what == SSL_R_EE_KEY_TOO_SMALL || what == SSL_R_CA_KEY_TOO_SMALL || what == SSL_R_CA_MD_TOO_WEAK)
        return explain(-EINVAL, ret_why, "%s: %s: %s", where, reason(),
                what == SSL_R_CA_MD_TOO_WEAK ? WEAK_SIGNATURE : WEAK_KEY);
    return fail(ret_why, where, reason());
}

static int use_identity(struct tls *t, const struct settings *s, struct keys *k, char **ret_why)
{
    static const char *const chains[] = {
            "keystore.location", "keystore.certificate.chain", "certificate.pem", "certificate.location", NULL};
    static const char *const keys[] = {"keystore.key", "key.pem", "key.location", NULL};
    g_autofree char *where = NULL;
    int rc = load(s, chains, k, &where, ret_why);
    if (rc == 0 && (!where || k->keys->len == 0))
        rc = load(s, keys, k, &where, ret_why);
    if (rc < 0 || !where)
        return rc;
    if (k->keys->len == 0)
        return fail(ret_why, where, "there is no private key in it");
    if (sk_X509_num(k->certs) == 0)
        return fail(ret_why, where, "there is no certificate for this key");
    t->identities = identities_new(k);
    if (t->identities->len == 0)
        return fail(ret_why, where, "private key mismatch");
    if (!identities_keep_usable(t->identities, t->ctx))
        return refuse_identity(where, ret_why);
    SSL_CTX_set_cert_cb(t->ctx, offer_certificate, t->identities);
    return 0;
}

static int use_revocations(SSL_CTX *ctx, const struct settings *s, char **ret_why)
{
    g_autofree char *data = NULL;
    size_t len = 0;
    int rc = read_file(s, "crl.location", &data, &len, ret_why), lists = 0;
    if (rc < 0)
        return rc;
    BIO *in = BIO_new_mem_buf(data, (int)len);
    for (X509_CRL *list; (list = PEM_read_bio_X509_CRL(in, NULL, NULL, (char *)"")); lists++) {
        X509_STORE_add_crl(SSL_CTX_get_cert_store(ctx), list);
        X509_CRL_free(list);
    }
    BIO_free(in);
    if (lists == 0 || ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
        return fail(ret_why, get(s, "crl.location"), reason());
    ERR_clear_error();
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(ctx), X509_V_FLAG_CRL_CHECK);
    return 0;
}

/* ---- the checks ---- */

static bool accepts_any_host(const struct settings *s)
{
    static const char *const off[] = {"", "none", NULL}, *const on[] = {"https", "ldap", "ldaps", NULL};
    g_autofree char *key = g_strconcat(s->prefix, "endpoint.identification.algorithm", NULL);
    const char *value = g_hash_table_lookup(s->table, key);
    g_autofree char *algorithm = g_ascii_strdown(value ? value : "https", -1);
    if (!g_strv_contains(off, algorithm) && !g_strv_contains(on, algorithm))
        settings_warn(NULL, key, value, "expected https, none or an empty value; host names are checked");
    return g_strv_contains(off, algorithm);
}

/* Java accepts more wildcards than OpenSSL. */
static int verify(int ok, X509_STORE_CTX *check)
{
    if (ok || X509_STORE_CTX_get_error(check) != X509_V_ERR_HOSTNAME_MISMATCH ||
            !host_name_is_in(
                    X509_VERIFY_PARAM_get0_host(X509_STORE_CTX_get0_param(check), 0), X509_STORE_CTX_get0_cert(check)))
        return ok;
    X509_STORE_CTX_set_error(check, X509_V_OK);
    return 1;
}

/* Java itself disables the versions before 1.2, so listing them does not enable them. */
static int lowest_version(const struct settings *s)
{
    g_autofree char *key = g_strconcat(s->prefix, "enabled.protocols", NULL);
    const char *list = get(s, "enabled.protocols");
    if (!list || strstr(list, "TLSv1.2"))
        return TLS1_2_VERSION;
    if (strstr(list, "TLSv1.3"))
        return TLS1_3_VERSION;
    settings_warn(NULL, key, list, "expected TLSv1.2 or TLSv1.3; kafkafs uses TLS 1.2 or later");
    return TLS1_2_VERSION;
}

/* These would make a connection stricter than it is. */
static void warn_of_ignored(const struct settings *s)
{
    static const char *const names[] = {"cipher.suites", "crl.enable", "ocsp.enable"};
    for (size_t i = 0; i < G_N_ELEMENTS(names); i++) {
        g_autofree char *key = g_strconcat(s->prefix, names[i], NULL);
        const char *value = get(s, names[i]);
        if (value && g_ascii_strcasecmp(value, "false") != 0)
            settings_warn(NULL, key, value, "not supported; kafkafs uses OpenSSL's defaults");
    }
}

/* ---- life ---- */

int tls_new(GHashTable *table, const char *prefix, struct tls **ret, char **ret_why)
{
    static const char verification[] = "enable.ssl.certificate.verification";
    const struct settings settings = {table, prefix};
    bool verifies = settings_boolean(verification, g_hash_table_lookup(table, verification), true);
    warn_of_ignored(&settings);
    struct tls *t = g_new0(struct tls, 1);
    t->ctx = SSL_CTX_new(TLS_client_method());
    t->prefix = g_strdup(prefix);
    SSL_CTX_set_app_data(t->ctx, t);
    t->any_host = accepts_any_host(&settings);
    SSL_CTX_set_min_proto_version(t->ctx, lowest_version(&settings));
    SSL_CTX_set_mode(t->ctx, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    SSL_CTX_set_verify(t->ctx, verifies ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, verify);
    SSL_CTX_set_client_cert_cb(t->ctx, no_client_certificate);
    /* Java trusts each certificate of its store, not only those that have signed themselves. */
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(t->ctx), X509_V_FLAG_PARTIAL_CHAIN);
    struct keys trusted = {0}, own = {.identity = true};
    int rc = use_trust(t->ctx, &settings, &trusted, ret_why);
    if (rc == 0)
        rc = use_identity(t, &settings, &own, ret_why);
    if (rc == 0 && get(&settings, "crl.location"))
        rc = use_revocations(t->ctx, &settings, ret_why);
    keys_clear(&trusted);
    keys_clear(&own);
    if (rc < 0)
        tls_free(t);
    else
        *ret = t;
    return rc;
}

void tls_free(struct tls *t)
{
    if (!t)
        return;
    SSL_CTX_free(t->ctx);
    g_clear_pointer(&t->identities, g_ptr_array_unref);
    g_free(t->prefix);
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
    g_autofree char *name = g_strndup(host, strlen(host) - g_str_has_suffix(host, "."));
    if (!is_address(name) && host_name_is_standard(name))
        SSL_set_tlsext_host_name(ssl, name);
    X509_VERIFY_PARAM *check = SSL_get0_param(ssl);
    if (!t->any_host && is_address(name)) {
        X509_VERIFY_PARAM_set1_ip_asc(check, name);
    } else if (!t->any_host) {
        X509_VERIFY_PARAM_set1_host(check, name, 0);
        X509_VERIFY_PARAM_add1_host(check, host, 0);
    }
    SSL_set_connect_state(ssl);
    return ssl;
}

char *tls_own_subject(const SSL *ssl)
{
    return certificate_subject(SSL_get_certificate(ssl));
}

GArray *tls_server_chain(const SSL *ssl)
{
    const STACK_OF(X509) *verified = SSL_get0_verified_chain(ssl);
    long result = SSL_get_verify_result(ssl);
    bool accepted = result == X509_V_OK || SSL_get_verify_mode(ssl) == SSL_VERIFY_NONE;
    if (!verified || (!accepted && result != X509_V_ERR_CERT_HAS_EXPIRED))
        return NULL;
    GArray *chain = g_array_new(FALSE, FALSE, sizeof(struct certificate));
    for (int i = 0; i < sk_X509_num(verified); i++) {
        struct certificate c = certificate_read(sk_X509_value(verified, i));
        g_array_append_val(chain, c);
    }
    return chain;
}
