#include "controller/admin/ensemble/awaited.h"

#include <string.h>
#include "controller/kafka/lookup.h"
#include "controller/kafka/move.h"
#include "controller/admin/ensemble/verdict.h"
#include "fs/base/sleeper.h"
#include "fs/tree/path.h"

#define TICK_US 500000
#define TOPICS "/brokers/topics"
#define MARKERS "/admin/delete_topics"
#define PLAN "/admin/reassign_partitions"
#define ELECTION "/admin/preferred_replica_election"

enum request_type { REQUEST_NONE, REQUEST_TOPIC, REQUEST_DELETION, REQUEST_PLAN, REQUEST_ELECTION, REQUEST_FAILOVER };

static const char *const undone[] = {
        [REQUEST_TOPIC] = "created the partition states",
        [REQUEST_DELETION] = "deleted the topic",
        [REQUEST_PLAN] = "carried out the plan",
        [REQUEST_ELECTION] = "finished the election",
        [REQUEST_FAILOVER] = "been elected",
};

struct request {
    char *path;
    enum request_type type;
    enum verdict verdict;
    gen_t gen; /* that it holds; 0: none */
    int64_t made_ms, progress_ms;
    GHashTable *changed; /* paths whose change has counted as progress */
    GHashTable *states;  /* paths of the partition states that the verdict depends on */
    GArray *entries;     /* plan, election: struct reassignment_entry; NULL if it cannot be parsed */
    GHashTable *topics;  /* the names in `entries` */
    bool is_of_others;   /* plan: it lists only the moves of other clients */
};

struct awaited {
    struct awaited_mount mount;
    int64_t (*now_ms)(void);
    pthread_t thread;
    bool started;
    pthread_mutex_t lock; /* protects all below */
    struct sleeper sleeper;
    bool stopping;
    GHashTable *requests;    /* path -> struct request */
    GHashTable *own_moves;   /* moves_by_name_new(); NULL: all that a plan of this mount lists */
    unsigned held;           /* how many of them hold the barrier */
    int64_t disconnected_ms; /* -1: connected */
    int64_t served_ms;       /* the lowest made_ms of those with progress since the last tick; INT64_MAX: none */
    gen_t cause;             /* during a feed: the oldest generation that the commit concerns, held */
};

/* ---- one request ---- */

static enum request_type type_of(const char *path)
{
    return path_child_of(path, TOPICS)        ? REQUEST_TOPIC
           : path_child_of(path, MARKERS)     ? REQUEST_DELETION
           : strcmp(path, PLAN) == 0          ? REQUEST_PLAN
           : strcmp(path, ELECTION) == 0      ? REQUEST_ELECTION
           : strcmp(path, "/controller") == 0 ? REQUEST_FAILOVER
                                              : REQUEST_NONE;
}

static struct request *request_new(const char *path)
{
    struct request *r = g_new0(struct request, 1);
    r->path = g_strdup(path);
    r->type = type_of(path);
    r->changed = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    r->states = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    r->topics = g_hash_table_new(g_str_hash, g_str_equal);
    return r;
}

static void keep_own_moves(const struct awaited *a, struct request *r)
{
    g_autoptr(GArray) all = g_steal_pointer(&r->entries);
    r->entries = reassignment_list_new();
    for (guint i = 0; i < all->len; i++) {
        const struct reassignment_entry *e = &g_array_index(all, struct reassignment_entry, i);
        g_autofree char *name = e->why ? NULL : partition_name(e->topic, e->partition);
        const struct broker_ids *target = name ? g_hash_table_lookup(a->own_moves, name) : NULL;
        if (target && broker_ids_equal(target, e->replicas))
            reassignment_add(r->entries, e->topic, e->partition, e->replicas);
    }
    r->is_of_others = all->len > 0 && r->entries->len == 0;
}

