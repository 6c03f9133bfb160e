/* Schedules the cleanups of the throttle (see struct cleanup). */
#include "controller/admin/moves/throttle.h"
#include "fs/tree/path.h"

enum {
    /* Cleanups are also periodic, because a polled tree may be read only on demand, and a change of a config
     * does not count as news. */
    ROUTINE_MS = 2000,
    SHARED_ROUTINE_MS = 10000,
    MAX_PAUSE_MS = 60000,
    MAX_REST_MS = 1000,
    MAX_REFRESH_AGE_MS = 1000,
    MAX_DELAY_MS = 10000, /* Starting moves can delay a cleanup for at most this long. */
    MAX_ENDED = 200,      /* That delay also ends after this many more moves, or a topic's lists would grow too long. */
    MOVES_PER_MS = 100,   /* About this many moves can be compared with the tree in a millisecond. */
};

void throttle_set_rate(struct reconciler *r, struct throttle_rate rate)
{
    if (rate.bytes != r->limits.rate.bytes)
        g_clear_pointer(&r->backlogs.trends, g_hash_table_unref);
    r->limits.rate = rate;
    started_moves_renew(&r->started);
}

void throttle_forget_ended(struct reconciler *r, int64_t now_ms)
{
    started_moves_find_ended(&r->started, r->config.tree, &r->queue, now_ms, /* forget= */ true);
}

GPtrArray *throttle_update(struct reconciler *r, enum throttle_selection selection)
{
    g_autoptr(GArray) needs = started_moves_needs(&r->started, r->config.tree, r->limits.rate.bytes > 0);
    throttle_ledger_need(r->ledger, r->limits.rate.bytes, needs);
    return throttle_ledger_pending(r->ledger, selection);
}

/* A large plan causes an event for each of its partitions. Processing one compares all moves with the tree, so a pause
 * follows each time. */
void throttle_take_news(struct reconciler *r, int64_t now_ms)
{
    struct cleanup *c = &r->cleanup;
    if (throttle_ledger_is_empty(r->ledger) && !c->paths) {
        *c = (struct cleanup){0};
        return;
    }
    guint started = g_hash_table_size(r->started.moves);
    if (c->news != NEWS_NONE && !c->paths && now_ms >= c->rested_ms) {
        bool is_needed = c->wanted_ms != 0 || c->news == NEWS_URGENT || throttle_ledger_is_shared(r->ledger) ||
                         started_moves_find_ended(&r->started, r->config.tree, &r->queue, now_ms, /* forget= */ false);
        if (c->news == NEWS_URGENT)
            c->backoff_ms = 0;
        if (is_needed && c->wanted_ms == 0)
            c->wanted_ms = now_ms;
        c->rested_ms = now_ms + started / MOVES_PER_MS;
        c->news = NEWS_NONE;
    }
    if (c->wanted_ms != 0 && (now_ms - c->wanted_ms > MAX_DELAY_MS || started > r->started.remaining + MAX_ENDED))
        c->goes_first = true;
}

bool throttle_needs_refresh(const char *path, int64_t refreshed_ms, int64_t now_ms)
{
    return path_child_of(path, "/config/brokers") && now_ms - refreshed_ms > MAX_REFRESH_AGE_MS;
}

struct step throttle_next(struct reconciler *r, int64_t earliest_ms, int64_t now_ms)
{
    struct cleanup *c = &r->cleanup;
    if (c->paths && throttle_needs_refresh(c->paths->pdata[0], c->refreshed_ms, now_ms))
        return (struct step){.type = STEP_REFRESH};
    if (c->paths)
        return (struct step){.type = STEP_EDIT, .items = g_ptr_array_ref(c->paths)};
    if (throttle_ledger_is_empty(r->ledger))
        return (struct step){.type = STEP_WAIT, .until_ms = NEVER_MS};
    int64_t due_ms = MAX(c->wanted_ms != 0 ? 0 : c->routine_ms, earliest_ms);
    if (now_ms >= due_ms) {
        c->began_ms = now_ms;
        return (struct step){.type = STEP_REFRESH};
    }
    return (struct step){.type = STEP_WAIT, .until_ms = c->news != NEWS_NONE ? MIN(c->rested_ms, due_ms) : due_ms};
}

/* Periodic cleanups should take at most a fiftieth of the time, unless another client may be about to change a rate. */
static int64_t routine_pause_ms(const struct reconciler *r, int64_t work_ms)
{
    if (throttle_ledger_is_watching(r->ledger))
        return ROUTINE_MS;
    int64_t longest_ms = throttle_ledger_is_shared(r->ledger) ? SHARED_ROUTINE_MS : MAX_PAUSE_MS;
    return CLAMP(work_ms * 50, ROUTINE_MS, longest_ms);
}

static void end_cleanup(struct reconciler *r, int64_t now_ms)
{
    struct cleanup *c = &r->cleanup;
    g_autoptr(GPtrArray) left = throttle_ledger_pending(r->ledger, THROTTLE_PENDING);
    int64_t work_ms = now_ms - c->began_ms;
    g_clear_pointer(&c->paths, g_ptr_array_unref);
    c->backoff_ms = c->has_failed ? CLAMP(c->backoff_ms * 2, ROUTINE_MS, MAX_PAUSE_MS) : 0;
    c->routine_ms = now_ms + (c->has_failed ? c->backoff_ms : routine_pause_ms(r, work_ms));
    /* Without a pause, a constant stream of events would keep `.state/settled` waiting. */
    c->rested_ms = now_ms + CLAMP(work_ms * 3, 1, MAX_REST_MS);
    c->is_unfinished = c->has_failed || left->len > 0 || throttle_ledger_is_shared(r->ledger);
    c->goes_first = false;
}

void throttle_refreshed(struct reconciler *r, int err, int64_t now_ms)
{
    struct cleanup *c = &r->cleanup;
    c->refreshed_ms = now_ms;
    if (!c->paths) {
        c->wanted_ms = 0;
        c->has_failed = false;
        c->paths = err == 0 ? throttle_update(r, THROTTLE_WATCHED) : NULL;
    }
    c->has_failed |= err != 0;
    if (err != 0 || c->paths->len == 0)
        end_cleanup(r, now_ms);
}

void throttle_edited(struct reconciler *r, guint count, bool has_failed, int64_t now_ms)
{
    struct cleanup *c = &r->cleanup;
    g_ptr_array_remove_range(c->paths, 0, count);
    c->has_failed |= has_failed;
    c->goes_first = true;
    if (c->paths->len == 0)
        end_cleanup(r, now_ms);
}
