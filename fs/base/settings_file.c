#include "fs/base/settings_file.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include "fs/base/config_providers.h"
#include "fs/base/encoding.h"
#include "fs/base/explain.h"
#include "fs/base/input.h"
#include "fs/base/log.h"
#include "fs/base/properties.h"
#include "fs/base/text.h"

static const char *get_variable(void *dir, const char *name)
{
    return g_getenv(name);
}

static int read_file(void *dir, const char *file, char **ret, char **ret_why)
{
    g_autofree char *path = dir && !g_path_is_absolute(file) ? g_build_filename(dir, file, NULL) : g_strdup(file);
    struct stat st;
    if (stat(path, &st) == 0 && !S_ISREG(st.st_mode))
        return explain(-EINVAL, ret_why, "%s: not a regular file", path);
    return input_read_text(path, INPUT_PROPERTIES, INPUT_MAX_SETTINGS, ret, ret_why);
}

struct collected {
    GHashTable *settings;
    unsigned overridden;
    char *first; /* the first key that got another value */
    int line;    /* where it did */
};

static void collect(void *arg, const char *key, const char *value, int line)
{
    struct collected *c = arg;
    const char *old = g_hash_table_lookup(c->settings, key);
    if (old && strcmp(old, value) != 0 && c->overridden++ == 0) {
        c->first = g_strdup(key);
        c->line = line;
    }
    g_hash_table_replace(c->settings, g_strdup(key), g_strdup(value));
}

/* Java reads these as ISO 8859-1 even if they are valid UTF-8, and the login needs the same characters. librdkafka
 * also has ssl.key.password, but passes its bytes on. */
static void replace_credential(void *settings, const char *key, const char *value, int line)
{
    static const char *const endings[] = {"sasl.jaas.config", "ssl.keystore.password", "ssl.truststore.password",
            "ssl.key.password", "client.credentials.client.id", "client.credentials.client.secret"};
    if (strcmp(key, "ssl.key.password") == 0 &&
            (g_hash_table_contains(settings, "ssl.key.location") || g_hash_table_contains(settings, "ssl.key.pem")))
        return;
    for (size_t i = 0; i < G_N_ELEMENTS(endings); i++)
        if (g_str_has_suffix(key, endings[i]))
            g_hash_table_replace(settings, g_strdup(key), g_strdup(value));
}

static void trim(gpointer key, gpointer value, gpointer unused)
{
    g_strstrip(value);
}

int settings_file_read(const char *file, const char *dir, GHashTable *ret, GHashTable *unresolved, char **ret_why)
{
    const struct provider_host host = {.ctx = (void *)dir, .getenv = get_variable, .read = read_file};
    struct collected c = {.settings = ret};
    g_autofree char *bytes = NULL, *text = NULL, *why = NULL;
    size_t len = 0;
    int rc = input_read(file, INPUT_MAX_SETTINGS, &bytes, &len, ret_why);
    if (rc < 0)
        return rc;
    rc = input_decode(bytes, len, INPUT_PROPERTIES, &text, &why);
    if (rc == 0)
        rc = properties_scan(text, strlen(text), collect, &c, &why);
    if (rc == 0 && encoding_mark(bytes, len) == 0 && !encoding_has_utf16_mark(bytes, len)) {
        g_autofree char *as_java = encoding_from_latin1(bytes, len);
        rc = properties_scan(as_java, strlen(as_java), replace_credential, ret, &why);
    }
    if (rc == 0 && c.overridden > 0) {
        g_autofree char *more = g_strdup_printf("; %u more lines do the same", c.overridden - 1);
        log_warning("%s: line %d sets %s again, so its earlier value has no effect%s", file, c.line, text_clip(c.first),
                c.overridden > 1 ? more : "");
    }
    g_free(c.first);
    if (rc == 0)
        rc = config_providers_resolve(ret, &host, unresolved, &why);
    g_hash_table_foreach(ret, trim, NULL);
    return rc < 0 ? explain(rc, ret_why, "%s: %s", file, why) : 0;
}
