#include "fs/fuse/write/edit.h"

#include <errno.h>
#include "fs/base/clock.h"
#include "fs/fuse/callers/edits.h"
#include "fs/fuse/write/edit_plan.h"
#include "fs/fuse/cache/notify.h"
#include "fs/fuse/refusal.h"
#include "fs/fuse/state/snapshot.h"
#include "fs/fuse/terminal/notices.h"
#include "fs/fuse/terminal/prompts.h"
#include "fs/tree/work_report.h"

/* Far beyond what can happen: a plan that can never succeed must not spin for ever. */
#define MAX_ROUNDS 100

static void committed(struct txn *txn, void *arg);
static void command_answered(void *arg, int err);
static void work_ended(void *edit, int err, const char *why);

struct edit *edit_new(fuse_req_t req, enum request_type type, const char *path, void (*finish)(struct edit *e, int err))
{
    struct mount *m = mount_of(req);
    struct edit *e = g_new0(struct edit, 1);
    e->mount = m;
    e->type = type;
    e->path = g_strdup(path);
    e->finish = finish;
    e->requester = notices_requester(m->config.notices);
    e->change = notices_begin_change(m->config.notices);
    e->gen = settle_hold_background_now(m->settle);
    e->req = req;
    e->request.user = fuse_req_ctx(req)->uid;
    e->pid = fuse_req_ctx(req)->pid;
    return e;
}

void edit_free(struct edit *e)
{
    g_free(e->path);
    g_free(e->new_path);
    g_free(e->result_path);
    plan_clear(&e->plan);
    bytes_unref(e->value);
    bytes_unref(e->patched);
    bytes_unref(e->shown);
    g_free(e->reason);
    g_free(e->early.path);
    inode_unref(e->inode);
    handle_unref(e->handle);
    znode_unref(e->node);
    work_report_unref(e->watch.report);
    notices_end_change(e->mount->config.notices, e->change);
    settle_release(e->mount->settle, settle_background(e->gen));
    g_free(e);
}

void edit_reply_err(struct edit *e, int err)
{
    fuse_reply_err(e->req, err);
    edit_free(e);
}

/* ---- the state machine ---- */

static void begin_step(struct edit *e, unsigned step)
{
    g_clear_pointer(&e->result_path, g_free);
    if (!e->has_changed) {
        work_report_unref(e->watch.report);
        e->watch = waits_watch(e->mount, e->gen);
        /* A saved tree can have requests that are out of date, which must not stop its copy. */
        bool is_optional = e->request.in_saved_tree && policy_path_is(e->mount->policy, edit_target(e), PATH_REQUEST);
        e->request.report = is_optional ? NULL : e->watch.report;
    }
    e->rounds = 0;
    e->request.step = step;
    e->request.arrived_ms = monotonic_ms();
}

static void send_to_store(struct edit *e)
{
    struct txn *txn = g_steal_pointer(&e->plan.txn);
    txn->origin = TXN_CLIENT;
    txn->gen = e->gen;
    txn->done = committed;
    txn->arg = e;
    e->watch.makes_room = txn->makes_room;
    txn->report = e->request.report;
    settle_hold(e->mount->settle, txn->gen); /* The commit is visible before its consequences are held. */
    store_submit(e->mount->config.store, txn);
}

/* Ends a step that has its outcome. Returns true if another one follows. */
static bool end_step(struct edit *e)
{
    completions_run(&e->plan.completions, TXN_NOT_COMMITTED); /* Those of a transaction have run. */
    callers_note_step(e);
    if (e->agreed)
        prompts_end(e->mount->prompts, e);
    if (e->err == 0 && !e->request.dry_run)
        e->has_changed = true;
    if (e->err == 0 && e->plan.more) {
        begin_step(e, e->request.step + 1);
        return true;
    }
    if (e->err == 0 && !e->result_path)
        e->result_path = g_strdup(e->path);
    snapshots_expire(e->mount);
    if (!e->next || !e->next(e, e->err))
        return false;
    begin_step(e, 0);
    return true;
}

/* For an edit whose caller has got its reply before anything was changed. */
static enum edit_state cancel(struct edit *e)
{
    g_autofree char *why = g_strconcat("this change was not made, because its ", e->early.cause, NULL);
    return edit_decide(e, ECANCELED, why);
}

static void count_edit(struct mount *m, int difference)
{
    pthread_mutex_lock(&m->lock);
    m->edits += difference;
    g_assert(m->edits >= 0);
    if (difference < 0)
        pthread_cond_broadcast(&m->changed);
    pthread_mutex_unlock(&m->lock);
}

/* Takes the edit from the state `from` to `state`, and on until it waits or has finished. Each `return` gives it to
 * another thread or frees it, so the caller must not use it afterwards. This is a loop because one write can have a
 * million lines that need no transaction. */
