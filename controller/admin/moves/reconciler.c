#include "controller/admin/moves/reconciler.h"

#include <string.h>
#include "controller/admin/moves/backlog.h"
#include "controller/admin/moves/pacer.h"
#include "controller/admin/moves/throttle.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

void reconciler_init(struct reconciler *r, const struct reconciler_config *config)
{
    *r = (struct reconciler){.config = *config,
            .limits.rate = THROTTLE_NONE,
            .ledger = throttle_ledger_new(),
            .awaited = reassignment_list_new(),
            .reviewed = text_set_new(),
            .reported = text_set_new()};
    move_queue_init(&r->queue);
    started_moves_init(&r->started);
}

void reconciler_clear(struct reconciler *r)
{
    move_queue_clear(&r->queue);
    started_moves_clear(&r->started);
    throttle_ledger_free(r->ledger);
    g_clear_pointer(&r->cleanup.paths, g_ptr_array_unref);
    g_clear_pointer(&r->backlogs.trends, g_hash_table_unref);
    g_array_unref(r->awaited);
    g_hash_table_unref(r->reviewed);
    g_hash_table_unref(r->reported);
}

static struct step sooner(struct step step, struct step wait)
{
    step.until_ms = MIN(step.until_ms, wait.until_ms);
    return step;
}

/* Starts come before the cleanup, because the next move often needs the rates of the one that has just ended. */
struct step reconciler_next(struct reconciler *r, int64_t now_ms)
{
    throttle_take_news(r, now_ms);
    struct step step = {.type = STEP_WAIT, .until_ms = NEVER_MS};
    if (!r->cleanup.goes_first)
        step = pacer_next(r, now_ms);
    if (step.type == STEP_WAIT)
        step = sooner(throttle_next(r, r->cleanup.goes_first ? 0 : pacer_busy_until(r), now_ms), step);
    if (step.type == STEP_WAIT)
        step = sooner(backlog_next(r, now_ms), step);
    step.delays_settled = r->pacer.is_progressing || r->cleanup.wanted_ms != 0;
    return step;
}

bool reconciler_has_news(const struct reconciler *r)
{
    return r->pacer.has_news || r->cleanup.news != NEWS_NONE;
}

/* ---- events ---- */

static void tell_throttle(struct reconciler *r, enum throttle_news news)
{
    r->cleanup.news = MAX(r->cleanup.news, news);
}

void reconciler_feed(struct reconciler *r, const struct commit *commit)
{
    for (size_t i = 0; i < commit->n_changes; i++) {
        const struct change *c = &commit->changes[i];
        bool is_listing = strcmp(c->path, REASSIGN_PARTITIONS) == 0;
        if (r->pacer.is_active && (path_is_under(c->path, "/admin") || path_is_under(c->path, "/brokers")))
            r->pacer.has_news = true;
        if (is_listing || path_child_of(c->path, "/brokers/topics")) {
            tell_throttle(r, NEWS_OF_MOVES);
            r->cleanup.refreshed_ms = 0; /* The last refresh of a running cleanup may lack a move. */
        } else if (c->type != NODE_DELETED && path_child_of(c->path, "/brokers/ids")) {
            tell_throttle(r, NEWS_URGENT); /* The broker may have missed an edit. */
        }
    }
}

void reconciler_retry(struct reconciler *r)
{
    if (pacer_failure(r) != 0) {
        r->pacer.read_ms = r->pacer.retry_ms = 0;
        r->pacer.has_news = true;
    }
    if (r->cleanup.is_unfinished)
        tell_throttle(r, NEWS_URGENT);
}

/* ---- writes ---- */

void reconciler_begin_write(struct reconciler *r, struct move_write *w, int64_t now_ms)
{
    *w = (struct move_write){.replaced = reassignment_list_new(),
            .sent = reassignment_list_new(),
            .added = g_ptr_array_new_with_free_func(waiting_move_free),
            .reviewed = text_set_new(),
            .changes = g_ptr_array_new_with_free_func(throttle_change_free)};
    if (throttle_ledger_is_empty(r->ledger)) /* Otherwise the next cleanup does this, after a refresh. */
        throttle_forget_ended(r, now_ms);
    g_clear_pointer(&r->cleanup.paths, g_ptr_array_unref); /* The write makes the running cleanup's refresh stale. */
    r->cleanup.goes_first = false;
}

static void update_queue(struct reconciler *r, struct move_write *w)
{
    for (guint i = 0; i < w->replaced->len; i++) {
        const struct reassignment_entry *e = &g_array_index(w->replaced, struct reassignment_entry, i);
        move_queue_remove(&r->queue, e->topic, e->partition);
    }
    if (r->queue.moves.length == 0)
        g_hash_table_remove_all(r->reviewed);
    GHashTableIter it;
    g_hash_table_iter_init(&it, w->reviewed);
    for (void *name; g_hash_table_iter_next(&it, &name, NULL);)
        g_hash_table_add(r->reviewed, g_strdup(name));
    g_ptr_array_set_free_func(w->added, NULL);
    for (guint i = 0; i < w->added->len; i++)
        move_queue_add(&r->queue, w->added->pdata[i]);
}

void reconciler_end_write(struct reconciler *r, struct move_write *w, enum txn_fate fate, int64_t now_ms)
{
    int64_t late_ms = now_ms + LATE_REQUEST_MS;
    started_moves_end_request(&r->started, w->in_doubt || fate == TXN_IN_DOUBT ? late_ms : 0);
    for (guint i = 0; fate == TXN_IN_DOUBT && i < w->changes->len; i++)
        throttle_ledger_mark_in_doubt(r->ledger, ((struct throttle_change *)w->changes->pdata[i])->path, late_ms);
    if (fate == TXN_COMMITTED)
        update_queue(r, w);
    if (w->drops == DROP_ALWAYS || (w->drops == DROP_UNLESS_REFUSED && fate != TXN_NOT_COMMITTED))
        move_queue_remove_all(&r->queue);
    if (w->cancellation.moves && (fate != TXN_NOT_COMMITTED || w->cancellation.is_carried_out))
        takeover_after_cancel(r, &w->cancellation, now_ms);
    cancellation_clear(&w->cancellation);
    pacer_wake(r, now_ms);
    if (w->drops != DROP_NOTHING || w->replaced->len > 0) /* The user may have given the awaited moves other targets. */
        g_array_set_size(r->awaited, 0);
    pacer_await_running(r, now_ms);
    if (!throttle_ledger_is_empty(r->ledger))
        tell_throttle(r, NEWS_URGENT);
    g_array_unref(w->replaced);
    g_array_unref(w->sent);
    g_ptr_array_unref(w->added);
    g_hash_table_unref(w->reviewed);
    g_ptr_array_unref(w->changes);
}
