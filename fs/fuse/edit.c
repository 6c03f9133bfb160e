#include "fs/fuse/edit.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include "fs/base/clock.h"
#include "fs/fuse/aftermath.h"
#include "fs/fuse/caller.h"
#include "fs/fuse/consumed.h"
#include "fs/fuse/notices.h"
#include "fs/fuse/prompts.h"
#include "fs/fuse/refusal.h"
#include "fs/fuse/snapshot.h"
#include "fs/fuse/waits.h"
#include "fs/fuse/writer.h"
#include "fs/tree/path.h"

/* Far beyond what can happen: a plan that can never succeed must not spin for ever. */
#define MAX_ROUNDS 100

static void committed(struct txn *txn, void *arg);
static void command_answered(void *arg, int err);
static void work_ended(void *edit);

struct edit *edit_new(fuse_req_t req, enum request_type type, const char *path, void (*finish)(struct edit *e, int err))
{
    struct edit *e = g_new0(struct edit, 1);
    e->mount = mount_of(req);
    e->req = req;
    e->type = type;
    e->path = g_strdup(path);
    e->finish = finish;
    e->request.user = fuse_req_ctx(req)->uid;
    e->pid = fuse_req_ctx(req)->pid;
    e->requester = notices_requester(e->mount->config.notices);
    e->change = notices_begin_change(e->mount->config.notices);
    e->gen = settle_hold_background_now(e->mount->settle);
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
    inode_unref(e->inode);
    handle_unref(e->handle);
    znode_unref(e->node);
    notices_end_change(e->mount->config.notices, e->change);
    settle_release(e->mount->settle, settle_background(e->gen));
    g_free(e);
}

void edit_reply_err(struct edit *e, int err)
{
    fuse_reply_err(e->req, err);
    edit_free(e);
}

/* ---- deciding ---- */

/* The path that a line is about. For a rename that is the target, unless the plan refuses the source. */
static const char *subject(const struct edit *e)
{
    bool blames_source = e->plan.type == PLAN_REFUSE && e->plan.of_source && e->plan.reason;
    return e->new_path && !blames_source ? e->new_path : e->path;
}

static void log_warnings(const struct edit *e)
{
    if (!e->plan.reason)
        return;
    g_auto(GStrv) lines = g_strsplit(e->plan.reason, "\n", -1);
    for (char **line = lines; *line; line++)
        journal_error(e->mount->errors, 0, subject(e), "%s", *line);
}

/* The cluster can make a directory before a copy gets to it, which is no failure of the copy. */
static bool is_harmless(const struct edit *e, int err)
{
    return err == 0 || (err == EEXIST && e->type == REQ_MKDIR && e->request.context == CONTEXT_COPY);
}

/* For an outcome whose reason has been logged already. */
static enum edit_state decide_quietly(struct edit *e, int err)
{
    e->err = is_harmless(e, err) ? 0 : err;
    return EDIT_DECIDED;
}

/* Each failure gets one line in `.state/errors`. If `why` is NULL, that has the general words for the errno. */
static enum edit_state decide(struct edit *e, int err, const char *why)
{
    if (why || !is_harmless(e, err))
        journal_error(e->mount->errors, err, subject(e), "%s", why ? why : refusal_words(err));
    return decide_quietly(e, err);
}

/* ---- planning: what does the request mean for the tree as it is now? ---- */

/* Makes `patched` from the node's data. 0 or an errno. */
static int make_patched(struct edit *e, const struct bytes *data)
{
    size_t old = data ? data->len : 0, add = e->value ? e->value->len : 0, len;
    uint64_t offset = e->offset < 0 ? old : (uint64_t)e->offset;
    if (offset > ZNODE_MAX_DATA || add > ZNODE_MAX_DATA - offset)
        return EFBIG;
    len = e->extent == EXTENT_TRUNCATION ? offset : MAX(old, offset + add);
    g_autofree char *text = g_malloc0(len + 1);
    if (data)
        memcpy(text, data->data, MIN(old, len));
    if (e->value)
        memcpy(text + offset, e->value->data, add);
    bytes_unref(e->patched);
    e->patched = bytes_new(text, len);
    return 0;
}

static bool depends_on_node(const struct edit *e)
{
    return e->creation != CREATION_AS_TYPE_SAYS || e->extent != EXTENT_WHOLE || e->node;
}