static void advance(struct edit *e, enum edit_state from, enum edit_state state)
{
    struct mount *m = e->mount;
    WORK_FOR(e->requester);
    g_assert(e->state == from);
    for (;;) {
        e->state = state;
        early_reply_watch(m, &e->early, state != EDIT_AWAITS_ANSWER && state < EDIT_AWAITS_WORK);
        switch (state) {
        case EDIT_NEW:
            g_assert_not_reached();
        case EDIT_READY: {
            plan_clear(&e->plan);
            bool is_on_planner = from == EDIT_AWAITS_PLANNER;
            bool must_move = !is_on_planner && (edit_plan_blocks(m, e->path) || edit_plan_blocks(m, e->new_path));
            state = must_move ? EDIT_AWAITS_PLANNER : EDIT_PLANNING;
            break;
        }
        case EDIT_AWAITS_PLANNER: {
            int err = worker_add(m->planner, e);
            if (err == 0)
                return;
            state = edit_decide(e, err, "cannot start a thread");
            break;
        }
        case EDIT_PLANNING:
            state = e->early.cause && !e->has_changed ? cancel(e) : edit_make_plan(e);
            break;
        case EDIT_AWAITS_STORE:
            if (!store_hangs(m->config.store)) {
                send_to_store(e);
                return;
            }
            state = edit_decide(e, ETIMEDOUT, "this change was not made, because " STORE_HANGS);
            break;
        case EDIT_AWAITS_COMMAND:
            e->errors_end = journal_end(m->errors);
            e->plan.command(e->plan.command_ctx, e->path, e->gen, command_answered, e);
            return;
        case EDIT_AWAITS_ANSWER:
            prompts_add(m->prompts, e, g_steal_pointer(&e->plan.prompt));
            return;
        case EDIT_FAILED:
            edit_log_failure(e);
            state = edit_decide_quietly(e, e->err);
            break;
        case EDIT_DECIDED:
            if (end_step(e))
                state = EDIT_READY;
            else if (m->waits && e->has_changed && e->call != CALL_LAST_CLOSE)
                state = EDIT_AWAITS_WORK;
            else
                state = EDIT_DONE;
            break;
        case EDIT_AWAITS_WORK:
            waits_add(m->waits,
                    &(struct waiting_change){e->req, edit_subject(e), &e->gen, e->requester, &e->watch, work_ended, e});
            return;
        case EDIT_DONE:
            if (e->call != CALL_LAST_CLOSE)
                early_reply_forbid(e->req);
            if (e->early.cause && (e->call == CALL_NAME_CHANGE || e->call == CALL_CREATE))
                notify_failed_edit(m->notifier, e);
            callers_end_edit(e);
            e->finish(e, e->err);
            count_edit(m, -1);
            return;
        }
    }
}

/* ---- what wakes an edit ---- */

void edit_submit(struct edit *e)
{
    g_assert(e->path || e->new_path);
    count_edit(e->mount, 1);
    callers_begin_edit(e);
    e->early.path = g_strdup(edit_target(e));
    e->early.requester = e->requester;
    if (e->call != CALL_LAST_CLOSE)
        early_reply_allow(e->req, &e->early);
    begin_step(e, 0);
    advance(e, EDIT_NEW, e->reason ? EDIT_FAILED : EDIT_READY);
}

void edit_submit_refusal(struct edit *e, int err, const char *why)
{
    edit_read_shown(e);
    edit_decide(e, err, why);
    edit_submit(e);
}

struct ruling edit_judge(fuse_req_t req, struct operation *op)
{
    struct ruling r = callers_judge(mount_of(req), op);
    g_autofree char *why = g_steal_pointer(&r.reason);
    if (why)
        refuse(req, r.err, r.subject, "%s", why);
    else if (r.type == RULING_REFUSE)
        fuse_reply_err(req, r.err);
    return r;
}

void edits_plan(void *unused, GPtrArray *edits)
{
    for (guint i = 0; i < edits->len; i++)
        advance(edits->pdata[i], EDIT_AWAITS_PLANNER, EDIT_PLANNING);
}

static bool may_plan_again(const struct edit *e, int rc)
{
    if (e->rounds >= MAX_ROUNDS)
        return false;
    if (rc == ZBADVERSION || rc == ZNODEEXISTS || rc == ZNONODE)
        return e->plan.plan_again || edit_depends_on_node(e);
    return e->plan.plan_again && (rc == ZNOTEMPTY || rc == ZNOCHILDRENFOREPHEMERALS);
}

