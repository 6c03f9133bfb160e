/* `topics/T/size`. A broker's work for one topic grows with all its logs, so a reader who goes from topic to topic is
 * served from one response about all of them. */
#include <string.h>
#include "controller/state/files.h"
#include "controller/readers/inventory.h"

#define REUSE_US G_USEC_PER_SEC

struct topic_size {
    int64_t bytes;
    int err;
    char why[];
};

/* Topic -> struct topic_size, but for those whose failure another attempt may not have. */
static GHashTable *measure_all(struct state_file *f)
{
    GHashTable *sizes = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    struct inventory v = {0};
    if (f->query->reader->topics(f->query, &v, NULL))
        f->query->reader->logs(f->query, &v);
    query_take_failure(f->query);
    WIRE_FOREACH (t, v.topics) {
        int64_t bytes = topic_bytes(f->query, &v, t);
        struct failure failure = query_take_failure(f->query);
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
static const struct topic_size *recall(struct state_file *f, struct recent_sizes *recent)
{
    if (g_get_monotonic_time() >= recent->expires_us || recent->epoch != f->question->epoch) {
        g_clear_pointer(&recent->bytes, g_hash_table_unref);
        g_free(recent->topic);
        *recent = (struct recent_sizes){.topic = g_strdup(f->topic), .epoch = f->question->epoch};
    } else if (recent->bytes || strcmp(recent->topic, f->topic) == 0) {
        return recent->bytes ? g_hash_table_lookup(recent->bytes, f->topic) : NULL;
    } else {
        recent->bytes = measure_all(f);
    }
    recent->expires_us = g_get_monotonic_time() + REUSE_US;
    return recent->bytes ? g_hash_table_lookup(recent->bytes, f->topic) : NULL;
}

/* False: the topic has to be measured. */
static bool answer_from_sweep(struct state_file *f)
{
    pthread_mutex_lock(&f->state->sizing);
    const struct topic_size *size = recall(f, &f->state->sizes);
    if (size && size->err != 0)
        query_fail(f->query, size->err, "%s", size->why);
    else if (size)
        append_number(f->text, size->bytes, "\n");
    pthread_mutex_unlock(&f->state->sizing);
    return size != NULL;
}

void read_topic_size(struct state_file *f)
{
    struct inventory v;
    if (query_is_live(f->query) && answer_from_sweep(f))
        return;
    const struct topic_info *t = read_topic(f->query, f->topic, &v); /* the tree may lack the newest partitions */
    if (!t)
        return;
    f->query->reader->logs(f->query, &v);
    append_number(f->text, topic_bytes(f->query, &v, t), "\n");
}
