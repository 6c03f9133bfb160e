#include "controller/admin/readers/readers.h"

#include "controller/admin/readers/fetch.h"
#include "controller/admin/readers/inventory.h"
#include "controller/admin/readers/series.h"

struct readers *readers_new(const struct readers_config *config)
{
    struct readers *r = g_new0(struct readers, 1);
    r->config = *config;
    if (config->source.kind.remote_brokers)
        r->reader = &live_reader;
    else if (config->source.kind.hosted_brokers)
        r->reader = &hosted_reader;
    r->service = service_of_tree(config->tree);
    r->polled_broker = -1;
    r->recent_groups = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    r->seen_groups = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    r->new_groups = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    r->warned = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    r->coordinators = g_array_new(FALSE, FALSE, sizeof(int32_t));
    r->fetches = fetches_new(config->tree);
    r->series = all_series_new();
    pthread_mutex_init(&r->lock, NULL);
    return r;
}

void readers_free(struct readers *r)
{
    g_hash_table_unref(r->recent_groups);
    g_hash_table_unref(r->new_groups);
    g_hash_table_unref(r->seen_groups);
    g_hash_table_unref(r->warned);
    g_array_unref(r->coordinators);
    g_clear_pointer(&r->down, g_array_unref);
    fetches_free(r->fetches);
    all_series_free(r->series);
    pthread_mutex_destroy(&r->lock);
    g_free(r);
}
