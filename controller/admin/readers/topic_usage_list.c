#include "controller/admin/readers/topic_usage.h"

static void clear_topic(void *item)
{
    struct topic_usage *t = item;
    g_free(t->name);
    g_clear_pointer(&t->groups, g_ptr_array_unref);
}

void usage_init(struct usage *u, enum usage_detail detail)
{
    *u = (struct usage){.topics = g_array_new(FALSE, FALSE, sizeof(struct topic_usage)), .detail = detail};
    g_array_set_clear_func(u->topics, clear_topic);
}

void usage_clear(struct usage *u)
{
    g_array_unref(u->topics);
    g_free(u->unknown);
    g_free(u->hidden);
}

struct topic_usage *usage_add(struct usage *u, const char *topic)
{
    const struct topic_usage t = {.name = g_strdup(topic),
            .retention_ms = -1,
            .retention_bytes = -1,
            .messages = -1,
            .expiring = -1,
            .bytes = -1,
            .ends = -1,
            .last_write_ms = -1};
    g_array_append_val(u->topics, t);
    return &g_array_index(u->topics, struct topic_usage, u->topics->len - 1);
}
