#pragma once
/*
 * The subtree `.state`: the policy's answers as files, and the files that fs/ serves itself: `settled` (a read of
 * it is the barrier), `errors`, `events` and `requests` (journals). Found by name in the root, never listed there.
 */
#include "fs/fuse/write/edit.h"

#define STATE_ROOT "/.state"

struct virtual_entry {
    char *name;
    enum virtual_kind kind;
};

struct read_range {
    size_t size;
    off_t off;
    bool paged; /* for the page cache (sendfile, mmap), which ends at the size that the kernel knows */
};

/* The inode must be INODE_VIRTUAL. Each of these answers the request. */
void virtual_lookup(fuse_req_t req, struct inode *dir, const char *name);
void virtual_open(fuse_req_t req, struct inode *i, int flags);
void virtual_read(fuse_req_t req, struct handle *h, struct read_range range);
void virtual_write(fuse_req_t req, struct handle *h, const char *data, size_t len);
void virtual_flush(fuse_req_t req, struct handle *h);
void virtual_mkdir(fuse_req_t req, const char *path);
void virtual_remove(fuse_req_t req, const char *path, bool directory);
void virtual_readdir(fuse_req_t req, struct inode *dir, size_t size, off_t off, bool plus);
void virtual_readlink(fuse_req_t req, struct inode *i);

/* ---- virtual_lines.c: PATH_TAKES_LINES ---- */
bool virtual_takes_lines(const struct mount *m, const struct handle *h);
/* Returns whether a file that holds a document has been truncated, and not written since. */
bool virtual_lacks_document(const struct mount *m, const struct handle *h);
/* Returns whether a file with PATH_REPLACED has been truncated, and has got no text since. */
bool virtual_is_cleared(const struct mount *m, const struct handle *h);
void virtual_lines_write(fuse_req_t req, struct handle *h, const char *data, size_t len);
void virtual_lines_flush(fuse_req_t req, struct handle *h);
/* The last close. It answers nothing. */
void virtual_lines_release(fuse_req_t req, struct handle *h);

/* ---- virtual_entry.c and outage.c; any thread ---- */
/* Returns the journal that has this name in `.state`, or NULL. */
struct journal *virtual_journal(const struct mount *m, const char *name);
/* Returns a new reference to the inode of this path, and raises its lookup count. */
struct inode *virtual_enter(fuse_req_t req, const char *path, enum virtual_kind kind);
void virtual_reply_entry(fuse_req_t req, const char *path, enum virtual_kind kind);
/* May the content of this path be read now? */
bool outage_admits(struct mount *m, const char *path);

/* ---- computed.c: inodes with a snapshot ---- */
void computed_getattr(fuse_req_t req, struct inode *i, const struct fuse_file_info *fi);
void computed_opened(struct mount *m, const struct handle *h);
/* Accepts any virtual inode. */
void computed_closed(const struct inode *i);
void computed_read(fuse_req_t req, struct handle *h, struct read_range range);
/* With the answer to a question of that epoch. Any thread. A stat also succeeds without a value. */
void computed_reply_size(fuse_req_t req, struct inode *i, struct bytes *value, uint64_t epoch);
/* Replies to a LOOKUP with the size of `value`, so that a stat needs no GETATTR. The lookup count that virtual_enter()
 * has added passes to the kernel. */
void computed_reply_entry(fuse_req_t req, struct inode *i, struct bytes *value, uint64_t epoch);
void computed_reply_read(
        fuse_req_t req, struct handle *h, struct read_range range, struct bytes *value, uint64_t epoch);

/* ---- last.c ---- */
/* Answers the questions with the whole mirror as text. */
void last_answer(void *mount, GPtrArray *questions); /* for worker_new() */

/* ---- question.c ---- */
/* Puts a question to the policy. The query decides what the FUSE reply is: an entry, the attributes or the listing of
 * the directory `inode`, the size of `inode` (`for_size`), the content of `h`, a link's target, or `count` bytes
 * written (0 for the reply to a flush). */
struct question {
    enum state_query query;
    const char *path;
    const struct bytes *value;
    struct handle *h;
    struct inode *inode;
    struct read_range range;
    size_t count;
    bool plus, for_size;
};
void question_ask(fuse_req_t req, const struct question *question);

/* ---- listing.c ---- */
/* The listings of one virtual directory that somebody is reading. */
struct listings *listings_new(void);
void listings_free(struct listings *all);
/* Entries: a GPtrArray of struct virtual_entry. */
GPtrArray *listing_entries_new(void);
void listing_entries_add(GPtrArray *entries, const char *name, enum virtual_kind kind);
/* Keeps them until the end has been read (a reference is taken); returns the listing's number. Any thread. */
uint32_t listings_add(struct listings *all, GPtrArray *entries);
void listings_drop(struct listings *all, uint32_t number);
off_t listing_cookie(uint32_t number, guint position);
uint32_t listing_number(off_t cookie);
guint listing_position(off_t cookie);
/* The listing that a cookie belongs to: a reference, or NULL. */
GPtrArray *listings_find(struct listings *all, off_t cookie);

/* ---- listing_reply.c ---- */
/* Answers with what comes after the cookie. Takes the reference to `entries` over, and drops it before it answers,
 * since the answer may bring the next request on another thread. */
void listings_reply(fuse_req_t req, const struct inode *dir, GPtrArray *entries, uint32_t number, off_t cookie,
        size_t size, bool plus);

/* ---- unlisted.c ---- */
/* Frees the inodes and mtimes of the names that this new listing of `dir` lacks. Any thread may call this. */
void unlisted_forget(struct mount *m, const struct inode *dir, const GPtrArray *entries);
