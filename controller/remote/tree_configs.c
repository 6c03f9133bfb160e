/* Users, clients, addresses and throttles: brokers follow what the tree says of them, and tell it nobody. So a broker
 * that answers has in force what one has that reads the tree now. */
#include <string.h>
#include "controller/admin/lookup.h"
#include "controller/config/files.h"
#include "controller/remote/remote_core.h"
#include "fs/tree/path.h"

/* A node that could not be read would look like one without settings. `child` NULL: all nodes below `path`. */
static void require_readable(struct inquiry *i, const char *path, const char *child)
{
    if (i->err != 0)
        return;
    g_autoptr(Bytes) data = lookup_data(i->remote->config.mirror, path);
    i->err = bytes_error(data);
    if (i->err != 0)
        journal_error(i->remote->config.errors, i->err, i->asker->path, "depends on %s, which cannot be read", path);
    g_autoptr(GPtrArray) names = mirror_children(i->remote->config.mirror, path);
    for (guint k = 0; names && k < names->len; k++) {
        if (child && strcmp(child, names->pdata[k]) != 0)
            continue;
        g_autofree char *below = path_join(path, names->pdata[k]);
        require_readable(i, below, NULL);
    }
}

static void require_sources(struct inquiry *i)
{
    const char *entity = i->n > 1 ? i->path[1] : NULL;
    if (!entity && i->asker->query == STATE_LOOKUP)
        return; /* these directories always exist */
    if (i->subject == &quotas_subject) {
        require_readable(i, "/config", "users");
        require_readable(i, "/config", "clients");
    } else if (i->subject != &throttled_subject) {
        require_readable(i, "/config", i->path[0]);
    } else if (i->n > 0) {
        require_readable(i, "/config/topics", entity);
    }
}

bool ask_whether_it_runs(struct inquiry *i, struct state_content *ret)
{
    require_sources(i);
    if (i->err != 0)
        return false;
    i->request = metadata_request();
    return true;
}

/* ---- a configuration manager that only reads ---- */

static int get(void *ctx, const char *path, struct bytes **ret_data, struct zstat *ret_stat)
{
    return mirror_get(ctx, path, ret_data, ret_stat);
}

static GPtrArray *children(void *ctx, const char *path)
{
    return mirror_children(ctx, path);
}

static int64_t now_ms(void *ctx)
{
    return 0; /* nothing expires */
}

static void remove_nodes(void *ctx, GPtrArray *paths)
{
    g_ptr_array_unref(paths);
}

static void ignore_event(void *ctx, const char *fmt, ...)
{
}

static void ignore_error(void *ctx, int err, const char *path, const char *fmt, ...)
{
}

static void ignore_unclean(void *ctx, const char *topic)
{
}

static void ignore_change(void *ctx)
{
}

int read_tree_configs(const struct inquiry *i, const void *response, struct state_content *ret)
{
    const struct config_manager_env env = {.ctx = i->remote->config.mirror,
            .dialect = i->remote->config.dialect,
            .get = get,
            .children = children,
            .now_ms = now_ms,
            .remove = remove_nodes,
            .event = ignore_event,
            .error = ignore_error,
            .unclean_enabled = ignore_unclean,
            .broker_changed = ignore_change};
    GHashTable *values = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    struct broker_config *config = NULL;
    g_hash_table_insert(values, g_strdup("broker.id"), g_strdup_printf("%d", i->broker));
    g_hash_table_insert(values, g_strdup("broker.id.generation.enable"), g_strdup("false"));
    g_hash_table_insert(values, g_strdup("log.dirs"), g_strdup("/"));
    if (broker_config_from("", values, &config, NULL) < 0)
        return KERR_UNKNOWN_SERVER_ERROR;
    struct config_manager *m = config_manager_new(config, /* change_expiry_ms= */ 0, &env);
    config_manager_startup(m);
    bool found = config_files(m, i->subject->name, i->path, i->n, ret);
    config_manager_free(m);
    broker_config_free(config);
    return found ? KERR_NONE : KERR_UNKNOWN_TOPIC_OR_PARTITION;
}

const struct subject quotas_subject = {"quotas", ask_whether_it_runs, read_tree_configs};
const struct subject throttled_subject = {"throttled", ask_whether_it_runs, read_tree_configs};
