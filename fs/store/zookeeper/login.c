#include "fs/store/zookeeper/login.h"

#include <errno.h>
#include <string.h>
#include "fs/base/explain.h"
#include "fs/base/input.h"

struct scheme {
    char *name, *credentials;
};

struct login {
    GArray *schemes;
    struct sasl_login *sasl; /* NULL: none */
};

/* ---- the file ---- */

static void clear_scheme(gpointer arg)
{
    struct scheme *s = arg;
    g_free(s->name);
    g_free(s->credentials);
}

static int read_lines(struct login *l, const char *file, const char *text, char **ret_why)
{
    g_auto(GStrv) lines = g_strsplit(text, "\n", -1);
    for (int i = 0; lines[i]; i++) {
        const char *line = g_strstrip(lines[i]);
        if (*line == '\0' || *line == '#')
            continue;
        if (g_str_has_prefix(line, "addauth "))
            line += strlen("addauth ");
        size_t len = strcspn(line, " \t");
        const char *credentials = line + len + strspn(line + len, " \t");
        bool digest = len == strlen("digest") && g_str_has_prefix(line, "digest");
        if (len == 0 || *credentials == '\0' || (digest && !strchr(credentials, ':')))
            return explain(-EINVAL, ret_why,
                    "%s, line %d: expected `digest USER:PASSWORD` or a JAAS section `Client { ... };`", file, i + 1);
        struct scheme s = {g_strndup(line, len), g_strdup(credentials)};
        g_array_append_val(l->schemes, s);
    }
    if (l->schemes->len > 0)
        return 0;
    return explain(-EINVAL, ret_why, "%s: the file contains no credentials", file);
}

static int read_jaas(struct login *l, const char *file, const struct jaas *jaas, char **ret_why)
{
    const struct jaas_entry *entry = jaas_credentials(jaas, "DIGEST-MD5");
    if (jaas->mistake)
        return explain(-EINVAL, ret_why, "%s: %s", file, jaas->mistake);
    if (!entry)
        return explain(-EINVAL, ret_why, "%s: %s", file,
                jaas->found ? "the section Client has no username and password, and no Kerberos login"
                            : "there is no section Client, which ZooKeeper authentication needs");
    l->sasl = sasl_login_new(entry, "DIGEST-MD5");
    return 0;
}

int login_new(const char *file, struct login **ret, char **ret_why)
{
    g_autofree char *text = NULL;
    int rc = input_read_text(file, INPUT_TEXT, INPUT_MAX_SETTINGS, &text, ret_why);
    if (rc < 0)
        return rc;
    struct login *l = g_new0(struct login, 1);
    l->schemes = g_array_new(FALSE, TRUE, sizeof(struct scheme));
    g_array_set_clear_func(l->schemes, clear_scheme);
    g_autoptr(Jaas) jaas = jaas_parse(text, JAAS_FILE, "Client");
    rc = jaas->found || jaas->sectioned ? read_jaas(l, file, jaas, ret_why) : read_lines(l, file, text, ret_why);
    if (rc < 0)
        login_free(l);
    else
        *ret = l;
    return rc;
}

void login_free(struct login *l)
{
    if (!l)
        return;
    g_array_unref(l->schemes);
    sasl_login_free(l->sasl);
    g_free(l);
}

bool login_scheme(const struct login *l, guint i, const char **ret_scheme, const char **ret_credentials)
{
    if (!l || i >= l->schemes->len)
        return false;
    const struct scheme *s = &g_array_index(l->schemes, struct scheme, i);
    *ret_scheme = s->name;
    *ret_credentials = s->credentials;
    return true;
}

const struct sasl_login *login_sasl(const struct login *l)
{
    return l ? l->sasl : NULL;
}

char *login_why_refused(const struct login *l, const char *detail)
{
    bool digest = strcmp(sasl_login_mechanism(l->sasl), "DIGEST-MD5") == 0;
    return g_strdup_printf(LOGIN_REFUSED "%s%s%s", detail ? ": " : "", detail ? detail : "",
            digest ? "; a server in FIPS mode refuses DIGEST-MD5, so also check its zookeeper.fips-mode" : "");
}
