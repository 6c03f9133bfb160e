#include "controller/admin/moves/pacer.h"

#include <errno.h>
#include "controller/kafka/dialect.h"
#include "controller/kafka/own_moves.h"
#include "fs/base/text.h"

enum {
    MIN_POLL_MS = 100,
    BUSY_POLL_MS = 500,   /* The longest pause while a move waits for one that copies. */
    IDLE_POLL_MS = 2000,  /* The longest pause otherwise. */
    UNSEEN_MS = 35000,    /* A requested move shows in the tree within this time, or is no longer waited for. */
    QUICK_MOVE_MS = 1000, /* A move with few messages ends within this time. */
    RETRY_MS = 500,
    MAX_RETRY_MS = 5000,
    PATIENCE_MS = 20000, /* `.state/settled` waits this long while moves cannot be started. */
    MAX_CONFLICTS = 100,
};

/* Logs a line only once, because the pacer would otherwise repeat it for each batch. */
G_GNUC_PRINTF(3, 4) static void report_once(struct reconciler *r, int err, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    char *line = g_strdup_vprintf(fmt, args);
    va_end(args);
    if (g_hash_table_add(r->reported, line))
        r->config.report(r->config.ctx, err, REASSIGN_PARTITIONS, line);
}

static void skip(struct reconciler *r, const struct waiting_move *m, int err, const char *why)
{
    g_autofree char *line = g_strdup_printf("the waiting move of %s-%d was skipped: %s", m->topic, m->partition, why);
    r->config.report(r->config.ctx, err, REASSIGN_PARTITIONS, line);
    r->skipped++;
    move_queue_remove(&r->queue, m->topic, m->partition);
}

void pacer_wake(struct reconciler *r, int64_t now_ms)
{
    struct pacer *p = &r->pacer;
    if (!p->is_active && r->queue.moves.length > 0) {
        *p = (struct pacer){.is_active = true, .started_ms = now_ms, .copying_ms = now_ms, .healthy_ms = now_ms};
        g_hash_table_remove_all(r->reported);
        g_array_set_size(r->awaited, 0);
    }
    p->has_news = p->is_active;
}

int64_t pacer_busy_until(const struct reconciler *r)
{
    return r->config.kind.remote_brokers && r->queue.waiting > 0 ? r->pacer.started_ms + QUICK_MOVE_MS : 0;
}

static int last_error(const struct pacer *p)
{
    return p->read_err != 0 ? p->read_err : p->start_err;
}

int pacer_failure(const struct reconciler *r)
{
    return r->pacer.is_blocked && r->queue.waiting > 0 ? last_error(&r->pacer) : 0;
}

struct slots pacer_slots(const struct reconciler *r, int64_t now_ms)
{
    g_autoptr(GArray) running = started_moves_running(&r->started, r->config.tree, now_ms);
    return slots_count(r->config.tree, r->limits.max_moves, running);
}

/* ---- results ---- */

void pacer_read(struct reconciler *r, struct read_result result, int64_t now_ms)
{
    struct pacer *p = &r->pacer;
    p->read_err = result.err;
    p->read_work_ms = result.work_ms;
    p->read_ms = now_ms;
    p->has_news = p->is_active;
}

static void note_started(struct reconciler *r, const GPtrArray *moves, const struct start_result *result)
{
    g_auto(GStrv) warnings = g_strsplit(result->text ? result->text : "", "\n", -1);
    for (char **line = warnings; *line; line++)
        report_once(r, 0, "%s", *line);
    for (guint i = 0; i < moves->len; i++) {
        if (result->why_stale[i])
            skip(r, moves->pdata[i], ECANCELED, result->why_stale[i]);
        else
            move_queue_mark_started(&r->queue, moves->pdata[i]);
    }
}

void pacer_started(struct reconciler *r, const GPtrArray *moves, const struct start_result *result, int64_t now_ms)
{
    struct pacer *p = &r->pacer;
    const char *why = result->text ? result->text : g_strerror(result->err);
    p->has_news = true;
    if (result->outcome == START_CONFLICT && ++p->failed_starts < MAX_CONFLICTS)
        return;
    if (result->outcome == START_CONFLICT || result->outcome == START_FAILED) {
        report_once(r, result->err, "cannot start the waiting moves, and will try again: %s", why);
        p->start_err = result->err;
        p->retry_ms = now_ms + MIN(RETRY_MS << MIN(p->failed_starts, 4), MAX_RETRY_MS);
        p->failed_starts++;
        return;
    }
    p->start_err = 0;
    p->failed_starts = 0;
    if (result->outcome == START_DONE) {
        note_started(r, moves, result);
        p->started_ms = p->copying_ms = now_ms;
        p->max_batch = p->max_batch > moves->len ? 0 : 2 * p->max_batch;
    } else if (moves->len == 1) {
        skip(r, moves->pdata[0], result->err, why);
    } else {
        p->max_batch = moves->len / 2;
    }
}

