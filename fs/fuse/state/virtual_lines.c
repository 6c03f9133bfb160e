/*
 * Writing to the files of `.state` that take lines or a JSON object. Programs cut their output anywhere, and a cut name
 * or number is still valid, so nothing unfinished is used, except a lone line (handle.h) and the number of a file that
 * takes only a number. After a failure the handle takes nothing more.
 */
#include <errno.h>
#include "fs/fuse/callers/caller.h"
#include "fs/fuse/refusal.h"
#include "fs/fuse/state/virtual.h"
#include "fs/fuse/write/write.h"

#define MAX_TEXT_MIB 4U
#define MAX_DOCUMENT_MIB 32U
/* Programs write full buffers of a multiple of this size, and one can end at the end of a line. */
#define BLOCK_BYTES 512

bool virtual_takes_lines(const struct mount *m, const struct handle *h)
{
    return policy_path_is(m->policy, h->inode->virtual_file->path, PATH_TAKES_LINES);
}

static bool takes_number(const struct mount *m, const struct handle *h)
{
    return policy_path_is(m->policy, h->inode->virtual_file->path, PATH_TAKES_NUMBER);
}

static bool holds_document(const struct mount *m, const struct handle *h)
{
    return policy_describe(m->policy, h->inode->virtual_file->path).why_malformed != NULL;
}

/* Returns NULL if the policy has nothing to say about the staged text. */
static char *why_malformed(const struct mount *m, const struct handle *h)
{
    const struct path_traits traits = policy_describe(m->policy, h->inode->virtual_file->path);
    return traits.why_malformed ? traits.why_malformed(staging_data(h->staging), staging_len(h->staging)) : NULL;
}

bool virtual_lacks_document(const struct mount *m, const struct handle *h)
{
    bool is_blank = h->staging ? staging_len(h->staging) > 0 && staging_is_blank(h->staging) : h->was_emptied;
    return is_blank && holds_document(m, h);
}

static int fail(struct mount *m, struct handle *h, int err, const char *why)
{
    journal_error(m->errors, err, h->inode->virtual_file->path, "%s", why);
    if (h->staging)
        staging_truncate(h->staging, 0);
    h->failed = err;
    return err;
}

static void planned(struct edit *e, int err)
{
    if (err != 0) {
        staging_truncate(e->handle->staging, 0);
        e->handle->failed = err;
    } else if (e->plan.type != PLAN_NOTHING) {
        e->handle->applied_lines = true;
    }
    value_answer(e, GPOINTER_TO_INT(e->arg), err);
}

/* Plans the first `len` staged bytes, and keeps the rest. `count` is the length of the write, or 0 for a close. */
static void plan_staged(
        fuse_req_t req, struct handle *h, enum request_type type, size_t len, enum answer answer, size_t count)
{
    struct edit *e = value_edit(req, h, type, planned);
    size_t left = staging_len(h->staging) - len;
    g_autofree char *rest = g_memdup2(staging_data(h->staging) + len, left);
    e->value = bytes_new(staging_data(h->staging), len);
    e->count = count;
    e->arg = GINT_TO_POINTER(answer);
    e->call = value_call(answer);
    e->request.is_cut = left > 0 || (count > 0 && count % BLOCK_BYTES == 0);
    e->request.replace = h->was_emptied;
    h->was_emptied = false;
    staging_set(h->staging, rest, left);
    edit_submit(e);
}

/* How much is staged up to the last line end. Only the last `added` bytes can have one. */
static size_t finished_lines(const struct staging *s, size_t added)
{
    const char *text = staging_data(s);
    for (size_t len = staging_len(s); len + added > staging_len(s); len--)
        if (text[len - 1] == '\n' || text[len - 1] == '\r')
            return len;
    return 0;
}

bool virtual_is_cleared(const struct mount *m, const struct handle *h)
{
    return h->was_emptied && h->failed == 0 &&
           (!h->staging || all_space(staging_data(h->staging), staging_len(h->staging))) &&
           policy_path_is(m->policy, h->inode->virtual_file->path, PATH_REPLACED);
}

static void plan_clearing(fuse_req_t req, struct handle *h, enum answer answer)
{
    if (!h->staging)
        h->staging = staging_new(&mount_of(req)->budget, MAX_TEXT_MIB << 20);
    plan_staged(req, h, REQ_APPEND, staging_len(h->staging), answer, 0);
}

/* A blank first write is judged, because `echo "$UNSET"` makes one. Before a document, that waits for the close. */
static bool is_trailing_blank(const struct handle *h, const char *data, size_t len)
{
    return all_space(data, len) && h->staging && staging_len(h->staging) == 0;
}

