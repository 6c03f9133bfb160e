#include "fs/net/sasl.h"

#include <errno.h>
#include <glib.h>
#include <openssl/rand.h>
#include <sasl/sasl.h>
#include <string.h>
#include "fs/base/explain.h"
#include "fs/net/scram.h"

struct sasl_login {
    char *mechanism;
    char *user;              /* NULL: Kerberos knows */
    sasl_secret_t *password; /* likewise */
    bool delegation_token;   /* they are its id and its HMAC */
};

struct sasl_login *sasl_login_new(const struct jaas_entry *entry, const char *mechanism)
{
    if (jaas_is_kerberos(entry))
        return sasl_login_kerberos(jaas_option(entry, "keyTab"));
    const char *token = jaas_option(entry, "tokenauth");
    struct sasl_login *l =
            sasl_login_password(mechanism, jaas_option(entry, "username"), jaas_option(entry, "password"));
    l->delegation_token = token && g_ascii_strcasecmp(token, "true") == 0;
    return l;
}

struct sasl_login *sasl_login_kerberos(const char *keytab)
{
    struct sasl_login *l = g_new0(struct sasl_login, 1);
    l->mechanism = g_strdup("GSSAPI");
    if (keytab) {
        /* absolute, because it is read after the daemon has changed directory; TYPE:NAME stays */
        g_autofree char *name = strchr(keytab, ':') ? g_strdup(keytab) : g_canonicalize_filename(keytab, NULL);
        g_setenv("KRB5_CLIENT_KTNAME", name, FALSE);
        g_setenv("KRB5CCNAME", "MEMORY:kafkafs", FALSE); /* not the tickets of whoever starts it */
    }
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

struct sasl_talk {
    const struct sasl_login *login;
    struct scram *scram; /* NULL: libsasl2 talks, with the members below */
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
    if (scram_is_mechanism(l->mechanism))
        return begin_scram(l, ret_token, ret_why);
    if (g_once_init_enter(&initialized))
        g_once_init_leave(&initialized, sasl_client_init(NULL) == SASL_OK ? 1 : 2);
    struct sasl_talk *t = g_new0(struct sasl_talk, 1);
    bool password = l->password != NULL;
    t->login = l;
    t->callbacks[0] =
            (sasl_callback_t){password ? SASL_CB_AUTHNAME : SASL_CB_LIST_END, (callback)(void (*)(void))give_name, t};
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
                           ? g_strdup_printf("the SASL mechanism %s is not installed (Debian: %s)", l->mechanism,
                                     password ? "libsasl2-modules" : "libsasl2-modules-gssapi-mit")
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
    scram_free(t->scram);
    sasl_dispose(&t->conn);
    g_free(t);
}
