#include "fs/net/sasl.h"

#include <errno.h>
#include <glib.h>
#include <openssl/rand.h>
#include <sasl/sasl.h>
#include <string.h>
#include "fs/base/explain.h"
#include "fs/net/scram.h"
#include "fs/net/settings.h"

struct sasl_login {
    char *mechanism;
    struct kerberos *kerberos; /* NULL: the members below are set */
    char *user;
    sasl_secret_t *password;
    bool delegation_token; /* they are its id and its HMAC */
};

/* Java takes every other word for false. */
static bool is_true(const struct jaas_entry *entry, const char *key)
{
    const char *value = jaas_option(entry, key);
    if (value && g_ascii_strcasecmp(value, "true") != 0 && g_ascii_strcasecmp(value, "false") != 0)
        settings_warn(NULL, key, value, "expected true or false; the default, false, is used");
    return value && g_ascii_strcasecmp(value, "true") == 0;
}

struct sasl_login *sasl_login_new(const struct jaas_entry *entry, const char *mechanism)
{
    if (jaas_is_kerberos(entry))
        return sasl_login_kerberos(&(struct kerberos_config){.principal = jaas_option(entry, "principal"),
                .keytab = jaas_option(entry, "keyTab"),
                .ticket_cache = jaas_option(entry, "ticketCache"),
                .use_keytab = is_true(entry, "useKeyTab"),
                .use_ticket_cache = is_true(entry, "useTicketCache")});
    struct sasl_login *l =
            sasl_login_password(mechanism, jaas_option(entry, "username"), jaas_option(entry, "password"));
    l->delegation_token = is_true(entry, "tokenauth");
    return l;
}

struct sasl_login *sasl_login_kerberos(const struct kerberos_config *config)
{
    struct sasl_login *l = g_new0(struct sasl_login, 1);
    l->mechanism = g_strdup("GSSAPI");
    l->kerberos = kerberos_new(config);
    return l;
}

struct sasl_login *sasl_login_password(const char *mechanism, const char *user, const char *password)
{
    struct sasl_login *l = g_new0(struct sasl_login, 1);
    size_t len = strlen(password);
    l->mechanism = g_strdup(mechanism);
    l->user = g_strdup(user);
    l->password = g_malloc0(sizeof *l->password + len + 1);
    l->password->len = len;
    memcpy(l->password->data, password, len);
    return l;
}

void sasl_login_free(struct sasl_login *l)
{
    if (!l)
        return;
    g_free(l->mechanism);
    kerberos_free(l->kerberos);
    g_free(l->user);
    g_free(l->password);
    g_free(l);
}

const char *sasl_login_mechanism(const struct sasl_login *l)
{
    return l->mechanism;
}

bool sasl_login_is_token(const struct sasl_login *l)
{
    return l && l->delegation_token;
}

const char *sasl_login_user(const struct sasl_login *l)
{
    return l->kerberos ? kerberos_principal(l->kerberos) : l->delegation_token ? NULL : l->user;
}

struct sasl_talk {
    const struct sasl_login *login;
    struct kerberos_talk *kerberos;
    struct scram *scram; /* both NULL: libsasl2 talks, with the members below */
    sasl_conn_t *conn;
    sasl_callback_t callbacks[4];
    bool over; /* but for the server's last word */
};

static int give_name(void *context, int id, const char **ret, unsigned *len)
{
    const struct sasl_talk *t = context;
    *ret = t->login->user;
    if (len)
        *len = (unsigned)strlen(*ret);
    return SASL_OK;
}

static int give_password(sasl_conn_t *conn, void *context, int id, sasl_secret_t **ret)
{
    const struct sasl_talk *t = context;
    *ret = t->login->password;
    return SASL_OK;
}

