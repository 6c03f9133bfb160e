/* `topics/T/size`. A broker's work for one topic grows with all its logs, so a reader who goes from topic to topic is
 * served from one response about all of them. */
#include <string.h>
#include "controller/state/files.h"
#include "controller/state/inventory.h"

#define REUSE_US G_USEC_PER_SEC

struct topic_size {
    int64_t bytes;
    int err;
    char why[];
};

/* Topic -> struct topic_size, but for those whose failure another attempt may not have. */
static GHashTable *measure_all(struct query *q)
{
    GHashTable *sizes = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    struct inventory v = {0};
    if (q->state->reader->topics(q, &v, NULL))
        q->state->reader->logs(q, &v);
    query_take_failure(q);
    WIRE_FOREACH (t, v.topics) {
        int64_t bytes = topic_bytes(q, &v, t);
        struct failure failure = query_take_failure(q);
        if (failure.err == EBUSY)
            continue;
        size_t len = failure.why ? strlen(failure.why) + 1 : 0;
        struct topic_size *size = g_malloc0(sizeof *size + len);
        *size = (struct topic_size){bytes, failure.err};
        memcpy(size->why, failure.why ?: "", len);
        g_hash_table_insert(sizes, g_strdup(t->name), size);
    }
    return sizes;
}

/* With the lock. */
static const struct topic_size *recall(struct query *q, struct recent_sizes *recent)
{
    if (g_get_monotonic_time() >= recent->expires_us || recent->epoch != q->question->epoch) {
        g_clear_pointer(&recent->bytes, g_hash_table_unref);
        g_free(recent->topic);
        *recent = (struct recent_sizes){.topic = g_strdup(q->topic), .epoch = q->question->epoch};
    } else if (recent->bytes || strcmp(recent->topic, q->topic) == 0) {
        return recent->bytes ? g_hash_table_lookup(recent->bytes, q->topic) : NULL;
    } else {
        recent->bytes = measure_all(q);
    }
    recent->expires_us = g_get_monotonic_time() + REUSE_US;
    return recent->bytes ? g_hash_table_lookup(recent->bytes, q->topic) : NULL;
}

/* False: the topic has to be measured. */
static bool answer_from_sweep(struct query *q)
{
    pthread_mutex_lock(&q->state->sizing);
    const struct topic_size *size = recall(q, &q->state->sizes);
    if (size && size->err != 0)
        query_fail(q, size->err, "%s", size->why);
    else if (size)
        append_number(q->text, size->bytes, "\n");
    pthread_mutex_unlock(&q->state->sizing);
    return size != NULL;
}

void read_topic_size(struct query *q)
{
    struct inventory v;
    if (query_is_live(q) && answer_from_sweep(q))
        return;
    const struct topic_info *t = read_own_topic(q, &v); /* the tree may lack the newest partitions */
    if (!t)
        return;
    q->state->reader->logs(q, &v);
    append_number(q->text, topic_bytes(q, &v, t), "\n");
}