/* Looks at the node, where the request depends on it. 0 or an errno. */
static int look(struct edit *e)
{
    if (!depends_on_node(e))
        return 0;
    struct mirror *mirror = e->mount->mirror;
    struct bytes *data = NULL;
    mirror_rdlock(mirror);
    struct znode *n = mirror_find_shown(mirror, e->path);
    g_autofree char *parent = n ? NULL : path_parent(e->path);
    bool parent_exists = n || mirror_find(mirror, parent);
    if (n) {
        data = bytes_ref(znode_data(n));
        e->seen = *znode_stat(n);
    }
    mirror_unlock(mirror);
    int err = 0;
    if (e->node && n != e->node)
        err = ESTALE;
    else if (!n && (!parent_exists || e->creation == CREATION_AS_TYPE_SAYS))
        err = ENOENT;
    else if (n && e->creation == CREATION_EXCLUSIVE)
        err = EEXIST;
    else if (e->creation != CREATION_AS_TYPE_SAYS)
        e->type = n ? REQ_SET : REQ_CREATE;
    if (err == 0 && e->extent != EXTENT_WHOLE)
        err = make_patched(e, data);
    bytes_unref(data);
    return err;
}

/* The terminal checks the foreground again when it asks, so a close can use what was true at the last write. */
static bool can_ask(const struct edit *e)
{
    if (e->call == CALL_LAST_CLOSE || e->has_left_foreground)
        return false;
    return e->requester.is_closing ? e->handle->can_ask : writer_can_be_asked(e->mount, e->pid);
}

static void complete_request(struct edit *e)
{
    const struct mount *m = e->mount;
    const struct handle *h = e->handle;
    struct request *r = &e->request;
    bool is_patched = e->extent != EXTENT_WHOLE;
    r->type = e->type;
    r->path = e->path;
    r->new_path = e->new_path;
    r->value = is_patched ? e->patched : e->value;
    r->seen = (is_patched || e->node) && e->type == REQ_SET ? &e->seen : NULL;
    r->raw = m->raw;
    r->selection = h ? h->selection : SELECTION_NONE;
    r->follows_lines = h && h->applied_lines;
    r->appends = h && (h->flags & O_APPEND);
    r->can_ask = can_ask(e);
    r->agreed = e->agreed;
    r->interrupted = r->step > 0 && process_is_told_to_end(e->pid, fuse_req_interrupted(e->req));
    r->by_owner = r->user == 0 || r->user == m->config.uid;
}

static void ask_policy(struct edit *e)
{
    struct mount *m = e->mount;
    struct plan *plan = &e->plan;
    g_autoptr(Bytes) shown = NULL;
    bool may_be_stale = e->handle && store_is_polled(m->config.store);
    if (may_be_stale && aftermath_restores_stale(e)) {
        plan_refuse(
                plan, EBUSY, "another client has changed this file, so its old value was not restored: read it again");
        plan->refusal = REFUSAL_FINAL;
        return;
    }
    if (aftermath_restores_held(e)) {
        plan->type = PLAN_NOTHING;
        return;
    }
    if (may_be_stale)
        mirror_get(m->mirror, e->path, &shown, NULL);
    complete_request(e);
    m->policy->plan(m->policy->ctx, &e->request, plan);
    if (plan->type == PLAN_REFUSE && plan->refusal != REFUSAL_PLAIN && plan->err == EBUSY)
        aftermath_stale(e, shown);
    if (plan->type == PLAN_REFUSE && plan->refusal == REFUSAL_HELD)
        aftermath_held(e);
    if (e->handle && plan->selection > e->handle->selection)
        e->handle->selection = plan->selection;
}

/* A delete marker goes when its deletion is done. A write that comes after that must not ask for another one. */
static bool writes_to_gone_marker(const struct edit *e, int err)
{
    bool is_gone = err == ESTALE || (err == 0 && e->type == REQ_CREATE);
    return is_gone && e->extent != EXTENT_WHOLE && policy_path_is(e->mount->policy, e->path, PATH_MARKER);
}

static enum edit_state make_plan(struct edit *e)
{
    struct plan *plan = &e->plan;
    e->rounds++;
    int err = look(e);
    if (writes_to_gone_marker(e, err))
        return decide(e, 0, NULL);
    if (err != 0)
        return decide(e, err, err == EFBIG ? TOO_LARGE : NULL);
    ask_policy(e);
    if (plan->type == PLAN_REFUSE) {
        if (plan->refusal != REFUSAL_PLAIN && e->handle)
            e->handle->failed = plan->err;
        return decide(e, plan->err, plan->reason);
    }
    if (e->request.dry_run)
        return decide(e, 0, NULL);
    if (plan->type == PLAN_TXN) /* Its warnings wait for the commit. */
        return EDIT_AWAITS_STORE;
    log_warnings(e);
    if (plan->type == PLAN_NOTHING)
        return decide(e, 0, NULL);
    completions_run(&plan->completions, TXN_NOT_COMMITTED);
    return plan->type == PLAN_COMMAND ? EDIT_AWAITS_COMMAND : EDIT_AWAITS_ANSWER;
}

