/* Writing to the files of `.state`: a value goes to the policy as a question, or as a request to plan. */
#include <errno.h>
#include "fs/fuse/refusal.h"
#include "fs/fuse/state/virtual.h"
#include "fs/fuse/write/write.h"

#define MAX_STATE_VALUE 65536

static void value_planned(struct edit *e, int err)
{
    value_answer(e, e->count > 0 ? ANSWER_WRITE : ANSWER_FLUSH, err);
}

static void plan_value(fuse_req_t req, struct handle *h, struct bytes *value, size_t count)
{
    struct edit *e = value_edit(req, h, REQ_SET, value_planned);
    e->value = bytes_ref(value);
    e->count = count;
    edit_submit(e);
}

/* Hands the value over, with the answer to a write of `count` bytes or to a flush (0). */
static void send_value(fuse_req_t req, struct handle *h, size_t count)
{
    struct bytes *value = bytes_new(staging_data(h->staging), staging_len(h->staging));
    staging_truncate(h->staging, 0);
    if (policy_path_is(mount_of(req)->policy, h->inode->virtual_file->path, PATH_PLANNED))
        plan_value(req, h, value, count);
    else
        question_ask(req, &(struct question){.query = STATE_WRITE,
                                  .path = h->inode->virtual_file->path,
                                  .value = value,
                                  .h = h,
                                  .count = count});
    bytes_unref(value);
}

/* A value is whole with its newline, or at the close. Offsets mean nothing: each line is a value of its own. */
void virtual_write(fuse_req_t req, struct handle *h, const char *data, size_t len)
{
    struct mount *m = mount_of(req);
    if (h->inode->virtual_file->kind != VIRTUAL_WRITABLE) {
        fuse_reply_err(req, EBADF);
        return;
    }
    if (atomic_load_explicit(&h->busy, memory_order_acquire)) {
        refuse_inode(req, EBUSY, h->inode, NULL);
        return;
    }
    if (h->failed != 0) {
        fuse_reply_err(req, h->failed);
        return;
    }
    if (virtual_takes_lines(m, h)) {
        virtual_lines_write(req, h, data, len);
        return;
    }
    if (!h->staging)
        h->staging = staging_new(&m->budget, MAX_STATE_VALUE);
    int rc = staging_write(h->staging, staging_len(h->staging), data, len);
    if (rc < 0) {
        /* The close must not take the beginning of the refused value for a whole one. */
        staging_truncate(h->staging, 0);
        h->failed = -rc;
        refuse_inode(req, -rc, h->inode, NULL);
    } else if (len > 0 && data[len - 1] == '\n') {
        send_value(req, h, len);
    } else {
        fuse_reply_write(req, len);
    }
}

void virtual_flush(fuse_req_t req, struct handle *h)
{
    /* The copy of an empty file must not look like one that has found no difference. A shell closes a descriptor before
     * its command writes, but ignores the result, and the open file stays usable. After blank lines, another
     * program may write the document. */
    if (virtual_lacks_document(mount_of(req), h))
        fuse_reply_err(req, h->staging && opener_may_write_more(req, h, /* otherwise= */ false) ? 0 : EINVAL);
    else if (atomic_load_explicit(&h->busy, memory_order_acquire) ||
             (!virtual_is_cleared(mount_of(req), h) &&
                     (!h->staging || (staging_len(h->staging) == 0 && h->selection != SELECTION_EMPTY))))
        fuse_reply_err(req, 0);
    else if (virtual_takes_lines(mount_of(req), h))
        virtual_lines_flush(req, h);
    else
        send_value(req, h, 0);
}
