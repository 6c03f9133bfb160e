/* Writing JSON, numbers and whole files of lines: each write is checked as the beginning of a value, and JSON is
 * applied by the write that completes it. */
#include <errno.h>
#include <fcntl.h>
#include "fs/base/encoding.h"
#include "fs/fuse/write/write.h"
#include "fs/fuse/write/write_value.h"

bool all_space(const char *data, size_t len)
{
    for (size_t i = 0; i < len; i++)
        if (!g_ascii_isspace(data[i]))
            return false;
    return true;
}

static enum verdict check(struct mount *m, struct handle *h, char **ret_why)
{
    if (h->inode->format == FORMAT_NUMBER)
        return staging_check_number(h->staging, ret_why);
    if (value_is_json(h))
        return staging_check_json(h->staging, ret_why);
    if (staging_is_blank(h->staging) && encoding_mark(staging_data(h->staging), staging_len(h->staging)) == 0)
        return VERDICT_EMPTY;
    return lines_check(m, h, ret_why) == 0 ? VERDICT_PREFIX : VERDICT_IMPOSSIBLE;
}

static void refuse_value(fuse_req_t req, struct handle *h, const char *why)
{
    staging_undo(h->staging);
    value_refused(mount_of(req), h);
    bool appends = h->flags & O_APPEND && !h->fresh && staging_len(h->staging) > 0;
    g_autofree char *reason = g_strconcat(why, appends ? " (to replace the value, use > instead of >>)" : "", NULL);
    value_refuse(req, h, ANSWER_WRITE, EINVAL, reason);
}

/* A server may refuse lines that check_lines() accepts, and a shell does not see an error at close. */
static bool needs_dry_run(struct mount *m, struct handle *h, size_t from)
{
    if (h->checked <= from || all_space(staging_data(h->staging), h->checked))
        return false;
    g_autofree char *path = inode_path(m->inodes, h->inode);
    return edit_plan_blocks(m, path);
}

/* What is staged has changed from the offset `from` on. Applies it if that has made a value, and answers. */
static void staged(fuse_req_t req, struct handle *h, size_t from, enum answer answer, size_t count)
{
    struct mount *m = mount_of(req);
    g_autofree char *why = NULL;
    if (from < h->checked)
        h->checked = 0; /* it may be within a line */
    enum verdict verdict = check(m, h, &why);
    if (verdict == VERDICT_IMPOSSIBLE) {
        value_improve_reason(m, h, &why);
        refuse_value(req, h, why);
        return;
    }
    value_resized(h);
    if (verdict == VERDICT_COMPLETE) {
        value_commit(req, h, answer, count);
        return;
    }
    /* Bash's echo still writes its final newline after a write has failed. That begins no new value, so the last close
     * has nothing to log after the reason for the refusal. */
    bool stays_refused =
            h->state == WRITE_REFUSED && answer == ANSWER_WRITE && all_space(staging_data(h->staging) + from, count);
    if (!stays_refused)
        h->state = verdict == VERDICT_PREFIX ? WRITE_BEGUN : WRITE_NONE;
    if (answer != ANSWER_WRITE)
        reply_attr(req, h->inode);
    else if (needs_dry_run(m, h, from))
        value_dry_run(req, h, count);
    else
        fuse_reply_write(req, count);
}

void write_checked(fuse_req_t req, struct handle *h, const char *data, size_t len, off_t off)
{
    int rc = value_stage(mount_of(req), h);
    size_t at = rc == 0 && h->flags & O_APPEND ? staging_len(h->staging) : (size_t)off;
    bool behind_json = rc == 0 && h->state == WRITE_TAKEN && value_is_json(h) && at == staging_len(h->staging);
    if (rc == 0)
        rc = staging_write(h->staging, at, data, len);
    if (rc < 0)
        value_refuse_size(req, h, rc);
    else if (behind_json && all_space(data, len)) /* the newline after a document */
        fuse_reply_write(req, len);
    else
        staged(req, h, at, ANSWER_WRITE, len);
}

void truncate_checked(fuse_req_t req, struct handle *h, size_t len)
{
    if (len == 0 && !h->staging)
        h->fresh = true;
    int rc = value_stage(mount_of(req), h);
    bool same = rc == 0 && len == staging_len(h->staging);
    if (rc == 0 && !same)
        rc = staging_truncate(h->staging, len);
    if (rc < 0) {
        value_refuse_size(req, h, rc);
        return;
    }
    h->fresh |= len == 0;
    if (!same) {
        staged(req, h, len, ANSWER_ATTR, 0);
        return;
    }
    if (len == 0 && h->state == WRITE_SPOILED)
        h->state = WRITE_REFUSED;
    reply_attr(req, h->inode);
}
