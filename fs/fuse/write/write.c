#include "fs/fuse/write/write.h"

#include <errno.h>
#include <fcntl.h>
#include "fs/base/encoding.h"
#include "fs/fuse/callers/caller.h"
#include "fs/fuse/callers/callers.h"
#include "fs/fuse/callers/copy.h"
#include "fs/fuse/name.h"
#include "fs/fuse/refusal.h"
#include "fs/fuse/write/write_value.h"

bool must_be_staged(struct mount *m, const char *path)
{
    struct path_traits traits = policy_describe(m->policy, path);
    return m->raw || (traits.format != FORMAT_OPAQUE && !(traits.flags & PATH_CREATED_EMPTY));
}

static bool is_busy(const struct handle *h)
{
    return atomic_load_explicit(&h->busy, memory_order_acquire);
}

static bool appends_lines(struct mount *m, struct handle *h, const char *data, size_t len)
{
    bool is_between_lines = h->appending && h->staging && h->inode->format == FORMAT_CONFIG && h->state == WRITE_NONE &&
                            !h->batches && staging_len(h->staging) == 0;
    if (!(h->flags & O_APPEND) || (h->staging ? !is_between_lines : h->appending))
        return h->appending;
    if (h->inode->format != FORMAT_CONFIG) {
        h->appending = (h->created || !h->fresh) && batches_begin(m, h, "", 0);
        return h->appending;
    }
    /* The first text decides: lines, or JSON for a node that has nothing. */
    struct znode *n = inode_node(m->inodes, h->inode);
    bool has_value = false;
    if (n) {
        mirror_rdlock(m->mirror);
        has_value = znode_data(n) && znode_data(n)->len > 0;
        mirror_unlock(m->mirror);
        znode_unref(n);
    }
    size_t mark = encoding_mark(data, len);
    while (mark < len && g_ascii_isspace(data[mark]))
        mark++;
    h->appending = has_value || (len > 0 && (mark == len || data[mark] != '{'));
    return h->appending;
}

/* The first write tells: is the value a copy, and does that matter? */
static void look_for_source(fuse_req_t req, struct handle *h)
{
    if (h->staging || h->copy || h->inode->format == FORMAT_OPAQUE)
        return;
    g_autofree char *path = inode_path(mount_of(req)->inodes, h->inode);
    h->copy = copy_has_source(req, path, inode_is_data(h->inode));
}

/* What can never be written is told at the first write, not at the close. Answers then. */
static bool refused_at_once(fuse_req_t req, struct handle *h)
{
    struct mount *m = mount_of(req);
    if (h->staging || h->copy)
        return false;
    g_autofree char *path = inode_path(m->inodes, h->inode), *why = NULL;
    int err = m->policy->may_write(path, !inode_has_node(m->inodes, h->inode), &why);
    if (err == 0)
        return false;
    h->state = write_state_after(h->state, WRITE_REFUSED);
    value_refuse(req, h, ANSWER_WRITE, err, why);
    return true;
}

static void write_opaque(fuse_req_t req, struct handle *h, const char *data, size_t len, off_t off)
{
    if (off > ZNODE_MAX_DATA || len > ZNODE_MAX_DATA - (size_t)off)
        refuse_size(req, h->inode, EFBIG);
    else /* the kernel's idea of the end may be old */
        value_patch(req, h, data, len, h->flags & O_APPEND ? -1 : off);
}

void write_data(fuse_req_t req, struct handle *h, const char *data, size_t len, off_t off)
{
    struct mount *m = mount_of(req);
    if (is_busy(h) || off < 0) {
        refuse_inode(req, off < 0 ? EINVAL : EBUSY, h->inode, NULL);
        return;
    }
    look_for_source(req, h);
    h->awaits_last_close = false;
    if (h->failed != 0 || h->state == WRITE_SPOILED)
        fuse_reply_err(req, h->failed != 0 ? h->failed : EINVAL);
    else if (is_taken_at_close(m, h))
        write_at_close(req, h, data, len, off);
    else if (h->inode->format == FORMAT_OPAQUE)
        write_opaque(req, h, data, len, off);
    else if (refused_at_once(req, h))
        return;
    else if (appends_lines(m, h, data, len))
        lines_append(req, h, data, len);
    else
        write_checked(req, h, data, len, off);
}

