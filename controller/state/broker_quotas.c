/* What a broker's configuration manager holds. Live brokers follow what the tree says of users, clients, addresses and
 * throttles, and tell it nobody. So one that responds has in force what a manager has that reads the tree now. */
#include <string.h>
#include "controller/config/files.h"
#include "controller/state/files.h"
#include "controller/state/hosted_broker.h"
#include "fs/tree/path.h"

/* A node that could not be read would look like one without settings. `child` NULL: all nodes below `path`. */
static void require_readable(struct query *q, const char *path, const char *child)
{
    if (q->failure.err != 0)
        return;
    g_autoptr(Bytes) data = lookup_data(q->tree, path);
    if (bytes_error(data) != 0)
        query_fail(q, bytes_error(data), "depends on %s, which cannot be read", path);
    g_autoptr(GPtrArray) names = mirror_children(q->tree, path);
    for (guint k = 0; names && k < names->len; k++) {
        if (child && strcmp(child, names->pdata[k]) != 0)
            continue;
        g_autofree char *below = path_join(path, names->pdata[k]);
        require_readable(q, below, NULL);
    }
}

static void require_sources(struct query *q)
{
    const char *entity = q->n > 1 ? q->names[1] : NULL;
    if (!entity && q->question->query == STATE_LOOKUP)
        return; /* these directories always exist */
    if (strcmp(q->file, "quotas") == 0) {
        require_readable(q, "/config", "users");
        require_readable(q, "/config", "clients");
    } else if (strcmp(q->file, "throttled") != 0) {
        require_readable(q, "/config", q->names[0]);
    } else if (q->n > 0) {
        require_readable(q, "/config/topics", entity);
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

static void read_as_a_broker(struct query *q)
{
    const struct config_manager_env env = {.ctx = q->tree,
            .dialect = q->state->config.admin->dialect,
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
    g_hash_table_insert(values, g_strdup("broker.id"), g_strdup_printf("%d", q->broker));
    g_hash_table_insert(values, g_strdup("broker.id.generation.enable"), g_strdup("false"));
    g_hash_table_insert(values, g_strdup("log.dirs"), g_strdup("/"));
    if (broker_config_from("", values, &config, NULL) < 0) {
        query_check_broker(q, KERR_UNKNOWN_SERVER_ERROR);
        return;
    }
    struct config_manager *m = config_manager_new(config, /* change_expiry_ms= */ 0, &env);
    config_manager_startup(m);
    config_files(m, q->file, q->names, q->n, &q->content);
    config_manager_free(m);
    broker_config_free(config);
}

static void read_hosted(void *query, const struct hosted_view *b)
{
    struct query *q = query;
    config_files(b->now.configs, q->file, q->names, q->n, &q->content);
}

void read_tree_configs(struct query *q)
{
    if (!query_is_live(q)) {
        inspect_hosted(q, read_hosted);
        return;
    }
    require_sources(q);
    if (q->failure.err == 0 && (q->question->query == STATE_LOOKUP || query_ask_broker(q, metadata_request())))
        read_as_a_broker(q);
}