static struct sasl_talk *begin_scram(const struct sasl_login *l, struct bytes **ret_token, char **ret_why)
{
    guchar random[24];
    if (RAND_bytes(random, sizeof random) != 1) {
        *ret_why = g_strdup("OpenSSL cannot generate random bytes for the SCRAM nonce");
        return NULL;
    }
    g_autofree char *nonce = g_base64_encode(random, sizeof random), *first = NULL;
    struct sasl_talk *t = g_new0(struct sasl_talk, 1);
    t->scram = scram_begin(l->mechanism, l->user, (const char *)l->password->data, l->delegation_token, nonce, &first);
    *ret_token = bytes_from_string(first);
    return t;
}

static int next_scram(struct sasl_talk *t, const struct bytes *token, struct bytes **ret_token, char **ret_why)
{
    g_autofree char *next = NULL;
    int rc = scram_next(t->scram, token ? token->data : "", &next, ret_why);
    *ret_token = next ? bytes_from_string(next) : NULL;
    return rc;
}

typedef int (*callback)(void);

struct sasl_talk *sasl_talk_begin(
        const struct sasl_login *l, const char *service, const char *host, struct bytes **ret_token, char **ret_why)
{
    static gsize initialized;
    if (l->kerberos) {
        const struct sasl_talk t = {.kerberos = kerberos_talk_begin(l->kerberos, service, host, ret_token, ret_why)};
        return t.kerberos ? g_memdup2(&t, sizeof t) : NULL;
    }
    if (scram_is_mechanism(l->mechanism))
        return begin_scram(l, ret_token, ret_why);
    if (g_once_init_enter(&initialized))
        g_once_init_leave(&initialized, sasl_client_init(NULL) == SASL_OK ? 1 : 2);
    struct sasl_talk *t = g_new0(struct sasl_talk, 1);
    t->login = l;
    t->callbacks[0] = (sasl_callback_t){SASL_CB_AUTHNAME, (callback)(void (*)(void))give_name, t};
    t->callbacks[1] = (sasl_callback_t){SASL_CB_USER, (callback)(void (*)(void))give_name, t};
    t->callbacks[2] = (sasl_callback_t){SASL_CB_PASS, (callback)(void (*)(void))give_password, t};
    t->callbacks[3] = (sasl_callback_t){SASL_CB_LIST_END, NULL, NULL};
    const char *out = NULL, *chosen;
    unsigned len = 0;
    int rc = sasl_client_new(service, host, NULL, NULL, t->callbacks, 0, &t->conn);
    if (rc == SASL_OK)
        rc = sasl_client_start(t->conn, l->mechanism, NULL, &out, &len, &chosen);
    if (rc != SASL_OK && rc != SASL_CONTINUE) {
        *ret_why = rc == SASL_NOMECH
                           ? g_strdup_printf(
                                     "the SASL mechanism %s is not installed (Debian: libsasl2-modules)", l->mechanism)
                           : g_strdup_printf("SASL %s: %s", l->mechanism,
                                     t->conn ? sasl_errdetail(t->conn) : sasl_errstring(rc, NULL, NULL));
        sasl_talk_free(t);
        return NULL;
    }
    t->over = rc == SASL_OK;
    *ret_token = bytes_new(out, len);
    return t;
}

int sasl_talk_next(struct sasl_talk *t, const struct bytes *token, struct bytes **ret_token, char **ret_why)
{
    const char *out = NULL;
    unsigned len = 0;
    *ret_token = NULL;
    if (t->kerberos)
        return kerberos_talk_next(t->kerberos, token, ret_token, ret_why);
    if (t->scram)
        return next_scram(t, token, ret_token, ret_why);
    if (t->over)
        return 0;
    int rc = sasl_client_step(t->conn, token ? token->data : "", token ? token->len : 0, NULL, &out, &len);
    if (rc != SASL_OK && rc != SASL_CONTINUE)
        return explain(-EACCES, ret_why, "SASL %s: %s", t->login->mechanism, sasl_errdetail(t->conn));
    t->over = rc == SASL_OK;
    if (len > 0 || !t->over)
        *ret_token = bytes_new(out, len);
    return 0;
}

void sasl_talk_free(struct sasl_talk *t)
{
    if (!t)
        return;
    kerberos_talk_free(t->kerberos);
    scram_free(t->scram);
    sasl_dispose(&t->conn);
    g_free(t);
}