/* ---- how long `.state/settled` waits ---- */

void pacer_await_running(struct reconciler *r, int64_t now_ms)
{
    if (!r->config.kind.remote_brokers || !r->pacer.is_active)
        return;
    g_autoptr(GArray) running = started_moves_running(&r->started, r->config.tree, now_ms);
    for (guint i = 0; i < running->len; i++) {
        const struct reassignment_entry *e = &g_array_index(running, struct reassignment_entry, i);
        reassignment_add(r->awaited, e->topic, e->partition, e->replicas);
    }
    reassignment_keep_last(r->awaited);
}

/* Returns whether any of the `entries` is making progress, and removes those that have ended. */
static bool any_goes_on(struct reconciler *r, GArray *entries, int64_t now_ms)
{
    struct own_moves moves = {.entries = entries, .copying_ms = r->pacer.copying_ms};
    bool goes_on = own_moves_pending(&moves, r->config.tree, now_ms);
    r->pacer.copying_ms = moves.copying_ms;
    return goes_on;
}

static bool is_copying(struct reconciler *r, int64_t now_ms)
{
    struct pacer *p = &r->pacer;
    if (!r->config.kind.remote_brokers || p->read_err != 0)
        return false;
    /* The controller stops listing a move a moment before the brokers learn of its end. */
    if (any_goes_on(r, r->awaited, now_ms))
        return true;
    /* admin/reassign_partitions lists a move before the topic's assignment shows it. */
    g_autoptr(GArray) running = started_moves_running(&r->started, r->config.tree, now_ms);
    guint counted = running->len;
    if (any_goes_on(r, running, now_ms))
        return true;
    return running->len < counted && p->start_err == 0 && now_ms - p->copying_ms < UNSEEN_MS;
}

/* Skips the waiting moves of deleted topics. A move is normally checked when it gets a slot, which never happens if it
 * waits behind moves that are stuck. */
static void skip_deleted(struct reconciler *r)
{
    g_autoptr(GPtrArray) waiting = move_queue_waiting(&r->queue);
    g_autoptr(GHashTable) topics = topic_cache_new();
    for (guint i = 0; i < waiting->len; i++) {
        const struct waiting_move *m = waiting->pdata[i];
        if (!lookup_topic_exists(r->config.tree, m->topic) || lookup_topic_is_marked(r->config.tree, m->topic))
            skip(r, m, ECANCELED, waiting_move_why_stale(m, r->config.tree, topics) ?: "its topic was deleted");
    }
}

/* Decides whether the plan is progressing or blocked. A plan that a failure holds up must not look as if it had
 * settled. */
static void judge_progress(struct reconciler *r, int64_t now_ms)
{
    struct pacer *p = &r->pacer;
    int err = last_error(p);
    bool copies = is_copying(r, now_ms), was_blocked = p->is_blocked;
    if (err == 0 || copies)
        p->healthy_ms = now_ms;
    p->is_progressing = copies || (err != 0 && now_ms - p->healthy_ms < PATIENCE_MS);
    if (!p->is_progressing && err == 0)
        skip_deleted(r);
    p->is_blocked = r->queue.waiting > 0 && !p->is_progressing;
    p->is_active = p->is_progressing || r->queue.moves.length > 0;
    if (!p->is_blocked || was_blocked || !r->config.kind.remote_brokers)
        return;
    g_autofree char *line = g_strdup_printf("%u moves are still waiting, because %s", r->queue.waiting,
            err != 0 ? "they cannot be started now: see .state/source and the lines above"
                     : "their brokers are down, or busy with moves that cannot go on");
    r->config.report(r->config.ctx, err, REASSIGN_PARTITIONS, line);
}

/* A move needs the brokers that it adds, and a leader to copy from. In ZooKeeper mode, it needs its whole target. Adds
 * those that are down to the set `down`, and returns whether there are any. */
static bool needs_dead_broker(
        struct mirror *tree, bool is_kraft, GHashTable *topics, const struct reassignment_entry *e, GHashTable *down)
{
    const struct partition_assignment *p = topic_cache_partition(topics, tree, e->topic, e->partition, NULL);
    g_autoptr(BrokerIds) origin = p ? broker_ids_without(p->replicas, p->adding) : NULL;
    g_autoptr(BrokerIds) added = p ? broker_ids_without(e->replicas, origin) : NULL;
    if (!p || added->n == 0)
        return false;
    const struct broker_ids *needed = is_kraft ? added : e->replicas;
    if (lookup_is_offline(tree, e->topic, e->partition))
        needed = p->replicas;
    bool any = false;
    for (uint32_t k = 0; k < needed->n; k++) {
        if (lookup_is_registered(tree, needed->id[k]))
            continue;
        g_hash_table_add(down, GINT_TO_POINTER(needed->id[k]));
        any = true;
    }
    return any;
}