static const char *failure_words(int rc)
{
    switch (rc) {
    case ZSTORENOSPACE:
        return "the store has no space left";
    case ZNOTREADONLY:
        return "the store is read-only";
    case ZSTOREIO:
        return "the store cannot be written";
    case ZOPERATIONTIMEOUT:
        return "ZooKeeper is unreachable";
    case ZNOAUTH:
        return "a ZooKeeper ACL denies this user access";
    case ZTOOLARGE:
        return TOO_LARGE;
    default:
        return NULL;
    }
}

static enum edit_state after_commit(struct edit *e, int rc, bool in_doubt)
{
    enum txn_fate failure = in_doubt ? TXN_IN_DOUBT : TXN_NOT_COMMITTED;
    completions_run(&e->plan.completions, rc == ZOK ? TXN_COMMITTED : failure);
    if (rc == ZOK) {
        edit_log_warnings(e);
        if (e->plan.hint)
            notices_show_hint(e->mount->config.notices, e->plan.hint);
        return edit_decide(e, 0, NULL);
    }
    if (may_plan_again(e, rc))
        return EDIT_READY;
    if (!in_doubt)
        return edit_decide(e, zerr_errno(rc), failure_words(rc));
    if (e->handle)
        e->handle->failed = zerr_errno(rc);
    return edit_decide(e, zerr_errno(rc), "ZooKeeper is unreachable, and the outcome is unknown");
}

static void committed(struct txn *txn, void *arg)
{
    struct edit *e = arg;
    WORK_FOR(e->requester);
    int rc = e->plan.carried_out ? ZOK : txn->rc;
    bool in_doubt = txn->in_doubt;
    if (rc == ZOK && e->plan.result_op < txn->n_ops) {
        const struct op *op = &txn->ops[e->plan.result_op];
        e->result_path = g_strdup(op->result_path ? op->result_path : op->path);
    }
    settle_release(e->mount->settle, txn->gen);
    txn_free(txn);
    advance(e, EDIT_AWAITS_STORE, after_commit(e, rc, in_doubt));
}

static void command_answered(void *arg, int err)
{
    struct edit *e = arg;
    WORK_FOR(e->requester);
    bool has_logged = journal_end(e->mount->errors) != e->errors_end; /* A command writes its own reason. */
    advance(e, EDIT_AWAITS_COMMAND, has_logged ? edit_decide_quietly(e, err) : edit_decide(e, err, NULL));
}

/* If the work was dropped, the edit fails. Its change stays stored. */
static void work_ended(void *edit, int err, const char *why)
{
    struct edit *e = edit;
    if (err != 0 && e->err == 0) {
        edit_decide(e, err, why);
        e->was_dropped = true;
        if (e->handle) /* Some programs repeat a failed write. */
            e->handle->failed = err;
        if (e->call == CALL_NAME_CHANGE)
            notify_failed_edit(e->mount->notifier, e);
    }
    advance(e, EDIT_AWAITS_WORK, EDIT_DONE);
}

void edit_go_on(struct edit *e)
{
    begin_step(e, e->request.step);
    advance(e, EDIT_AWAITS_ANSWER, EDIT_READY);
}

/* Whoever has said no needs no reason, unless the shell will not show the failure. */
void edit_decline(struct edit *e, const char *why)
{
    WORK_FOR(e->requester);
    g_autofree char *text = g_strconcat("nothing was applied, because ", why ? why : "the answer was no", NULL);
    e->is_reason_known = !why && e->call != CALL_CLOSE;
    if (e->handle) /* Some programs repeat a failed write, and later lines may count on this one. */
        e->handle->failed = EPERM;
    advance(e, EDIT_AWAITS_ANSWER, edit_decide(e, EPERM, text));
}

/* ---- for those who watch edits ---- */

const struct edit *edit_of_commit(const struct commit *c)
{
    return c->txn && c->txn->done == committed ? c->txn->arg : NULL;
}

void edit_wait(struct mount *m, struct handle *h)
{
    const struct store *store = m->config.store;
    bool gives_up = false;
    pthread_mutex_lock(&m->lock);
    for (int64_t due_ms = monotonic_ms() + 1000; !gives_up && atomic_load_explicit(&h->busy, memory_order_acquire);) {
        const struct timespec due = {.tv_sec = due_ms / 1000, .tv_nsec = due_ms % 1000 * 1000000};
        if (pthread_cond_timedwait(&m->changed, &m->lock, &due) != 0) {
            gives_up = store_is_remote(store) || store_hangs(store);
            due_ms += 1000;
        }
    }
    pthread_mutex_unlock(&m->lock);
}

void edits_drain(struct mount *m)
{
    pthread_mutex_lock(&m->lock);
    while (m->edits > 0)
        pthread_cond_wait(&m->changed, &m->lock);
    pthread_mutex_unlock(&m->lock);
}
