#include "controller/admin/topics/awaited_deletions.h"

#include "controller/admin/topics/topics.h"
#include "fs/base/clock.h"
#include "fs/base/text.h"
#include "fs/base/worker.h"
#include "fs/tree/path.h"

/* The pause between two requests grows with the age of the deletion, because brokers log each refused validation. */
enum { MIN_PAUSE_MS = 5, MAX_PAUSE_MS = 200 };
/* The wait ends after this time, because no response reveals a stuck deletion, and `.state/settled` must not hang. */
enum { PATIENCE_MS = 30000 };

struct awaited_deletions {
    const struct admin *shared;
    struct settle *settle;
    struct worker *worker;
    atomic_bool is_closing;
};

struct deletion {
    char *topic;
    gen_t gen; /* from settle_hold_now(); `.state/settled` and the write block until it is released */
    int64_t began_ms;
};

/* Ends the wait for this deletion, and frees it. `why` is the reason for giving up, or NULL if the deletion is done. */
static void stop_waiting(struct awaited_deletions *d, struct deletion *deletion, const char *why)
{
    g_autofree char *path = path_join("/admin/delete_topics", deletion->topic);
    if (why && !d->is_closing)
        journal_error(
                d->shared->errors, 0, path, "the deletion has begun, but kafkafs cannot wait for its end: %s", why);
    settle_release(d->settle, deletion->gen);
    g_free(deletion->topic);
    g_free(deletion);
}

static Request *probe_request(const GPtrArray *deletions)
{
    static int32_t same_broker_twice[] = {0, 0};
    Request *r = request_new(&CreateTopicsRequest_message, VALIDATE_VERSION);
    struct CreateTopicsRequest *body = r->body;
    g_autoptr(GHashTable) names = text_set_new(); /* Kafka refuses a name that a request has twice. */
    body->validateOnly = true;
    for (guint i = 0; i < deletions->len; i++) {
        const struct deletion *deletion = deletions->pdata[i];
        if (!g_hash_table_add(names, g_strdup(deletion->topic)))
            continue;
        struct CreateTopicsRequest_CreatableTopic *topic = wire_add(r->memory, body->Topics);
        topic->Name = request_text(r, deletion->topic);
        topic->NumPartitions = topic->ReplicationFactor = -1;
        *wire_add(r->memory, topic->Assignments) =
                (struct CreateTopicsRequest_CreatableReplicaAssignment){0, {.items = same_broker_twice, .n = 2}};
    }
    return r;
}

/* Ends the wait for this deletion, or queues it for the next request. `result` is NULL if `r` has none for it. */
static void handle_probe_result(
        struct awaited_deletions *d, struct deletion *deletion, Request *r, const struct result *result)
{
    bool is_free = result && (result->code == KERR_INVALID_REPLICA_ASSIGNMENT || result->code == KERR_NONE);
    bool was_created_again = topic_count_partitions(d->shared->mirror, deletion->topic) > 0;
    if (is_free || was_created_again) {
        stop_waiting(d, deletion, NULL);
    } else if (!result) {
        stop_waiting(d, deletion, r->response ? "the response to CreateTopics lacks the topic" : r->why);
    } else if (result->code != KERR_TOPIC_ALREADY_EXISTS) {
        request_check(r, result->code, result->message);
        stop_waiting(d, deletion, r->why);
    } else if (d->is_closing || monotonic_ms() - deletion->began_ms >= PATIENCE_MS) {
        stop_waiting(d, deletion, "the name is still taken, so the deletion may be stuck; a mount of zk:// shows why");
    } else {
        worker_add(d->worker, deletion);
    }
}

static void pause_before_probe(const GPtrArray *deletions)
{
    int64_t newest_ms = 0;
    for (guint i = 0; i < deletions->len; i++)
        newest_ms = MAX(newest_ms, ((const struct deletion *)deletions->pdata[i])->began_ms);
    int64_t pause_ms = (monotonic_ms() - newest_ms) / 2;
    g_usleep((gulong)CLAMP(pause_ms, MIN_PAUSE_MS, MAX_PAUSE_MS) * 1000);
}

static void probe(void *awaited_deletions, GPtrArray *deletions)
{
    struct awaited_deletions *d = awaited_deletions;
    pause_before_probe(deletions);
    __attribute__((cleanup(write_end))) struct write_context w;
    write_begin(d->shared, &w, NULL, NULL);
    const struct route route = query_route(w.query, TO_CONTROLLER);
    g_autoptr(Request) r = probe_request(deletions);
    g_autoptr(GArray) results = request_call(r, &route) ? request_results(r) : NULL;
    g_autoptr(GHashTable) by_topic = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; results && i < results->len; i++) {
        struct result *result = &g_array_index(results, struct result, i);
        if (result->topic)
            g_hash_table_insert(by_topic, (char *)result->topic, result);
    }
    for (guint i = 0; i < deletions->len; i++) {
        struct deletion *deletion = deletions->pdata[i];
        handle_probe_result(d, deletion, r, g_hash_table_lookup(by_topic, deletion->topic));
    }
}

void awaited_deletions_add(struct awaited_deletions *d, const char *topic)
{
    struct deletion *deletion = g_new(struct deletion, 1);
    *deletion = (struct deletion){g_strdup(topic), settle_hold_now(d->settle), monotonic_ms()};
    if (worker_add(d->worker, deletion) != 0)
        stop_waiting(d, deletion, "cannot start a thread");
}

struct awaited_deletions *awaited_deletions_new(const struct admin *shared, struct settle *settle)
{
    struct awaited_deletions *d = g_new0(struct awaited_deletions, 1);
    d->shared = shared;
    d->settle = settle;
    d->worker = worker_new("deletions", probe, d);
    return d;
}

void awaited_deletions_free(struct awaited_deletions *d)
{
    if (!d)
        return;
    d->is_closing = true;
    worker_free(d->worker);
    g_free(d);
}