static void read_entries(const struct awaited *a, struct request *r, const struct bytes *data)
{
    g_hash_table_remove_all(r->topics);
    if (r->entries)
        g_array_unref(r->entries);
    r->entries = NULL;
    r->is_of_others = false;
    bool is_plan = r->type == REQUEST_PLAN && reassignment_decode(data, &r->entries, NULL, NULL);
    if (is_plan && a->own_moves)
        keep_own_moves(a, r);
    if (is_plan || (r->type == REQUEST_ELECTION && partition_list_decode(data, &r->entries, NULL)))
        for (guint i = 0; i < r->entries->len; i++)
            g_hash_table_add(r->topics, g_array_index(r->entries, struct reassignment_entry, i).topic);
}

static void request_free(void *request)
{
    struct request *r = request;
    g_hash_table_unref(r->changed);
    g_hash_table_unref(r->states);
    g_hash_table_unref(r->topics);
    if (r->entries)
        g_array_unref(r->entries);
    g_free(r->path);
    g_free(r);
}

static enum verdict verdict_of(struct mirror *m, struct request *r)
{
    g_hash_table_remove_all(r->states);
    if (r->type == REQUEST_FAILOVER)
        return verdict_of_failover(m);
    if (!mirror_exists(m, r->path) || r->is_of_others)
        return VERDICT_DONE;
    enum verdict verdict = r->type == REQUEST_TOPIC      ? verdict_of_topic(m, path_name(r->path), r->states)
                           : r->type == REQUEST_DELETION ? verdict_of_deletion(m, path_name(r->path))
                           : r->type == REQUEST_PLAN     ? verdict_of_plan(m, r->entries, r->states)
                                                         : VERDICT_DUE;
    return mirror_exists(m, "/controller") ? verdict : MIN(verdict, VERDICT_BLOCKED);
}

/* A move can take hours, so no write waits for it. */
static gen_t held_by(const struct request *r)
{
    return r->type == REQUEST_PLAN ? settle_background(r->gen) : r->gen;
}

static void release(struct awaited *a, struct request *r)
{
    if (r->gen == 0)
        return;
    settle_release(a->mount.settle, held_by(r));
    r->gen = 0;
    a->held--;
}

/* Whoever waits for the request also waits for what follows from this commit, such as its kernel notices. */
static void inherit_generation(struct awaited *a, const struct request *r)
{
    if (r->gen == 0 || r->gen >= a->cause)
        return;
    settle_hold(a->mount.settle, r->gen);
    settle_release(a->mount.settle, a->cause);
    a->cause = r->gen;
}

/* `restart`: wait anew even if the verdict stays the same. Frees a request that is done. */
static void judge(struct awaited *a, struct request *r, bool restart)
{
    enum verdict before = r->verdict;
    inherit_generation(a, r);
    r->verdict = verdict_of(a->mount.mirror, r);
    if (r->verdict < VERDICT_DUE) {
        release(a, r);
    } else if (restart || r->verdict != before) {
        r->progress_ms = a->now_ms();
        if (r->gen == 0) {
            r->gen = a->cause;
            settle_hold(a->mount.settle, held_by(r));
            a->held++;
        }
    }
    if (r->verdict == VERDICT_DONE)
        g_hash_table_remove(a->requests, r->path);
}

static void judge_all(struct awaited *a, bool restart)
{
    g_autoptr(GList) all = g_hash_table_get_values(a->requests);
    for (const GList *l = all; l; l = l->next)
        judge(a, l->data, restart);
}

/* ---- changes ---- */

/* A node's data changes count once, so that a flapping ISR cannot keep an ignored request alive. */
static void note_progress(struct awaited *a, struct request *r, const struct change *c)
{
    if (c->type == NODE_DATA_CHANGED && !g_hash_table_add(r->changed, g_strdup(c->path)))
        return;
    r->progress_ms = a->now_ms();
    if (r->verdict == VERDICT_DUE)
        a->served_ms = MIN(a->served_ms, r->made_ms);
}

