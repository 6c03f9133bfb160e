#include "controller/brokers/engine/cluster_files.h"
#include <errno.h>
#include <string.h>
#include "fs/base/explain.h"
#include "fs/base/settings_file.h"
#include "fs/base/text.h"

/* Ports that brokers without a listener of their own get: from FIRST_PORT on. */
#define FIRST_PORT 9092
#define PORTS 50000

int cluster_files_list(const char *dir, GPtrArray **ret, char **ret_why)
{
    errno = 0;
    g_autoptr(GError) error = NULL;
    g_autoptr(GDir) d = g_dir_open(dir, 0, &error);
    if (!d)
        return explain(errno ? -errno : -EIO, ret_why, "%s", error->message);
    GPtrArray *files = g_ptr_array_new_with_free_func(g_free);
    const char *name;
    while ((name = g_dir_read_name(d)))
        if (g_str_has_suffix(name, ".properties"))
            g_ptr_array_add(files, g_build_filename(dir, name, NULL));
    g_ptr_array_sort(files, text_compare);
    *ret = files;
    return 0;
}

int cluster_files_make(const char *dir, int32_t id, struct broker_config **ret, char **ret_why)
{
    g_autofree char *file = g_strdup_printf("%s/server-%d.properties", dir, id);
    /* a relative log dir starts at the file, so it goes with a directory that is copied or moved */
    g_autofree char *text =
            g_strdup_printf("broker.id=%d\nlisteners=PLAINTEXT://localhost:%d\nlog.dirs=" DEFAULT_LOG_DIR "\n", id,
                    FIRST_PORT + (id > 0 ? (id - 1) % PORTS : PORTS), id);
    if (g_file_test(file, G_FILE_TEST_EXISTS))
        return explain(-EINVAL, ret_why, "%s: the file exists, but does not set broker.id=%d", file, id);
    int rc = broker_config_parse(file, text, strlen(text), ret, ret_why);
    if (rc != 0)
        return rc;
    g_autoptr(GError) error = NULL;
    errno = 0;
    if (g_file_set_contents_full(file, text, -1, G_FILE_SET_CONTENTS_CONSISTENT, 0644, &error))
        return 0;
    rc = explain(errno ? -errno : -EIO, ret_why, "%s", error->message);
    broker_config_free(*ret);
    return rc;
}

#define LEAVE_OUT "; to mount the cluster as it is, leave out --brokers"

int cluster_files_missing(int n, const GPtrArray *files, GArray **ret, char **ret_why)
{
    g_autofree bool *there = g_new0(bool, n + 1);
    if (files->len > (guint)n)
        return explain(-EINVAL, ret_why,
                "--brokers=%d: the directory already has properties files for %u brokers" LEAVE_OUT, n, files->len);
    for (guint i = 0; files->len < (guint)n && i < files->len; i++) {
        int32_t id = cluster_files_guess_id(files->pdata[i]);
        if (id < 1 || id > n || there[id])
            return explain(-EINVAL, ret_why,
                    "--brokers=%d: %s already exists, and does not set a unique broker.id from 1 to %d" LEAVE_OUT, n,
                    (char *)files->pdata[i], n);
        there[id] = true;
    }
    *ret = g_array_new(FALSE, FALSE, sizeof(int32_t));
    for (int32_t id = 1; files->len < (guint)n && id <= n; id++)
        if (!there[id])
            g_array_append_val(*ret, id);
    return 0;
}

static bool read_values(const char *file, GHashTable *values)
{
    g_autofree char *dir = g_path_get_dirname(file);
    g_autoptr(GHashTable) unresolved = properties_new();
    return settings_file_read(file, dir, values, unresolved, NULL) >= 0;
}

bool cluster_files_may_be_broker(const char *file)
{
    g_autoptr(GHashTable) values = properties_new();
    return g_str_has_suffix(file, ".properties") &&
           (!read_values(file, values) || g_hash_table_contains(values, "broker.id") ||
                   g_hash_table_contains(values, "log.dirs") || g_hash_table_contains(values, "log.dir"));
}

int32_t cluster_files_guess_id(const char *file)
{
    g_autoptr(GHashTable) values = properties_new();
    if (!read_values(file, values))
        return -1;
    const char *id = g_hash_table_lookup(values, "broker.id");
    if (!id)
        id = g_hash_table_lookup(values, "node.id");
    gint64 value;
    return id && g_ascii_string_to_signed(id, 10, 0, INT32_MAX, &value, NULL) ? (int32_t)value : -1;
}

char *cluster_files_find(const char *dir, int32_t id)
{
    GPtrArray *files;
    g_autofree char *why = NULL;
    char *found = NULL;
    if (cluster_files_list(dir, &files, &why) < 0)
        return NULL;
    for (guint i = 0; !found && i < files->len; i++)
        if (cluster_files_guess_id(files->pdata[i]) == id)
            found = g_strdup(files->pdata[i]);
    g_ptr_array_unref(files);
    return found;
}