bool edit_plan_blocks(const struct mount *m, const char *path)
{
    unsigned flags = path ? policy_describe(m->policy, path).flags : 0;
    return (flags & (PATH_BLOCKS | PATH_PLANNED)) ||
           ((flags & PATH_BLOCKS_IF_EXISTS) && mirror_exists(m->mirror, path));
}

/* ---- the state machine ---- */

static void begin_step(struct edit *e, unsigned step)
{
    g_clear_pointer(&e->result_path, g_free);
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
    settle_hold(e->mount->settle, txn->gen); /* The commit is visible before its consequences are held. */
    store_submit(e->mount->config.store, txn);
}

/* Ends a step that has its outcome. Returns true if another one follows. */
static bool end_step(struct edit *e)
{
    completions_run(&e->plan.completions, TXN_NOT_COMMITTED); /* Those of a transaction have run. */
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
            state = decide(e, err, "cannot start a thread");
            break;
        }
        case EDIT_PLANNING:
            state = make_plan(e);
            break;
        case EDIT_AWAITS_STORE:
            send_to_store(e);
            return;
        case EDIT_AWAITS_COMMAND:
            e->errors_end = journal_end(m->errors);
            e->plan.command(e->plan.command_ctx, e->path, e->gen, command_answered, e);
            return;
        case EDIT_AWAITS_ANSWER:
            prompts_add(m->prompts, e, g_steal_pointer(&e->plan.prompt));
            return;
        case EDIT_DECIDED:
            if (end_step(e))
                state = EDIT_READY;
            else if (m->waits && e->has_changed && e->call != CALL_LAST_CLOSE)
                state = EDIT_AWAITS_WORK;
            else
                state = EDIT_DONE;
            break;
        case EDIT_AWAITS_WORK:
            waits_add(m->waits, &(struct waiting_change){e->req, subject(e), &e->gen, e->requester, work_ended, e});
            return;
        case EDIT_DONE:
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
    begin_step(e, 0);
    advance(e, EDIT_NEW, EDIT_READY);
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
        return e->plan.plan_again || depends_on_node(e);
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
        log_warnings(e);
        return decide(e, 0, NULL);
    }
    if (may_plan_again(e, rc))
        return EDIT_READY;
    if (!in_doubt)
        return decide(e, zerr_errno(rc), failure_words(rc));
    if (e->handle)
        e->handle->failed = zerr_errno(rc);
    return decide(e, zerr_errno(rc), "ZooKeeper is unreachable, and the outcome is unknown");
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
    advance(e, EDIT_AWAITS_COMMAND, has_logged ? decide_quietly(e, err) : decide(e, err, NULL));
}

static void work_ended(void *edit)
{
    consumed_note(edit);
    advance(edit, EDIT_AWAITS_WORK, EDIT_DONE);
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
    if (why || e->call == CALL_CLOSE)
        journal_error(e->mount->errors, EPERM, subject(e), "%s", text);
    else
        journal_error_quietly(e->mount->errors, EPERM, subject(e), text);
    if (e->handle) /* Some programs repeat a failed write, and later lines may count on this one. */
        e->handle->failed = EPERM;
    aftermath_held(e);
    advance(e, EDIT_AWAITS_ANSWER, decide_quietly(e, EPERM));
}

/* ---- for those who watch edits ---- */

const struct edit *edit_of_commit(const struct commit *c)
{
    return c->txn && c->txn->done == committed ? c->txn->arg : NULL;
}

void edit_wait(struct mount *m, struct handle *h)
{
    struct timespec until;
    bool bounded = store_is_remote(m->config.store);
    int err = 0;
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec++;
    pthread_mutex_lock(&m->lock);
    while (err == 0 && atomic_load_explicit(&h->busy, memory_order_acquire))
        err = bounded ? pthread_cond_timedwait(&m->changed, &m->lock, &until)
                      : pthread_cond_wait(&m->changed, &m->lock);
    pthread_mutex_unlock(&m->lock);
}

void edits_drain(struct mount *m)
{
    pthread_mutex_lock(&m->lock);
    while (m->edits > 0)
        pthread_cond_wait(&m->changed, &m->lock);
    pthread_mutex_unlock(&m->lock);
}