static void request_changed(struct awaited *a, const struct change *c, bool own)
{
    struct request *r = g_hash_table_lookup(a->requests, c->path);
    if (!r && !own)
        return;
    if (!r) {
        r = request_new(c->path);
        g_hash_table_insert(a->requests, r->path, r);
    }
    if (own)
        r->made_ms = a->now_ms();
    else
        note_progress(a, r, c);
    if (c->type != NODE_DELETED)
        read_entries(a, r, c->data);
    judge(a, r, true);
}

/* Judging reads the whole assignment, so a change below a topic causes it only where the verdict can change. */
static bool needs_judging(struct request *r, const struct change *c)
{
    if (type_of(c->path) != REQUEST_NONE)
        return true;
    if (r->type == REQUEST_PLAN)
        return g_hash_table_contains(r->states, c->path);
    return g_hash_table_remove(r->states, c->path) && g_hash_table_size(r->states) == 0;
}

/* A topic's node, a node below it, or its delete marker has changed. */
static void topic_changed(struct awaited *a, const struct change *c, bool own)
{
    g_autofree char *topic = path_component(c->path, 2);
    if (!topic)
        return;
    g_autofree char *node = path_join(TOPICS, topic), *marker = path_join(MARKERS, topic);
    /* The plan comes first: a deletion that waited for the move continues with its generation. */
    const char *const paths[] = {PLAN, ELECTION, node, marker};
    for (size_t i = 0; i < G_N_ELEMENTS(paths); i++) {
        struct request *r = g_hash_table_lookup(a->requests, paths[i]);
        if (!r || strcmp(r->path, c->path) == 0)
            continue;
        if ((r->type == REQUEST_PLAN || r->type == REQUEST_ELECTION) && !g_hash_table_contains(r->topics, topic))
            continue;
        inherit_generation(a, r);
        if (!own)
            note_progress(a, r, c);
        if (needs_judging(r, c))
            judge(a, r, false);
    }
}

static void apply(struct awaited *a, const struct change *c, bool own)
{
    if (g_hash_table_size(a->requests) > 0 && (path_is_under(c->path, TOPICS) || path_child_of(c->path, MARKERS)))
        topic_changed(a, c, own);
    if (type_of(c->path) != REQUEST_NONE)
        request_changed(a, c, own);
    if (strcmp(c->path, "/controller") == 0) /* a new controller reads every request */
        judge_all(a, true);
    else if (path_child_of(c->path, "/brokers/ids"))
        judge_all(a, false);
}

gen_t awaited_feed(struct awaited *a, const struct commit *commit)
{
    pthread_mutex_lock(&a->lock);
    bool idle = a->held == 0;
    a->cause = commit->gen;
    settle_hold(a->mount.settle, a->cause);
    for (size_t i = 0; i < commit->n_changes; i++)
        apply(a, &commit->changes[i], commit->txn != NULL);
    gen_t cause = a->cause;
    if (idle && a->held > 0)
        sleeper_wake(&a->sleeper, &a->lock);
    else
        pthread_mutex_unlock(&a->lock);
    return cause;
}

void awaited_add_moves(struct awaited *a, const GArray *moves)
{
    pthread_mutex_lock(&a->lock);
    if (!a->own_moves)
        a->own_moves = moves_by_name_new();
    for (guint i = 0; i < moves->len; i++) {
        const struct move *m = &g_array_index(moves, struct move, i);
        g_hash_table_replace(a->own_moves, partition_name(m->topic, m->partition), broker_ids_ref(m->target));
    }
    g_autoptr(Bytes) listing = lookup_data(a->mount.mirror, PLAN);
    a->cause = settle_hold_now(a->mount.settle);
    request_changed(a,
            &(struct change){.type = listing ? NODE_DATA_CHANGED : NODE_DELETED, .path = PLAN, .data = listing}, true);
    settle_release(a->mount.settle, a->cause);
    sleeper_wake(&a->sleeper, &a->lock);
}

