#include "fs/fuse/edit.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include "fs/base/clock.h"
#include "fs/base/terminal.h"
#include "fs/fuse/aftermath.h"
#include "fs/fuse/caller.h"
#include "fs/fuse/notices.h"
#include "fs/fuse/prompts.h"
#include "fs/fuse/refusal.h"
#include "fs/fuse/snapshot.h"
#include "fs/tree/path.h"

/* Far beyond what can happen: a plan that can never succeed must not spin for ever. */
#define MAX_ROUNDS 100

static void plan_edit(struct edit *e);

struct edit *edit_new(fuse_req_t req, enum request_type type, const char *path, void (*finish)(struct edit *e, int err))
{
    struct edit *e = g_new0(struct edit, 1);
    e->mount = mount_of(req);
    e->req = req;
    e->type = type;
    e->path = g_strdup(path);
    e->finish = finish;
    e->user = fuse_req_ctx(req)->uid;
    e->pid = fuse_req_ctx(req)->pid;
    e->requester = notices_requester(e->mount->config.notices);
    e->change = notices_begin_change(e->mount->config.notices);
    e->gen = settle_hold_now(e->mount->settle);
    return e;
}

void edit_free(struct edit *e)
{
    g_free(e->path);
    g_free(e->new_path);
    g_free(e->result_path);
    g_free(e->warning);
    bytes_unref(e->value);
    bytes_unref(e->patched);
    inode_unref(e->inode);
    handle_unref(e->handle);
    znode_unref(e->node);
    notices_end_change(e->mount->config.notices, e->change);
    settle_release(e->mount->settle, e->gen);
    g_free(e);
}

void edit_reply_err(struct edit *e, int err)
{
    fuse_reply_err(e->req, err);
    edit_free(e);
}

/* ---- reply ---- */

static void release_edit(struct mount *m)
{
    pthread_mutex_lock(&m->lock);
    g_assert(m->edits > 0);
    m->edits--;
    pthread_cond_broadcast(&m->changed);
    pthread_mutex_unlock(&m->lock);
}

static void begin_step(struct edit *e, unsigned step)
{
    g_clear_pointer(&e->result_path, g_free);
    e->step = step;
    e->rounds = 0;
    e->explained = false;
    e->arrived_ms = monotonic_ms();
}

/* The path that a reason is about. */
static const char *subject(const struct edit *e, bool of_source)
{
    return e->new_path && !of_source ? e->new_path : e->path;
}

static void explain_failure(struct edit *e, int err, bool of_source, const char *why)
{
    journal_error(e->mount->errors, err, subject(e, of_source), "%s", why);
    e->explained = true;
}

/* Hands the outcome to `finish`. True: that has submitted the edit again, or it has another step, and the caller goes
 * on with it. (Within `finish` it would nest: a write may be a million lines with nothing to do.) */
static bool conclude(struct edit *e, int err)
{
    struct mount *m = e->mount;
    bool again = false;
    if (err == EEXIST && e->type == REQ_MKDIR && e->copy) /* the cluster was quicker than the copy */
        err = 0;
    if (err != 0 && !e->explained)
        explain_failure(e, err, /* of_source= */ false, refusal_words(err));
    if (e->agreed)
        prompts_end(m->prompts, e);
    if (err == 0 && e->more) {
        begin_step(e, e->step + 1);
        return true;
    }
    if (err == 0 && !e->result_path && e->path)
        e->result_path = g_strdup(e->path);
    e->again = &again;
    snapshots_expire(m);
    e->finish(e, err);
    if (again)
        e->again = NULL;
    else
        release_edit(m);
    return again;
}

/* ---- submit ---- */

static bool may_plan_again(const struct edit *e, int rc)
{
    if (e->rounds >= MAX_ROUNDS)
        return false;
    if (rc == ZBADVERSION || rc == ZNODEEXISTS || rc == ZNONODE)
        return e->plan_again || e->set_or_create || e->patch || e->node;
    return e->plan_again && (rc == ZNOTEMPTY || rc == ZNOCHILDRENFOREPHEMERALS);
}

