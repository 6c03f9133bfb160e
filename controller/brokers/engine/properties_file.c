#include "controller/brokers/engine/properties_file.h"
#include <errno.h>
#include <string.h>
#include "controller/config/manager.h"
#include "controller/config/nearest.h"
#include "fs/base/encoding.h"
#include "fs/base/explain.h"
#include "fs/base/settings_file.h"
#include "fs/base/text.h"

#define KAFKAS_LOG_DIR "/tmp/kafka-logs"
#define MAX_WARNINGS 20

static bool has(GHashTable *values, const char *key)
{
    return g_hash_table_contains(values, key);
}

static void add_warnings(const struct dialect *d, struct broker_config *c, GHashTable *unresolved)
{
    g_autoptr(GPtrArray) keys = text_sorted_keys(c->values);
    for (guint i = 0; i < keys->len && c->warnings->len < MAX_WARNINGS; i++) {
        const char *key = keys->pdata[i], *why = g_hash_table_lookup(unresolved, key);
        const char *meant = config_meant_broker_key(d, key);
        if (why)
            g_ptr_array_add(c->warnings, g_strdup_printf("%s: %s", text_clip(key), why));
        else if (meant)
            g_ptr_array_add(c->warnings,
                    g_strdup_printf("%s is not a broker setting and has no effect; did you mean %s?", key, meant));
    }
}

/* Nothing needs most unresolved values, such as a key store's password. Others are the cause of `failure`. */
static int refuse_unresolved(
        const char *file, GHashTable *unresolved, const char *dirs_key, const char *failure, char **ret_why)
{
    g_autoptr(GPtrArray) keys = text_sorted_keys(unresolved);
    for (guint i = 0; i < keys->len; i++) {
        const char *key = keys->pdata[i];
        if (strcmp(key, dirs_key) == 0 || (failure && strstr(failure, key)))
            return explain(-EINVAL, ret_why, "%s: %s: %s", file, key, (char *)g_hash_table_lookup(unresolved, key));
    }
    return failure ? explain(-EINVAL, ret_why, "%s", failure) : 0;
}

/* A line that is not UTF-8 was read as ISO 8859-1. If it named an existing directory byte by byte, that one is meant.
 */
static void keep_existing_log_dirs(struct broker_config *c)
{
    for (guint i = 0; i < c->log_dirs->len; i++) {
        char *bytes = encoding_to_latin1(c->log_dirs->pdata[i]);
        bool meant = bytes && !g_file_test(c->log_dirs->pdata[i], G_FILE_TEST_EXISTS) &&
                     g_file_test(bytes, G_FILE_TEST_IS_DIR);
        g_free(meant ? c->log_dirs->pdata[i] : bytes);
        if (meant)
            c->log_dirs->pdata[i] = bytes;
    }
}

static int load(const struct dialect *d, const char *file, bool hosted, struct broker_config **ret, char **ret_why)
{
    g_autoptr(GHashTable) values = properties_new();
    g_autoptr(GHashTable) unresolved = properties_new();
    g_autofree char *dir = g_path_get_dirname(file), *failure = NULL, *why = NULL;
    struct broker_config *c = NULL;
    int rc = settings_file_read(file, dir, values, unresolved, ret_why);
    if (rc < 0)
        return rc;
    const char *roles = g_hash_table_lookup(values, "process.roles");
    if (hosted && roles && strstr(roles, "controller") && !strstr(roles, "broker"))
        return explain(
                -EINVAL, ret_why, "%s: process.roles=controller describes a KRaft controller, not a broker", file);
    const char *dirs_key = has(values, "log.dirs") ? "log.dirs" : "log.dir";
    if (!hosted && !has(values, dirs_key) && (has(values, "zookeeper.connect") || has(values, "process.roles")))
        g_hash_table_insert(values, g_strdup(dirs_key), g_strdup(KAFKAS_LOG_DIR));
    if (broker_config_from(file, g_steal_pointer(&values), &c, &failure) == 0 && config_static_validate(d, c, &why) < 0)
        failure = g_strdup_printf("%s: %s", file, why);
    rc = refuse_unresolved(file, unresolved, dirs_key, failure, ret_why);
    if (rc < 0) {
        *ret = broker_config_free(c);
        return rc;
    }
    keep_existing_log_dirs(c);
    add_warnings(d, c, unresolved);
    *ret = c;
    return 0;
}

int broker_config_load(const struct dialect *d, const char *file, struct broker_config **ret, char **ret_why)
{
    return load(d, file, /* hosted= */ true, ret, ret_why);
}

int broker_config_inspect(const struct dialect *d, const char *file, struct broker_config **ret, char **ret_why)
{
    return load(d, file, /* hosted= */ false, ret, ret_why);
}
