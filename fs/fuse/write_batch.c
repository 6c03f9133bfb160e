/* Appending in batches (policy.appends_batches): what one write finishes is one request, and a failure is final. */
#include <errno.h>
#include "fs/base/encoding.h"
#include "fs/fuse/refusal.h"
#include "fs/fuse/write.h"
#include "fs/fuse/write_value.h"

bool batches_begin(struct mount *m, struct handle *h, const char *text, size_t len)
{
    if (h->batches || !m->policy->appends_batches)
        return h->batches;
    g_autofree char *path = inode_path(m->inodes, h->inode);
    h->batches = m->policy->appends_batches(path, text, len);
    return h->batches;
}

static enum write_state state_of_rest(const struct staging *s)
{
    for (size_t i = encoding_mark(staging_data(s), staging_len(s)); i < staging_len(s); i++)
        if (!g_ascii_isspace(staging_data(s)[i]))
            return WRITE_BEGUN;
    return WRITE_NONE;
}

static void sent(struct edit *e, int err)
{
    struct handle *h = e->handle;
    h->failed = err;
    if (err == 0) {
        value_made(e);
        lines_keep_rest(h, e->value->len);
        h->state = state_of_rest(h->staging);
    }
    value_answer(e, ANSWER_WRITE, err);
}

void batches_send(fuse_req_t req, struct handle *h, size_t count)
{
    struct mount *m = mount_of(req);
    g_autofree char *path = inode_path(m->inodes, h->inode);
    size_t finished = m->policy->finished_batch(path, staging_data(h->staging), staging_len(h->staging));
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
        edit_submit(e);
    }
}

int batches_refuse_rest(const struct handle *h, char **ret_why)
{
    *ret_why = g_strdup(staging_begins_object(h->staging)
                                ? "the JSON is incomplete, so it was not applied"
                                : "the last line was not applied, because it has no newline and may be cut short");
    return EINVAL;
}
