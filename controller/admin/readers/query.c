#include "controller/admin/readers/query.h"

#include <errno.h>
#include <string.h>
#include "controller/remote/client/results.h"
#include "fs/base/clock.h"
#include "fs/tree/path.h"

void query_init(struct query *q, struct readers *readers, const char *path)
{
    *q = (struct query){.readers = readers,
            .reader = readers->reader,
            .tree = readers->config.tree,
            .kind = readers->config.source.kind,
            .kraft = readers_is_kraft(readers),
            .path = path,
            .began_ms = monotonic_ms(),
            .epoch = NO_EPOCH,
            .memory = arena_new(),
            .requests = request_list_new()};
}

void query_forget_facts(struct query *q)
{
    g_clear_pointer(&q->reread, g_hash_table_unref);
    g_clear_pointer(&q->settings, g_hash_table_unref);
    g_clear_pointer(&q->quorum, request_free);
    g_clear_pointer(&q->trial_topic, request_free);
}

void query_clear(struct query *q)
{
    query_forget_facts(q);
    for (guint k = 0; k < q->requests->len; k++) /* a request in flight may point into another's memory */
        request_wait(q->requests->pdata[k]);
    g_ptr_array_unref(q->requests);
    g_clear_pointer(&q->warnings, g_ptr_array_unref);
    arena_free(q->memory);
}

struct source_health query_health(const struct query *q)
{
    const struct source_port *source = &q->readers->config.source;
    return source->health ? source->health(source->ctx) : (struct source_health){.up = true};
}

/* ---- failures ---- */

G_GNUC_PRINTF(2, 0) static const char *format(struct query *q, const char *fmt, va_list args)
{
    g_autofree char *text = g_strdup_vprintf(fmt, args);
    return arena_text(q->memory, text, strlen(text));
}

const char *query_format(struct query *q, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    const char *text = format(q, fmt, args);
    va_end(args);
    return text;
}

void query_fail(struct query *q, int err, const char *fmt, ...)
{
    if (q->failure.err != 0)
        return;
    va_list args;
    va_start(args, fmt);
    q->failure = (struct failure){err, format(q, fmt, args)};
    va_end(args);
}

struct failure query_take_failure(struct query *q)
{
    struct failure failure = q->failure;
    q->failure = (struct failure){0};
    return failure;
}

void query_fail_with(struct query *q, struct failure failure)
{
    if (q->failure.err == 0)
        q->failure = failure;
}

void query_pause(int earlier)
{
    g_usleep((100 * G_TIME_SPAN_MILLISECOND) << earlier);
}

void query_keep_warnings(struct query *q)
{
    if (!q->warnings)
        q->warnings = g_ptr_array_new();
}

void query_log(struct query *q, int err, const char *fmt, ...)
{
    /* A stat is quiet, but still writes its warnings: the read that follows reuses its text, and runs no query. */
    if (err != 0 && q->quiet)
        return;
    if (q->readers->config.client && client_is_stopping(q->readers->config.client))
        return;
    va_list args;
    va_start(args, fmt);
    if (err == 0 && q->warnings)
        g_ptr_array_add(q->warnings, (char *)format(q, fmt, args));
    else
        journal_error_va(q->readers->config.errors, err, q->path, fmt, args);
    va_end(args);
}

/* Reasons that differ only in a number, such as a broker's id, count as one. */
static bool was_reported(struct readers *readers, const char *why)
{
    char *key = g_strdup(why), *end = key;
    for (const char *c = why; *c; c++)
        if (!g_ascii_isdigit(*c))
            *end++ = *c;
    *end = '\0';
    pthread_mutex_lock(&readers->lock);
    bool is_new = g_hash_table_add(readers->warned, key);
    pthread_mutex_unlock(&readers->lock);
    return !is_new;
}

void query_tolerate(struct query *q, const char *fields)
{
    struct failure failure = query_take_failure(q);
    if (failure.err == EOPNOTSUPP && !q->warnings && was_reported(q->readers, failure.why))
        return;
    if (failure.err != 0 && failure.err != ESHUTDOWN)
        query_log(q, 0, "some %s are unknown: %s", fields, failure.why);
}

void query_require_current(struct query *q, bool reassuring)
{
    const struct source_port *source = &q->readers->config.source;
    if (query_health(q).up)
        return;
    g_autofree char *status = source->status(source->ctx);
    if (q->kind.live || reassuring)
        query_fail(q, ETIMEDOUT, "the present state is unknown: %s", status);
    else
        query_log(q, 0, "this may be out of date: %s", status);
}

/* ---- the set of brokers ---- */

GArray *query_brokers(const struct query *q)
{
    GArray *ids = lookup_brokers(q->tree);
    if (q->metadata)
        WIRE_FOREACH (b, q->metadata->Brokers)
            if (!g_array_binary_search(ids, &b->NodeId, id_compare, NULL))
                g_array_sort(g_array_append_val(ids, b->NodeId), id_compare);
    return ids;
}

static void add_replicas(struct mirror *tree, const char *topic, GHashTable *ids)
{
    g_autoptr(TopicAssignment) a = topic_assignment_read(tree, topic, NULL);
    for (guint p = 0; a && p < a->partitions->len; p++) {
        const struct broker_ids *replicas = g_array_index(a->partitions, struct partition_assignment, p).replicas;
        for (uint32_t k = 0; k < replicas->n; k++)
            g_hash_table_add(ids, GINT_TO_POINTER(replicas->id[k]));
    }
}

