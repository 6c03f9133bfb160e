#pragma once
/*
 * Writing znodes: when is what has been written a value, and when is it applied? By the node's format:
 *
 *   opaque   each truncation and each write is a change of its own, made from the node's data as it is
 *   JSON     staged by handle; applied at the write that completes it; a close means nothing, the last close drops
 *   number   the same; complete with a newline, or at a close
 *   config   JSON, or lines: each is checked at its write, all are applied at a close; with O_APPEND one by one
 *
 * and under `-o raw`: staged by handle, applied at each close after a write. What has become of it: write_state.h.
 * All on the FUSE thread; each answers the request. The handle is open for writing, its inode a znode's or staged.
 */
#include "fs/fuse/write/write_value.h"

void write_data(fuse_req_t req, struct handle *h, const char *data, size_t len, off_t off);
void write_truncate(fuse_req_t req, struct handle *h, size_t len);
void write_flush(fuse_req_t req, struct handle *h);
void write_sync(fuse_req_t req, struct handle *h);
/* The last close; does not answer. */
void write_release(fuse_req_t req, struct handle *h);

/* For a close: returns whether the process that opened the file may still write to it, or `otherwise` if unknown. */
bool opener_may_write_more(fuse_req_t req, const struct handle *h, bool otherwise);

/* Returns whether the lines of this write must wait for the close, or for the next write. If writes can be held, a last
 * line without a newline would otherwise be missing from the held write. */
static inline bool lines_wait_for_last(const struct mount *m, const struct handle *h)
{
    return m->policy->holds_writes && h->has_lone_line && !staging_begins_object(h->staging);
}

/* Does a new node of this path wait for its first value? */
bool must_be_staged(struct mount *m, const char *path);

/* ---- write_empty.c: new files that no value has come for ---- */
/* Answers the touch of a new file whose node begins with a value; false: it is another one. */
bool empty_touch(fuse_req_t req, struct inode *i);
/* Warns that an empty value changes nothing, if the node has a value. */
void empty_warn(struct mount *m, struct inode *i);
/* The last close: reports a lost write if no value has come. */
void empty_release(fuse_req_t req, struct handle *h);

/* ---- write_at_close.c: taken whole at a close ---- */
void write_at_close(fuse_req_t req, struct handle *h, const char *data, size_t len, off_t off);
void truncate_at_close(fuse_req_t req, struct handle *h, size_t len);
void flush_at_close(fuse_req_t req, struct handle *h);
/* The last close, when nothing has been written; does not answer. */
void release_at_close(fuse_req_t req, struct handle *h);

/* ---- write_checked.c: JSON, numbers, lines ---- */
bool all_space(const char *data, size_t len);
void write_checked(fuse_req_t req, struct handle *h, const char *data, size_t len, off_t off);
void truncate_checked(fuse_req_t req, struct handle *h, size_t len);

/* ---- write_lines.c ---- */
void lines_append(fuse_req_t req, struct handle *h, const char *data, size_t len);
/* For a close: applies the last line, which has no newline. */
void lines_append_last(fuse_req_t req, struct handle *h, enum answer answer);
/* Checks what has come since the last call: finished lines, and the beginning of another. 0, or an errno with a reason
 * to be freed. */
int lines_check(struct mount *m, struct handle *h, char **ret_why);
/* Checks the last line, which has no end. */
int lines_check_last(struct mount *m, struct handle *h, char **ret_why);
/* Drops what is staged before this offset. */
void lines_keep_rest(struct handle *h, size_t start);

/* ---- write_batch.c: policy.needs_batches ---- */
/* Does the handle append in batches from this text on? */
bool batches_begin(struct mount *m, struct handle *h, const char *text, size_t len);
/* Applies the finished part of what is staged, and answers the write of `count` bytes. */
void batches_send(fuse_req_t req, struct handle *h, size_t count);
/* Returns 0 if the unfinished rest is a lone line (handle.h), and otherwise an errno with a reason. */
int batches_check_rest(const struct handle *h, char **ret_why);
/* For a close: applies that line. */
void batches_send_rest(fuse_req_t req, struct handle *h, enum answer answer);