char *pacer_dead_brokers(const struct reconciler *r, int64_t now_ms)
{
    struct mirror *tree = r->config.tree;
    if (r->queue.waiting == 0 &&
            (g_hash_table_size(r->started.moves) == 0 || !mirror_exists(tree, REASSIGN_PARTITIONS)))
        return NULL;
    g_autoptr(GArray) moves = started_moves_running(&r->started, tree, now_ms);
    g_autoptr(GHashTable) topics = topic_cache_new(), down = g_hash_table_new(NULL, NULL);
    g_autoptr(GPtrArray) names = g_ptr_array_new_with_free_func(g_free);
    move_queue_list(&r->queue, /* waiting= */ true, moves);
    bool is_kraft = dialect_of(tree).kraft;
    for (guint i = 0; i < moves->len; i++) {
        const struct reassignment_entry *e = &g_array_index(moves, struct reassignment_entry, i);
        if (needs_dead_broker(tree, is_kraft, topics, e, down))
            g_ptr_array_add(names, partition_name(e->topic, e->partition));
    }
    if (names->len == 0)
        return NULL;
    g_ptr_array_sort(names, text_compare);
    g_autoptr(GArray) ids = ids_sorted_keys(down);
    GString *line = g_string_new("the moves have not ended, because they wait for brokers that are down (");
    for (guint i = 0; i < ids->len; i++)
        g_string_append_printf(line, "%s%d", i > 0 ? "," : "", g_array_index(ids, int32_t, i));
    g_autofree char *list = moves_list(names);
    g_string_append_printf(line, "): %s", list);
    return g_string_free(line, FALSE);
}

/* ---- the next step ---- */

/* Returns when to poll next. Moves that have just begun may be small, so the first pause is short. It counts from their
 * start: a poll right after the start would find only the quickest move ended, and would split the next batch. Polling
 * takes at most a tenth of the time of the broker that responds. */
static int64_t next_read_ms(const struct reconciler *r)
{
    const struct pacer *p = &r->pacer;
    int64_t rest_ms = p->read_work_ms * 10, longest_ms = r->queue.waiting > 0 ? BUSY_POLL_MS : IDLE_POLL_MS;
    if (!r->config.kind.polled || p->is_blocked || p->read_err != 0)
        return p->read_ms + MAX(IDLE_POLL_MS, rest_ms);
    int64_t pause_ms = CLAMP((p->read_ms - p->started_ms) / 10, MIN_POLL_MS, longest_ms);
    return MAX(MAX(p->read_ms, p->started_ms) + pause_ms, p->read_ms + rest_ms);
}

/* Returns NULL if no move can start. */
static GPtrArray *choose_moves(struct reconciler *r, int64_t now_ms)
{
    struct pacer *p = &r->pacer;
    if (r->queue.waiting == 0)
        p->start_err = 0;
    if (r->queue.waiting == 0 || p->read_err != 0 || now_ms < p->retry_ms)
        return NULL;
    __attribute__((cleanup(slots_clear))) struct slots slots = pacer_slots(r, now_ms);
    g_autoptr(GPtrArray) chosen = move_queue_choose(&r->queue, r->config.tree, &slots);
    if (p->max_batch > 0 && chosen->len > p->max_batch)
        g_ptr_array_set_size(chosen, (gint)p->max_batch);
    if (chosen->len > 0)
        return g_steal_pointer(&chosen);
    p->start_err = 0;
    return NULL;
}

static int64_t next_retry_ms(const struct pacer *p)
{
    return p->start_err != 0 && p->read_err == 0 ? p->retry_ms : NEVER_MS;
}

struct step pacer_next(struct reconciler *r, int64_t now_ms)
{
    struct pacer *p = &r->pacer;
    if (p->is_active && now_ms >= next_read_ms(r))
        return (struct step){.type = STEP_READ};
    if (p->is_active && (p->has_news || now_ms >= next_retry_ms(p))) {
        p->has_news = false;
        move_queue_forget_begun(&r->queue, r->config.tree);
        GPtrArray *moves = choose_moves(r, now_ms);
        if (moves)
            return (struct step){.type = STEP_START, .items = moves};
        judge_progress(r, now_ms);
    }
    return (struct step){
            .type = STEP_WAIT, .until_ms = p->is_active ? MIN(next_read_ms(r), next_retry_ms(p)) : NEVER_MS};
}