/* A value that has begun can still be completed. */
static void refuse_truncation(fuse_req_t req, struct handle *h)
{
    if (h->state == WRITE_NONE)
        h->state = WRITE_REFUSED;
    value_refuse(req, h, ANSWER_WRITE, EFBIG, TOO_LARGE);
}

void write_truncate(fuse_req_t req, struct handle *h, size_t len)
{
    if (is_busy(h))
        refuse_inode(req, EBUSY, h->inode, NULL);
    else if (h->failed != 0)
        fuse_reply_err(req, h->failed);
    else if (len > MAX_STAGED)
        refuse_truncation(req, h);
    else if (is_taken_at_close(mount_of(req), h))
        truncate_at_close(req, h, len);
    else if (h->inode->format == FORMAT_OPAQUE)
        value_patch(req, h, NULL, 0, (int64_t)len);
    else
        truncate_checked(req, h, len);
}

bool opener_may_write_more(fuse_req_t req, const struct handle *h, bool otherwise)
{
    struct mount *m = mount_of(req);
    g_autofree char *path =
            h->inode->type == INODE_VIRTUAL ? g_strdup(h->inode->virtual_file->path) : inode_path(m->inodes, h->inode);
    g_autofree char *file = g_strconcat(m->config.mountpoint, path, inode_is_data(h->inode) ? "/" NAME_DATA : "", NULL);
    return process_may_write_after_close(req, h->process, file, otherwise);
}

/* In `{ printf retention.ms=86400; echo $(...); } >> FILE` the subshell closes the file in the middle of a line. Half a
 * value, applied for a moment, can expire messages. */
static bool line_may_continue(fuse_req_t req, struct handle *h)
{
    struct mount *m = mount_of(req);
    size_t len = staging_len(h->staging);
    if (!(m->policy->guard || h->batches) || len == 0 || staging_data(h->staging)[len - 1] == '\n')
        return false;
    return opener_may_write_more(req, h, /* otherwise= */ false);
}

/* Returns an errno, and does not answer, if the last line is invalid. The close of a duplicate looks like any other, so
 * the rest of that line may still come. */
static int apply_at_close(fuse_req_t req, struct handle *h, enum answer answer)
{
    g_autofree char *why = NULL;
    bool has_lines = h->appending || h->inode->format == FORMAT_CONFIG;
    int err = has_lines ? lines_check_last(mount_of(req), h, &why) : 0;
    if (err != 0)
        return err;
    if (h->batches)
        batches_send_rest(req, h, answer);
    else if (h->appending)
        lines_append_last(req, h, answer);
    else
        value_commit(req, h, answer, 0);
    return 0;
}

static char *why_incomplete(struct mount *m, struct handle *h)
{
    if (h->state == WRITE_NONE)
        return g_strdup("the new file is empty, and an empty value changes nothing");
    char *why = NULL;
    bool abandoned = h->state == WRITE_ABANDONED;
    bool lines = h->appending || (!m->raw && h->inode->format == FORMAT_CONFIG && !value_is_json(h));
    if (lines && !abandoned)
        lines_check_last(m, h, &why);
    if (why)
        return why;
    if (staging_uncut(h->staging))
        return g_strdup(
                "the write was discarded: the end of the longer old value remained after the new document; truncate "
                "the file when you write it");
    return g_strdup_printf("an incomplete value was discarded (%zu bytes%s)", staging_len(h->staging),
            abandoned ? ", the writer was killed" : "");
}

static void refuse_incomplete(fuse_req_t req, struct handle *h, enum answer answer)
{
    g_autofree char *why = why_incomplete(mount_of(req), h);
    h->state = WRITE_REFUSED;
    value_refuse(req, h, answer, EINVAL, why);
}