void virtual_lines_write(fuse_req_t req, struct handle *h, const char *data, size_t len)
{
    struct mount *m = mount_of(req);
    if (is_trailing_blank(h, data, len)) {
        fuse_reply_write(req, len);
        return;
    }
    unsigned max_mib = holds_document(m, h) ? MAX_DOCUMENT_MIB : MAX_TEXT_MIB;
    if (!h->staging)
        h->staging = staging_new(&m->budget, max_mib << 20);
    staging_allow_last_comma(h->staging);
    h->written_by = fuse_req_ctx(req)->pid;
    int rc = staging_write(h->staging, staging_len(h->staging), data, len);
    g_autofree char *why = rc == -EFBIG ? g_strdup_printf("a line or document may have at most %u MiB", max_mib)
                           : rc < 0     ? g_strdup("too much data is being written to the mount at once")
                                        : NULL;
    bool is_json = rc == 0 && staging_begins_object(h->staging);
    enum verdict verdict = is_json ? staging_check_json(h->staging, &why) : VERDICT_EMPTY;
    bool waits = is_json || rc < 0 || virtual_lacks_document(m, h) || lines_wait_for_last(m, h) ||
                 (h->has_lone_line && takes_number(m, h));
    size_t finished = waits ? 0 : finished_lines(h->staging, len);
    g_autofree char *better = verdict == VERDICT_IMPOSSIBLE ? why_malformed(m, h) : NULL;
    if (rc < 0 || verdict == VERDICT_IMPOSSIBLE)
        fuse_reply_err(req, fail(m, h, rc < 0 ? -rc : EINVAL, better ? better : why));
    else if (verdict == VERDICT_COMPLETE)
        plan_staged(req, h, REQ_SET, staging_len(h->staging), ANSWER_WRITE, len);
    else if (finished > 0)
        plan_staged(req, h, REQ_APPEND, finished, ANSWER_WRITE, len);
    else
        fuse_reply_write(req, len);
}

static int fail_at_close(struct mount *m, struct handle *h, const char *why)
{
    note_lost_write(m, h->inode->virtual_file->path, why);
    return fail(m, h, EINVAL, why);
}

static int refuse_rest(struct mount *m, struct handle *h)
{
    g_autofree char *why = NULL;
    g_autofree char *fault = staging_len(h->staging) > 0 ? why_malformed(m, h) : NULL;
    if (fault || staging_begins_object(h->staging)) {
        why = g_strjoin(": ", "the JSON document is incomplete, so it was not applied", fault, NULL);
        return fail_at_close(m, h, why);
    }
    if (staging_check_json(h->staging, &why) != VERDICT_EMPTY) /* more than white space */
        return fail_at_close(m, h, "the last line has no newline and may be cut, so it was not applied");
    if (h->selection == SELECTION_EMPTY && h->failed == 0)
        return fail_at_close(m, h, "none of the lines is meant for this file, so nothing was applied");
    return 0;
}

/* A writer that was killed may have been cut short. */
static bool has_number(fuse_req_t req, struct handle *h)
{
    return takes_number(mount_of(req), h) && !all_space(staging_data(h->staging), staging_len(h->staging)) &&
           !caller_is_killed(req);
}

static bool has_lone_line(const struct handle *h)
{
    return h->has_lone_line && h->staging && !staging_begins_object(h->staging) &&
           !all_space(staging_data(h->staging), staging_len(h->staging));
}

/* A child of the writer closes its copy of the file at any time. Several programs may write one document. */
void virtual_lines_flush(fuse_req_t req, struct handle *h)
{
    /* A truncation waits for the lines, so that a refused one changes nothing. If it is clear that none will come, it
     * acts here, because the caller does not wait for the last close. */
    if (virtual_is_cleared(mount_of(req), h)) {
        if (caller_is(req, h->opener) && !opener_may_write_more(req, h, /* otherwise= */ true))
            plan_clearing(req, h, ANSWER_FLUSH);
        else
            fuse_reply_err(req, 0);
        return;
    }
    bool by_writer = fuse_req_ctx(req)->pid == h->written_by || caller_is(req, h->written_by);
    h->has_lone_line = h->has_lone_line && !caller_is_killed(req);
    bool is_whole = has_lone_line(h);
    if (by_writer && (has_number(req, h) || (is_whole && !opener_may_write_more(req, h, /* otherwise= */ false))))
        plan_staged(req, h, REQ_APPEND, staging_len(h->staging), ANSWER_FLUSH, 0);
    else if (!by_writer || is_whole)
        fuse_reply_err(req, 0);
    else
        fuse_reply_err(req, staging_begins_object(h->staging) ? EINVAL : refuse_rest(mount_of(req), h));
}

void virtual_lines_release(fuse_req_t req, struct handle *h)
{
    struct mount *m = mount_of(req);
    if (atomic_load_explicit(&h->busy, memory_order_acquire) || !virtual_takes_lines(m, h))
        return;
    if (virtual_lacks_document(m, h)) {
        fail_at_close(m, h, "the document is empty, so nothing was compared or applied");
    } else if (virtual_is_cleared(m, h)) {
        plan_clearing(req, h, ANSWER_NONE);
        edit_wait(m, h);
    } else if (has_lone_line(h)) {
        plan_staged(req, h, REQ_APPEND, staging_len(h->staging), ANSWER_NONE, 0);
        edit_wait(m, h); /* The kernel does not wait for a RELEASE, but later requests must see the change. */
    } else if (h->staging) {
        refuse_rest(m, h);
    }
}
