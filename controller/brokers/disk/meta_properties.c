#include "controller/brokers/disk/meta_properties.h"
#include "controller/kafka/properties.h"
#include "fs/base/explain.h"
#include <errno.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

int meta_properties_read(struct log_dir *d, GHashTable **ret, char **ret_why)
{
    g_autoptr(GHashTable) set = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    g_autofree char *why = NULL;
    GString *text;
    int r;

    r = log_dir_read_file(d->fd, "meta.properties", &text);
    if (r == -ENOENT) {
        *ret = NULL;
        return 0;
    }
    if (r < 0)
        return explain(r, ret_why, "%s/meta.properties: cannot be read: %s", d->path, g_strerror(-r));
    r = properties_parse(text->str, text->len, set, &why);
    g_string_free(text, TRUE);
    if (r < 0)
        return explain(r, ret_why, "%s/meta.properties: %s", d->path, why);
    *ret = g_steal_pointer(&set);
    return 0;
}

int meta_properties_write(struct log_dir *d, int32_t broker_id, const char *cluster_id)
{
    time_t now = time(NULL);
    struct tm tm;
    char date[64] = "";

    if (gmtime_r(&now, &tm))
        strftime(date, sizeof date, "%a %b %d %H:%M:%S UTC %Y", &tm);
    g_autofree char *text =
            g_strdup_printf("#\n#%s\ncluster.id=%s\nbroker.id=%d\nversion=0\n", date, cluster_id, broker_id);
    return log_dir_write_file(d, "meta.properties", text, strlen(text));
}

static int check_set(GHashTable *set, const char *path, const char *cluster_id, int32_t *broker_id, char **ret_why)
{
    const char *version = g_hash_table_lookup(set, "version");
    const char *cluster = g_hash_table_lookup(set, "cluster.id");
    const char *id = g_hash_table_lookup(set, "broker.id");
    gint64 stored = -1;

    if (version && strcmp(version, "0") != 0)
        return explain(-EINVAL, ret_why, "%s/meta.properties: version %s is not supported; expected 0 (ZooKeeper mode)",
                path, version);
    if (cluster && strcmp(cluster, cluster_id) != 0)
        return explain(-EINVAL, ret_why, "%s/meta.properties: belongs to cluster %s, but this is cluster %s", path,
                cluster, cluster_id);
    if (id && (!g_ascii_string_to_signed(id, 10, 0, INT32_MAX, &stored, NULL)))
        return explain(-EINVAL, ret_why, "%s/meta.properties: invalid broker.id '%s'", path, id);
    if (id && *broker_id >= 0 && stored != *broker_id)
        return explain(-EINVAL, ret_why, "%s/meta.properties: belongs to broker %s, but this is broker %d", path, id,
                *broker_id);
    if (id)
        *broker_id = (int32_t)stored;
    return 0;
}

int meta_properties_check(
        const GPtrArray *sets, char *const *paths, const char *cluster_id, int32_t *broker_id, char **ret_why)
{
    g_autoptr(GHashTable) owners = g_hash_table_new(g_str_hash, g_str_equal); /* directory.id -> path */
    int rc = 0;

    for (guint i = 0; rc == 0 && i < sets->len; i++) {
        GHashTable *set = g_ptr_array_index(sets, i);
        if (!set)
            continue;
        char *id = g_hash_table_lookup(set, "directory.id");
        const char *other = id ? g_hash_table_lookup(owners, id) : NULL;
        if (other)
            return explain(-EINVAL, ret_why, "%s/meta.properties and %s/meta.properties have the same directory.id",
                    other, paths[i]);
        if (id)
            g_hash_table_insert(owners, id, paths[i]);
        rc = check_set(set, paths[i], cluster_id, broker_id, ret_why);
    }
    return rc;
}
