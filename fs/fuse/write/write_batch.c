/* Appending in batches (policy.needs_batches): what one write finishes is one request, and a failure is final. */
#include <errno.h>
#include <string.h>
#include "fs/fuse/refusal.h"
#include "fs/fuse/write/write.h"
#include "fs/fuse/write/write_value.h"

bool batches_begin(struct mount *m, struct handle *h, const char *text, size_t len)
{
    if (h->batches)
        return true;
    g_autofree char *path = inode_path(m->inodes, h->inode);
    const struct policy *policy = m->policy;
    h->batches =
            policy_describe(policy, path).finished_batch || (policy->needs_batches && policy->needs_batches(text, len));
    return h->batches;
}

static size_t finished_length(const struct mount *m, const char *path, const struct staging *s)
{
    struct path_traits traits = policy_describe(m->policy, path);
    if (traits.finished_batch)
        return traits.finished_batch(staging_data(s), staging_len(s));
    const char *newline = memrchr(staging_data(s), '\n', staging_len(s));
    return newline ? (size_t)(newline + 1 - staging_data(s)) : 0;
}

static enum write_state state_of_rest(struct staging *s)
{
    return staging_is_blank(s) ? WRITE_NONE : WRITE_BEGUN;
}

static void sent(struct edit *e, int err)
{
    struct handle *h = e->handle;
    h->failed = err;
    if (err == 0) {
        value_made(e);
        lines_keep_rest(h, MIN(e->value->len, staging_len(h->staging)));
        h->state = state_of_rest(h->staging);
    }
    value_answer(e, GPOINTER_TO_INT(e->arg), err);
}

void batches_send(fuse_req_t req, struct handle *h, size_t count)
{
    struct mount *m = mount_of(req);
    g_autofree char *path = inode_path(m->inodes, h->inode);
    size_t finished = lines_wait_for_last(m, h) ? 0 : finished_length(m, path, h->staging);
    if (h->refused_line) {
        h->failed = EINVAL;
        refuse(req, EINVAL, path, "not applied, because an earlier line in this open file was refused");
    } else if (finished == 0) {
        h->state = state_of_rest(h->staging);
        fuse_reply_write(req, count);
    } else {
        struct edit *e = value_edit(req, h, REQ_APPEND, sent);
        e->value = bytes_new(staging_data(h->staging), finished);
        e->count = count;
        e->arg = GINT_TO_POINTER(ANSWER_WRITE);
        edit_submit(e);
    }
}

void batches_send_rest(fuse_req_t req, struct handle *h, enum answer answer)
{
    struct edit *e = value_edit(req, h, REQ_APPEND, sent);
    g_autoptr(GString) line = g_string_new_len(staging_data(h->staging), (gssize)staging_len(h->staging));
    g_string_append_c(line, '\n');
    e->value = bytes_new(line->str, line->len);
    e->arg = GINT_TO_POINTER(answer);
    e->call = value_call(answer);
    edit_submit(e);
}

int batches_check_rest(const struct handle *h, char **ret_why)
{
    if (h->has_lone_line && !staging_begins_object(h->staging))
        return 0;
    *ret_why = g_strdup(staging_begins_object(h->staging)
                                ? "the JSON is incomplete, so it was not applied"
                                : "the last line was not applied, because it has no newline and may be cut short");
    return EINVAL;
}
