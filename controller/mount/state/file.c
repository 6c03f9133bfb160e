#include "controller/mount/state/file.h"

#include "controller/remote/client/results.h"
#include "controller/kafka/lookup.h"

void state_file_init(struct state_file *f, struct state *s, const struct state_question *question, struct query *q)
{
    *f = (struct state_file){
            .state = s, .question = question, .query = q, .partition = -1, .broker = -1, .text = g_string_new(NULL)};
    q->quiet = question->for_size;
    q->epoch = question->epoch;
    if (q->kind.hosted_brokers && q->epoch != NO_EPOCH) /* Here the changes of Kafka's clients are known at once too. */
        q->epoch += (uint64_t)mirror_zxid(q->tree);
}

void state_file_clear(struct state_file *f)
{
    g_string_free(f->text, TRUE);
    g_clear_pointer(&f->content.names, g_ptr_array_unref);
    g_free(f->content.text);
    bytes_unref(f->shared_text);
    query_clear(f->query);
    fetch_leave(f->fetch, f->has_turn);
}

void keep_swept(struct state_file *f, const char *thing)
{
    if (!f->query->warnings || f->query->warnings->len == 0) /* Only a single read can pass a warning on. */
        series_keep(&f->step, f->query, thing, f->text->str);
    g_string_truncate(f->text, 0);
}

static bool is_only_directory(struct mirror *tree, const char *name)
{
    g_autofree char *state = g_strdup_printf("/brokers/topics/%s/partitions/0/state", name);
    if (mirror_exists(tree, state)) /* This saves decoding the assignment of nearly every topic. */
        return false;
    return lookup_topic_is_bare(tree, name) && !lookup_topic_is_marked(tree, name);
}

void unlist_bare_topics(struct state_file *f)
{
    GPtrArray *names = f->content.names;
    for (guint i = names ? names->len : 0; i-- > 0;)
        if (is_only_directory(f->query->tree, names->pdata[i]))
            g_ptr_array_remove_index(names, i);
}

/* A broker has a file for each partition, so the same trouble is told once for each kind of file. */
static bool is_news(struct state_file *f, const char *why)
{
    struct state *s = f->state;
    if (why && (f->question->for_size || f->question->query == STATE_LOOKUP))
        return false;
    g_autofree char *key = g_strdup_printf("%d/%s", f->broker, f->file);
    pthread_mutex_lock(&s->lock);
    bool known = g_strcmp0(g_hash_table_lookup(s->faults, key), why) == 0;
    if (!known)
        g_hash_table_replace(s->faults, g_steal_pointer(&key), g_strdup(why));
    pthread_mutex_unlock(&s->lock);
    return !known;
}

const void *await_own_broker(struct state_file *f, Request *r)
{
    query_wait(f->query, r);
    if (is_news(f, r->why) && !r->response)
        query_fail(f->query, r->err, "cannot query broker %d: %s", f->broker, r->why);
    query_fail_with(f->query, (struct failure){.err = r->err});
    return r->response;
}

bool check_own_broker(struct state_file *f, int code)
{
    int err = code == KERR_INVALID_TOPIC_EXCEPTION ? ENOENT : error_meaning(code).err; /* no file has such a name */
    if (code != KERR_NONE)
        query_fail(f->query, err != 0 ? err : EIO, "broker %d returned %s", f->broker, kafka_error_name(code));
    return code == KERR_NONE;
}