static void log_warnings(const struct edit *e, const char *text)
{
    g_auto(GStrv) lines = g_strsplit(text, "\n", -1);
    for (char **line = lines; *line; line++)
        journal_error(e->mount->errors, 0, subject(e, false), "%s", *line);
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

static void committed(struct txn *txn, void *arg)
{
    struct edit *e = arg;
    WORK_FOR(e->requester);
    int rc = e->carried_out ? ZOK : txn->rc;
    bool in_doubt = txn->in_doubt;
    if (rc == ZOK && e->result_op < txn->n_ops) {
        const struct op *op = &txn->ops[e->result_op];
        e->result_path = g_strdup(op->result_path ? op->result_path : op->path);
    }
    txn_free(txn);
    completions_run(&e->completions, rc == ZOK ? TXN_COMMITTED : in_doubt ? TXN_IN_DOUBT : TXN_NOT_COMMITTED);
    if (rc != ZOK && may_plan_again(e, rc)) {
        plan_edit(e);
        return;
    }
    if (rc != ZOK && in_doubt && e->handle)
        e->handle->failed = zerr_errno(rc);
    const char *words =
            rc != ZOK && in_doubt ? "ZooKeeper is unreachable, and the outcome is unknown" : failure_words(rc);
    if (words)
        explain_failure(e, zerr_errno(rc), /* of_source= */ false, words);
    else if (rc == ZOK && e->warning)
        log_warnings(e, e->warning);
    if (conclude(e, rc == ZOK ? 0 : zerr_errno(rc)))
        plan_edit(e);
}

const struct edit *edit_of_commit(const struct commit *c)
{
    return c->txn && c->txn->done == committed ? c->txn->arg : NULL;
}

static void submit(struct edit *e, struct plan *plan)
{
    struct txn *txn = plan->txn;
    plan->txn = NULL;
    e->plan_again = plan->plan_again;
    e->result_op = plan->result_op;
    g_free(e->warning);
    e->warning = g_steal_pointer(&plan->reason);
    e->completions = g_steal_pointer(&plan->completions);
    e->carried_out = plan->carried_out;
    txn->origin = TXN_CLIENT;
    txn->gen = e->gen;
    txn->done = committed;
    txn->arg = e;
    store_submit(e->mount->config.store, txn);
}

static void command_answered(void *arg, int err)
{
    struct edit *e = arg;
    WORK_FOR(e->requester);
    e->explained = journal_end(e->mount->errors) != e->errors_end; /* a command writes its own reason */
    if (conclude(e, err))
        plan_edit(e);
}

/* ---- plan: what does the request mean for the tree as it is now? ---- */

/* Makes `patched` from the node's data. 0 or an errno. */
static int make_patched(struct edit *e, const struct bytes *data)
{
    size_t old = data ? data->len : 0, add = e->value ? e->value->len : 0, len;
    uint64_t offset = e->offset < 0 ? old : (uint64_t)e->offset;
    if (offset > ZNODE_MAX_DATA || add > ZNODE_MAX_DATA - offset)
        return EFBIG;
    len = e->truncate ? offset : MAX(old, offset + add);
    g_autofree char *text = g_malloc0(len + 1);
    if (data)
        memcpy(text, data->data, MIN(old, len));
    if (e->value)
        memcpy(text + offset, e->value->data, add);
    bytes_unref(e->patched);
    e->patched = bytes_new(text, len);
    return 0;
}

/* Looks at the node, where the request depends on it. 0 or an errno. */
static int look(struct edit *e)
{
    if (!e->set_or_create && !e->patch && !e->node)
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
    else if (!n && (!parent_exists || !e->set_or_create))
        err = ENOENT;
    else if (n && e->exclusive)
        err = EEXIST;
    else if (e->set_or_create)
        e->type = n ? REQ_SET : REQ_CREATE;
    if (err == 0 && e->patch)
        err = make_patched(e, data);
    bytes_unref(data);
    return err;
}

static void ask_policy(struct edit *e, const struct request *request, struct plan *plan)
{
    struct mount *m = e->mount;
    struct bytes *shown = NULL;
    bool may_be_stale = e->handle && store_is_polled(m->config.store);
    if (may_be_stale && aftermath_restores_stale(e)) {
        plan_refuse(
                plan, EBUSY, "another client has changed this file, so its old value was not restored: read it again");
        plan->final = true;
        return;
    }
    if (aftermath_restores_held(e)) {
        plan->type = PLAN_NOTHING;
        return;
    }
    if (may_be_stale)
        mirror_get(m->mirror, e->path, &shown, NULL);
    m->policy->plan(m->policy->ctx, request, plan);
    if (plan->type == PLAN_REFUSE && plan->final && plan->err == EBUSY)
        aftermath_stale(e, shown);
    if (plan->held && plan->type == PLAN_REFUSE)
        aftermath_held(e);
    e->more = plan->more;
    if (e->handle && plan->selection > e->handle->selection)
        e->handle->selection = plan->selection;
    e->changes = plan->type == PLAN_TXN;
    bytes_unref(shown);
}

/* Plans, and submits or concludes. True: the edit has been submitted again. */
static bool plan_once(struct edit *e)
{
    struct mount *m = e->mount;
    bool again = false;
    e->rounds++;
    int err = look(e);
    bool gone = err == ESTALE || (err == 0 && e->type == REQ_CREATE); /* a write must not repeat the request */
    if (gone && e->patch && m->policy->is_request && m->policy->is_request(m->policy->ctx, e->path))
        return conclude(e, 0);
    if (err == EFBIG)
        explain_failure(e, err, /* of_source= */ true, TOO_LARGE);
    if (err != 0)
        return conclude(e, err);
    const struct request request = {
            .type = e->type,
            .path = e->path,
            .new_path = e->new_path,
            .value = e->patch ? e->patched : e->value,
            .seen = (e->patch || e->node) && e->type == REQ_SET ? &e->seen : NULL,
            .in_state = e->in_state,
            .replace = e->replace,
            .raw = m->raw,
            .copy = e->copy,
            .temporary = e->temporary,
            .dry_run = e->dry_run,
            .selection = e->handle ? e->handle->selection : SELECTION_NONE,
            .is_cut = e->is_cut,
            .follows_lines = e->handle && e->handle->applied_lines,
            .appends = e->handle && (e->handle->flags & O_APPEND),
            .can_ask = !e->cannot_ask && edit_can_ask(m, e->pid),
            .agreed = e->agreed,
            .interrupted = e->step > 0 && process_is_told_to_end(e->pid, fuse_req_interrupted(e->req)),
            .mode = e->mode,
            .user = e->user,
            .by_owner = e->user == 0 || e->user == m->config.uid,
            .recursion = e->recursion,
            .step = e->step,
            .arrived_ms = e->arrived_ms,
    };
    struct plan plan = {0};
    ask_policy(e, &request, &plan);
    if (e->dry_run && plan.type != PLAN_REFUSE) {
        plan_clear(&plan);
        return conclude(e, 0);
    }
    if (plan.reason && plan.type == PLAN_REFUSE)
        explain_failure(e, plan.err, plan.of_source, plan.reason);
    else if (plan.reason && plan.type != PLAN_TXN)
        log_warnings(e, plan.reason);
    switch (plan.type) {
    case PLAN_REFUSE:
        if (plan.final && e->handle)
            e->handle->failed = plan.err;
        again = conclude(e, plan.err);
        break;
    case PLAN_NOTHING:
        again = conclude(e, 0);
        break;
    case PLAN_TXN:
        submit(e, &plan);
        break;
    case PLAN_COMMAND:
        e->errors_end = journal_end(m->errors);
        plan.command(plan.command_ctx, e->path, e->gen, command_answered, e);
        break;
    case PLAN_ASK:
        prompts_add(m->prompts, e, g_steal_pointer(&plan.prompt));
        break;
    }
    plan_clear(&plan);
    return again;
}

static void plan_here(struct edit *e)
{
    WORK_FOR(e->requester);
    while (plan_once(e))
        ;
}

void edits_plan(void *unused, GPtrArray *edits)
{
    for (guint i = 0; i < edits->len; i++)
        plan_here(edits->pdata[i]);
}

bool edit_plan_blocks(const struct mount *m, const char *path)
{
    const struct policy *policy = m->policy;
    return path && policy->plan_blocks &&
           (policy->plan_blocks(policy->ctx, path) || policy_plans_state(m->policy, path));
}

static void plan_edit(struct edit *e)
{
    struct mount *m = e->mount;
    if (!edit_plan_blocks(m, e->path) && !edit_plan_blocks(m, e->new_path)) {
        plan_here(e);
        return;
    }
    int err = worker_add(m->planner, e);
    if (err == 0)
        return;
    explain_failure(e, err, /* of_source= */ false, "cannot start a thread");
    while (conclude(e, err))
        ;
}

void edit_submit(struct edit *e)
{
    struct mount *m = e->mount;
    g_assert(e->path || e->new_path);
    begin_step(e, 0);
    if (e->again) { /* conclude() sees to it, and it counts still */
        *e->again = true;
        return;
    }
    pthread_mutex_lock(&m->lock);
    m->edits++;
    pthread_mutex_unlock(&m->lock);
    plan_edit(e);
}

bool edit_can_ask(const struct mount *m, pid_t pid)
{
    return m->config.terminal && process_is_in_foreground(pid, terminal_session(m->config.terminal));
}

void edit_go_on(struct edit *e)
{
    WORK_FOR(e->requester);
    begin_step(e, e->step);
    plan_edit(e);
}

/* Whoever has said no needs no reason, unless the shell will not show the failure. */
void edit_decline(struct edit *e, const char *why)
{
    WORK_FOR(e->requester);
    g_autofree char *text = g_strconcat("nothing was applied, because ", why ? why : "the answer was no", NULL);
    if (why || e->at_close)
        journal_error(e->mount->errors, EPERM, subject(e, false), "%s", text);
    else
        journal_error_quietly(e->mount->errors, EPERM, subject(e, false), text);
    e->explained = true;
    if (e->handle) /* Some programs repeat a failed write, and later lines may count on this one. */
        e->handle->failed = EPERM;
    aftermath_held(e);
    if (conclude(e, EPERM))
        plan_edit(e);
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
