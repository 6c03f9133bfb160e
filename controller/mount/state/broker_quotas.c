/* What a broker's configuration manager holds. Live brokers follow what the tree says of users, clients, addresses and
 * throttles, and tell it nobody. So one that responds has in force what a manager has that reads the tree now. */
#include <string.h>
#include "controller/config/files.h"
#include "controller/mount/state/files.h"
#include "controller/mount/state/hosted_broker.h"
#include "fs/tree/path.h"

/* A node that could not be read would look like one without settings. `child` NULL: all nodes below `path`. */
static void require_readable(struct state_file *f, const char *path, const char *child)
{
    if (f->query->failure.err != 0)
        return;
    g_autoptr(Bytes) data = lookup_data(f->query->tree, path);
    if (bytes_error(data) != 0)
        query_fail(f->query, bytes_error(data), "depends on %s, which cannot be read", path);
    g_autoptr(GPtrArray) names = mirror_children(f->query->tree, path);
    for (guint k = 0; names && k < names->len; k++) {
        if (child && strcmp(child, names->pdata[k]) != 0)
            continue;
        g_autofree char *below = path_join(path, names->pdata[k]);
        require_readable(f, below, NULL);
    }
}

static void require_sources(struct state_file *f)
{
    const char *entity = f->n > 1 ? f->names[1] : NULL;
    if (!entity && f->question->query == STATE_LOOKUP)
        return; /* these directories always exist */
    if (strcmp(f->file, "quotas") == 0) {
        require_readable(f, "/config", "users");
        require_readable(f, "/config", "clients");
    } else if (strcmp(f->file, "throttled") != 0) {
        require_readable(f, "/config", f->names[0]);
    } else if (f->n > 0) {
        require_readable(f, "/config/topics", entity);
    }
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

static void read_as_a_broker(struct state_file *f)
{
    const struct config_manager_env env = {.ctx = f->query->tree,
            .dialect = f->state->config.admin->dialect,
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
    g_hash_table_insert(values, g_strdup("broker.id"), g_strdup_printf("%d", f->broker));
    g_hash_table_insert(values, g_strdup("broker.id.generation.enable"), g_strdup("false"));
    g_hash_table_insert(values, g_strdup("log.dirs"), g_strdup("/"));
    if (broker_config_from("", values, &config, NULL) < 0) {
        check_own_broker(f, KERR_UNKNOWN_SERVER_ERROR);
        return;
    }
    struct config_manager *m = config_manager_new(config, /* change_expiry_ms= */ 0, &env);
    config_manager_startup(m);
    config_files(m, f->file, f->names, f->n, &f->content);
    config_manager_free(m);
    broker_config_free(config);
}

static void read_hosted(void *file, const struct hosted_view *b)
{
    struct state_file *f = file;
    config_files(b->now.configs, f->file, f->names, f->n, &f->content);
}

void read_tree_configs(struct state_file *f)
{
    if (!f->query->kind.remote_brokers) {
        inspect_hosted(f, read_hosted);
        return;
    }
    require_sources(f);
    if (f->query->failure.err == 0 &&
            (f->question->query == STATE_LOOKUP || await_own_broker(f, broker_ping(f->query, f->broker))))
        read_as_a_broker(f);
}