GHashTable *brokers_with_replicas(struct mirror *tree)
{
    GHashTable *ids = g_hash_table_new(NULL, NULL);
    g_autoptr(GPtrArray) topics = mirror_children(tree, "/brokers/topics");
    for (guint k = 0; topics && k < topics->len; k++)
        add_replicas(tree, topics->pdata[k], ids);
    return ids;
}

static GArray *find_down(struct mirror *tree)
{
    g_autoptr(GHashTable) ids = brokers_with_replicas(tree);
    g_autoptr(GPtrArray) known = mirror_children(tree, "/kraft/brokers");
    g_autoptr(GArray) running = lookup_brokers(tree);
    int32_t id;
    for (guint k = 0; known && k < known->len; k++)
        if (path_number(known->pdata[k], &id))
            g_hash_table_add(ids, GINT_TO_POINTER(id));
    for (guint k = 0; k < running->len; k++)
        g_hash_table_remove(ids, GINT_TO_POINTER(g_array_index(running, int32_t, k)));
    return ids_sorted_keys(ids);
}

GArray *brokers_down(const struct query *q)
{
    struct readers *readers = q->readers;
    pthread_mutex_lock(&readers->lock);
    int64_t zxid = mirror_zxid(q->tree);
    if (!readers->down || readers->down_zxid != zxid) {
        g_clear_pointer(&readers->down, g_array_unref);
        readers->down = find_down(q->tree);
        readers->down_zxid = zxid;
    }
    GArray *down = g_array_copy(readers->down);
    pthread_mutex_unlock(&readers->lock);
    return down;
}

bool broker_is_fenced(const struct query *q, int32_t broker)
{
    if (!q->kind.remote_brokers || lookup_is_registered(q->tree, broker) || !q->kraft)
        return false;
    g_autoptr(GArray) down = brokers_down(q);
    return g_array_binary_search(down, &broker, id_compare, NULL);
}

/* ---- requests ---- */

static void send_once(struct query *q, int32_t broker, Request *r)
{
    r->question.cutoff_ms = q->deadline_ms;
    request_send_to_known(r, q->readers->config.client, q->tree, q->metadata, broker);
}

/* A small request is sent before one with a long timeout. If the broker is silent, both then fail after the short
 * timeout. */
static void send_to(struct query *q, int32_t broker, Request *r)
{
    if (r->question.timeout_ms == 0 && client_awaits_slow_responses(q->readers->config.client))
        r->question.timeout_ms = CLIENT_LARGE_RESPONSE;
    if (r->question.timeout_ms > CLIENT_SILENCE_MS) {
        Request *ping = metadata_request();
        g_ptr_array_add(q->requests, ping);
        send_once(q, broker, ping);
    }
    send_once(q, broker, r);
}

Request *query_send(struct query *q, int32_t broker, Request *r)
{
    g_ptr_array_add(q->requests, r);
    send_to(q, broker, r);
    return r;
}

void query_prepare_brokers(struct query *q)
{
    g_autoptr(GArray) brokers = q->kind.remote_brokers ? lookup_brokers(q->tree) : NULL;
    for (guint k = 0; brokers && k < brokers->len; k++) {
        Request *ping = metadata_request();
        request_detach(ping);
        request_send_to(ping, q->readers->config.client, q->tree, g_array_index(brokers, int32_t, k));
    }
}

const void *query_wait(struct query *q, Request *r)
{
    return request_wait_offered(r, q->readers->config.client, &q->permissions);
}

const void *query_response(struct query *q, Request *r)
{
    if (!query_wait(q, r))
        query_fail(q, r->err, "%s to broker %d failed: %s", r->question.request->name, r->broker, r->why);
    return r->response;
}

bool query_check(struct query *q, const Request *r, int code, const char *type, const char *name)
{
    if (code == KERR_NONE)
        return true;
    struct error_meaning m = error_meaning(code);
    /* The file's lookup has succeeded, so a missing resource was deleted just now. Report that as temporary. */
    int err = m.err == ENOENT || m.err == EAGAIN ? EBUSY : m.err;
    query_fail(q, err != 0 ? err : EIO, "%s to broker %d failed for %s %s with error %d: %s", r->question.request->name,
            r->broker, type, name, code, m.hint ? m.hint : kafka_error_name(code));
    return false;
}

/* Returns a broker that responds, or -1. All are pinged at once, because each silent one costs a timeout. */
static int32_t find_responding(struct query *q, const GArray *brokers)
{
    g_autoptr(GPtrArray) pings = g_ptr_array_new();
    for (guint k = 0; k < brokers->len; k++)
        g_ptr_array_add(pings, query_send(q, g_array_index(brokers, int32_t, k), metadata_request()));
    for (guint k = 0; k < pings->len; k++)
        if (request_wait(pings->pdata[k]))
            return g_array_index(brokers, int32_t, k);
    return -1;
}

const void *query_ask_any(struct query *q, Request *r, int32_t except)
{
    g_autoptr(GArray) brokers = query_brokers(q);
    guint position;
    if (g_array_binary_search(brokers, &except, id_compare, &position))
        g_array_remove_index(brokers, position);
    if (brokers->len == 0) {
        request_free(r);
        query_fail(q, ETIMEDOUT, "no broker is running");
        return NULL;
    }
    if (!request_wait(query_send(q, g_array_index(brokers, int32_t, 0), r))) {
        int32_t other = find_responding(q, g_array_remove_index(brokers, 0));
        if (other >= 0)
            send_to(q, other, r);
    }
    q->responder = r->broker;
    return query_response(q, r);
}
