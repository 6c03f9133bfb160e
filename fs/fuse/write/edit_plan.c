#include "fs/fuse/write/edit_plan.h"

#include <errno.h>
#include <fcntl.h>
#include "fs/fuse/callers/caller.h"
#include "fs/fuse/callers/edits.h"
#include "fs/fuse/callers/writer.h"
#include "fs/fuse/refusal.h"
#include "fs/tree/path.h"

/* ---- deciding ---- */

const char *edit_subject(const struct edit *e)
{
    bool blames_source = e->plan.type == PLAN_REFUSE && e->plan.of_source && e->plan.reason;
    return e->new_path && !blames_source ? e->new_path : e->path;
}

void edit_log_warnings(const struct edit *e)
{
    if (!e->plan.reason)
        return;
    g_auto(GStrv) lines = g_strsplit(e->plan.reason, "\n", -1);
    for (char **line = lines; *line; line++)
        journal_error(e->mount->errors, 0, edit_subject(e), "%s", *line);
}

/* The cluster can make a directory before a copy gets to it, which is no failure of the copy. */
static bool is_harmless(const struct edit *e, int err)
{
    return err == 0 || (err == EEXIST && e->type == REQ_MKDIR && e->request.context == CONTEXT_COPY);
}

enum edit_state edit_decide_quietly(struct edit *e, int err)
{
    e->err = is_harmless(e, err) ? 0 : err;
    return EDIT_DECIDED;
}

enum edit_state edit_decide(struct edit *e, int err, const char *why)
{
    if (!why && is_harmless(e, err))
        return edit_decide_quietly(e, err);
    g_free(e->reason);
    e->reason = g_strdup(why ? why : refusal_words(err));
    e->err = err;
    return EDIT_FAILED;
}

void edit_log_failure(struct edit *e)
{
    if (e->is_reason_known)
        journal_error_quietly(e->mount->errors, e->err, edit_subject(e), e->reason);
    else
        journal_error(e->mount->errors, e->err, edit_subject(e), "%s", e->reason);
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

bool edit_depends_on_node(const struct edit *e)
{
    return e->creation != CREATION_AS_TYPE_SAYS || e->extent != EXTENT_WHOLE || e->node;
}

/* Looks at the node, where the request depends on it. 0 or an errno. */
static int look(struct edit *e)
{
    if (!edit_depends_on_node(e))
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
    if (e->requester.is_closing)
        return e->handle && e->handle->can_ask;
    return writer_can_be_asked(e->mount, e->pid);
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
    r->is_lone_line = h && h->has_lone_line;
    r->follows_lines = h && h->applied_lines;
    r->appends = h && (h->flags & O_APPEND);
    const char *suffix = name_temporary_suffix(path_name(edit_target(e)));
    r->stem = suffix ? (size_t)(suffix - edit_target(e)) : 0;
    r->can_ask = can_ask(e);
    r->agreed = e->agreed;
    r->interrupted = r->step > 0 && process_is_told_to_end(e->pid, fuse_req_interrupted(e->req));
    r->by_owner = r->user == 0 || r->user == m->config.uid;
}

void edit_read_shown(struct edit *e)
{
    e->shown = bytes_unref(e->shown);
    if (e->handle || e->new_path)
        mirror_get(e->mount->mirror, edit_target(e), &e->shown, NULL);
}

/* Returns true if a rule has made the plan. */
static bool ask_rules(struct edit *e)
{
    struct operation op = callers_describe_edit(e);
    if (op.type != OPERATION_WRITE)
        return false;
    struct ruling r = callers_judge(e->mount, &op);
    if (r.type == RULING_REFUSE) {
        plan_refuse_with(&e->plan, r.err, r.reason);
        if (e->handle)
            e->handle->failed = r.err;
    } else if (r.type == RULING_PRETEND_DONE) {
        e->plan.type = PLAN_NOTHING;
    }
    return r.type != RULING_GO_ON;
}

static void ask_policy(struct edit *e)
{
    struct mount *m = e->mount;
    struct plan *plan = &e->plan;
    if (ask_rules(e))
        return;
    edit_read_shown(e);
    complete_request(e);
    m->policy->plan(m->policy->ctx, &e->request, plan);
    if (e->handle && plan->selection > e->handle->selection)
        e->handle->selection = plan->selection;
}

/* A delete marker goes when its deletion is done. A write that comes after that must not ask for another one. */
static bool writes_to_gone_marker(const struct edit *e, int err)
{
    bool is_gone = err == ESTALE || (err == 0 && e->type == REQ_CREATE);
    return is_gone && e->extent != EXTENT_WHOLE && policy_path_is(e->mount->policy, e->path, PATH_MARKER);
}

static enum edit_state after_refusal(struct edit *e)
{
    const struct plan *plan = &e->plan;
    if (plan->refusal != REFUSAL_PLAIN && e->handle)
        e->handle->failed = plan->err;
    return edit_decide(e, plan->err, plan->reason);
}

enum edit_state edit_make_plan(struct edit *e)
{
    struct plan *plan = &e->plan;
    e->rounds++;
    int err = look(e);
    if (writes_to_gone_marker(e, err))
        return edit_decide(e, 0, NULL);
    if (err != 0)
        return edit_decide(e, err, err == EFBIG ? TOO_LARGE : NULL);
    ask_policy(e);
    if (plan->type == PLAN_REFUSE)
        return after_refusal(e);
    if (e->request.dry_run)
        return edit_decide(e, 0, NULL);
    if (plan->type == PLAN_TXN) /* Its warnings wait for the commit. */
        return EDIT_AWAITS_STORE;
    edit_log_warnings(e);
    if (plan->type == PLAN_NOTHING)
        return edit_decide(e, 0, NULL);
    completions_run(&plan->completions, TXN_NOT_COMMITTED);
    return plan->type == PLAN_COMMAND ? EDIT_AWAITS_COMMAND : EDIT_AWAITS_ANSWER;
}

bool edit_plan_blocks(const struct mount *m, const char *path)
{
    return path && policy_path_is(m->policy, path, PATH_BLOCKS | PATH_PLANNED);
}