static bool replaces_removed_file(struct mount *m, const struct handle *h)
{
    g_autofree char *path = inode_path(m->inodes, h->inode);
    struct operation op = callers_describe_handle(m, h, OPERATION_WRITE, path);
    bool replaces = rules_replaces_removed_file(callers_lock(m), &op);
    callers_unlock(m, &op);
    return replaces;
}

/* A program that has removed the old file must learn at its close that the new one is no value: mv would otherwise
 * remove its source too. */
static bool ends_failed_replacement(fuse_req_t req, struct handle *h)
{
    struct mount *m = mount_of(req);
    g_autofree char *why = NULL;
    bool is_undecided = h->state == WRITE_NONE || h->state == WRITE_BEGUN;
    if (!is_undecided || (h->flags & O_APPEND) || !replaces_removed_file(m, h))
        return false;
    bool has_value = h->state == WRITE_BEGUN && !value_is_json(h) && lines_check_last(m, h, &why) == 0;
    return !has_value && !opener_may_write_more(req, h, /* otherwise= */ true);
}

/* A close: nothing to JSON, which is applied by its own end; the end to lines and numbers. */
void write_flush(fuse_req_t req, struct handle *h)
{
    if (is_busy(h) || h->failed != 0) { /* the failure has been reported */
        fuse_reply_err(req, 0);
    } else if (is_taken_at_close(mount_of(req), h)) {
        flush_at_close(req, h);
    } else if (ends_failed_replacement(req, h)) {
        refuse_incomplete(req, h, ANSWER_FLUSH);
    } else if (h->state != WRITE_BEGUN) {
        fuse_reply_err(req, 0);
    } else if (value_is_json(h) && !h->appending) {
        /* a shorter document over a longer one, and no truncation: `dd conv=notrunc` looks at its close */
        fuse_reply_err(req, staging_uncut(h->staging) ? EINVAL : 0);
    } else if (caller_is_killed(req)) {
        h->state = WRITE_ABANDONED;
        fuse_reply_err(req, 0);
    } else if (line_may_continue(req, h)) {
        h->awaits_last_close = true;
        fuse_reply_err(req, 0);
    } else {
        int err = apply_at_close(req, h, ANSWER_FLUSH);
        if (err != 0)
            fuse_reply_err(req, err);
    }
}

/* Editors look at the result of fsync(2). A close cannot fail instead: shells close duplicates in mid-value. */
void write_sync(fuse_req_t req, struct handle *h)
{
    struct mount *m = mount_of(req);
    if (is_busy(h) || h->state != WRITE_BEGUN || h->appending || !value_is_json(h) || is_taken_at_close(m, h)) {
        fuse_reply_err(req, is_busy(h) ? 0 : h->failed);
        return;
    }
    g_autofree char *why =
            g_strdup_printf("the JSON is incomplete after %zu bytes, so nothing is saved", staging_len(h->staging));
    value_refuse(req, h, ANSWER_WRITE, EINVAL, why);
}

void write_release(fuse_req_t req, struct handle *h)
{
    struct mount *m = mount_of(req);
    if (h->failed != 0)
        return;
    if (h->state == WRITE_NONE && is_taken_at_close(m, h))
        release_at_close(req, h);
    else if (h->state == WRITE_NONE && replaces_removed_file(m, h))
        refuse_incomplete(req, h, ANSWER_NONE);
    else if (h->state == WRITE_NONE)
        empty_release(req, h);
    else if (h->state == WRITE_BEGUN && h->awaits_last_close && apply_at_close(req, h, ANSWER_NONE) == 0)
        edit_wait(m, h); /* The kernel does not wait for a RELEASE, but later requests must see the value. */
    else if ((h->state == WRITE_BEGUN || h->state == WRITE_ABANDONED) && h->staging)
        refuse_incomplete(req, h, ANSWER_NONE);
}