/* ---- time ---- */

void awaited_connection(struct awaited *a, bool connected)
{
    pthread_mutex_lock(&a->lock);
    if (connected) {
        a->disconnected_ms = -1;
        a->cause = settle_hold_now(a->mount.settle);
        judge_all(a, true);
        settle_release(a->mount.settle, a->cause);
    } else if (a->disconnected_ms < 0) {
        a->disconnected_ms = a->now_ms();
    }
    sleeper_wake(&a->sleeper, &a->lock);
}

static void expire_request(struct awaited *a, struct request *r, int64_t now)
{
    /* It may be queued behind the requests that the controller is serving, unless those came much later. */
    if (a->served_ms < r->made_ms + AWAITED_TIMEOUT_MS)
        r->progress_ms = now;
    if (r->gen == 0 || r->verdict != VERDICT_DUE || now - r->progress_ms < AWAITED_TIMEOUT_MS)
        return;
    journal_error(a->mount.errors, 0, r->path,
            "the controller has not %s and has made no progress for %d seconds, so .state/settled stops waiting; "
            "see .state/check and the controller's log",
            undone[r->type], AWAITED_TIMEOUT_MS / 1000);
    release(a, r);
}

static void release_all(struct awaited *a)
{
    g_autoptr(GList) all = g_hash_table_get_values(a->requests);
    for (const GList *l = all; l; l = l->next)
        release(a, l->data);
}

void awaited_expire(struct awaited *a)
{
    pthread_mutex_lock(&a->lock);
    int64_t now = a->now_ms();
    if (a->disconnected_ms < 0) {
        g_autoptr(GList) all = g_hash_table_get_values(a->requests);
        for (const GList *l = all; l; l = l->next)
            expire_request(a, l->data, now);
    } else if (now - a->disconnected_ms >= AWAITED_OUTAGE_MS) {
        release_all(a);
    }
    a->served_ms = INT64_MAX;
    pthread_mutex_unlock(&a->lock);
}

/* False: the thread must end. */
static bool wait_for_tick(struct awaited *a)
{
    pthread_mutex_lock(&a->lock);
    if (!a->stopping)
        sleeper_wait(&a->sleeper, &a->lock, a->held > 0 ? g_get_monotonic_time() + TICK_US : -1);
    bool stopping = a->stopping;
    pthread_mutex_unlock(&a->lock);
    return !stopping;
}

static void *run(void *awaited)
{
    pthread_setname_np(pthread_self(), "awaited");
    while (wait_for_tick(awaited))
        awaited_expire(awaited);
    return NULL;
}

/* ---- life ---- */

struct awaited *awaited_new(const struct awaited_mount *mount, int64_t (*now_ms)(void))
{
    struct awaited *a = g_new(struct awaited, 1);
    *a = (struct awaited){.mount = *mount, .now_ms = now_ms, .disconnected_ms = -1, .served_ms = INT64_MAX};
    a->requests = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, request_free);
    pthread_mutex_init(&a->lock, NULL);
    sleeper_init(&a->sleeper);
    return a;
}

int awaited_start(struct awaited *a)
{
    int err = pthread_create(&a->thread, NULL, run, a);
    a->started = err == 0;
    return -err;
}

void awaited_stop(struct awaited *a)
{
    if (!a || !a->started)
        return;
    pthread_mutex_lock(&a->lock);
    a->stopping = true;
    sleeper_wake(&a->sleeper, &a->lock);
    pthread_join(a->thread, NULL);
    a->started = false;
}

void awaited_free(struct awaited *a)
{
    if (!a)
        return;
    awaited_stop(a);
    release_all(a);
    g_hash_table_unref(a->requests);
    g_clear_pointer(&a->own_moves, g_hash_table_unref);
    sleeper_destroy(&a->sleeper);
    pthread_mutex_destroy(&a->lock);
    g_free(a);
}
