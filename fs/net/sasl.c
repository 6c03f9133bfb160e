#include "fs/net/sasl.h"

#include <errno.h>
#include <glib.h>
#include <sasl/sasl.h>
#include <string.h>
#include "fs/base/explain.h"

struct sasl_login {
    char *mechanism;
    char *user;              /* NULL: Kerberos knows */
    sasl_secret_t *password; /* likewise */
};

/* `key="value"` or `key=value` in the entry; NULL without. In quotation marks a backslash escapes, as in Java. */
static char *jaas_value(const char *entry, const char *key)
{
    for (const char *p = entry; (p = strstr(p, key)); p += strlen(key)) {
        const char *q = p + strlen(key);
        if ((p > entry && (g_ascii_isalnum(p[-1]) || p[-1] == '_')) || *(q += strspn(q, " \t")) != '=')
            continue;
        q += 1 + strspn(q + 1, " \t");
        if (*q != '"')
            return g_strndup(q, strcspn(q, " \t\r\n;"));
        size_t len = 1;
        while (q[len] && q[len] != '"')
            len += q[len] == '\\' && q[len + 1] ? 2 : 1;
        g_autofree char *quoted = g_strndup(q + 1, len - 1);
        return g_strcompress(quoted);
    }
    return NULL;
}

struct sasl_login *sasl_login_new(const char *entry, const char *mechanism)
{
    g_autofree char *user = jaas_value(entry, "username"), *password = jaas_value(entry, "password"),
                    *keytab = jaas_value(entry, "keyTab");
    if (user && password)
        return sasl_login_password(mechanism, user, password);
    return strstr(entry, "Krb5LoginModule") ? sasl_login_kerberos(keytab) : NULL;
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

struct sasl_talk {
    const struct sasl_login *login;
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

typedef int (*callback)(void);

struct sasl_talk *sasl_talk_begin(
        const struct sasl_login *l, const char *service, const char *host, struct bytes **ret_token, char **ret_why)
{
    static gsize initialized;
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
                           ? g_strdup_printf("SASL's mechanism %s is not installed (Debian: %s)", l->mechanism,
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
    sasl_dispose(&t->conn);
    g_free(t);
}
