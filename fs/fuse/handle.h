#pragma once
/*
 * Open files. A handle is found by a number, so that no wrong number can become a wild pointer.
 *
 * What is being written belongs to the FUSE thread, and while `busy` to the edit that commits it (edit.h): the kernel
 * sends no second change of a file before the first is answered, and one that comes all the same gets EBUSY.
 */
#include <pthread.h>
#include "fs/base/requester.h"
#include "fs/base/settle.h"
#include "fs/fuse/inode.h"
#include "fs/fuse/write/write_state.h"

struct fuse_pollhandle;

struct handle {
    uint64_t fh;
    atomic_uint refs;
    struct inode *inode; /* a reference, and counted as open */
    int flags;           /* of open(2) */
    pid_t opener;
    bool created; /* by this handle's open(2) */
    bool copy;    /* by a program that copies a tree (copy.h) */
    atomic_bool busy;
    /* While it was open, its opener has opened the same file again, and both opens had O_TRUNC. */
    atomic_bool is_reopened;

    /* ---- reading ---- */
    pthread_mutex_t lock; /* protects the members of this section: answers come from other threads */
    struct bytes *value;  /* what is read: the value at the first read, or at the latest from offset 0 */
    /* A computed file: so many reads from offset 0 still belong together. tail(1) seeks to the end, reads backwards,
     * and then once more forwards, never beyond that end. */
    unsigned passes;
    gen_t bound;               /* `settled`: what it waits for */
    uint64_t at_open;          /* `settled`: what policy.settling returned */
    uint64_t offset, position; /* a journal: the next byte of the file is at this position */

    /* ---- writing ---- */
    enum write_state state;
    struct staging *staging;  /* NULL: nothing has been written */
    int failed;               /* the errno of a final failure (struct plan), with which all later changes fail */
    bool fresh;               /* starts from nothing: truncated, or new */
    enum selection selection; /* as in struct request */
    bool appending;           /* lines of a FORMAT_CONFIG node, one by one */
    bool batches;             /* with `appending`: see policy.needs_batches */
    bool refused_line;        /* with `appending`: a write has failed */
    bool was_written;         /* it has had a write(2) */
    bool has_lone_line;       /* its only write did not end with a newline, so its last line counts as whole */
    size_t checked;           /* lines: those before this offset are good */
    GHashTable *checked_keys; /* the keys of those lines; may be NULL */
    bool was_emptied;         /* `.state`: it has been truncated since its last lines were planned */
    bool applied_lines;       /* `.state`: a write of lines has changed something */
    pid_t written_by;         /* `.state`: the thread that wrote what is staged */
    pid_t flushed_by;         /* taken at a close: who closed the untouched handle last */
    struct requester writer;  /* who has written last, or else opened it for writing */
    bool awaits_last_close;   /* a close has left the last line unapplied, because more of it could come */

    /* ---- learned early, because a close cannot ask /proc (writer.h) ---- */
    pid_t process;       /* caller_process_id() of the opener; 0 for a reader */
    uid_t user;          /* of the opener */
    bool in_saved_tree;  /* as in struct request */
    bool is_of_vim;      /* only with policy.holds_writes */
    atomic_bool can_ask; /* writer_can_be_asked() of `writer` */
};

struct handle_table;

struct handle_table *handle_table_new(struct inode_table *inodes);
void handle_table_free(struct handle_table *t);
/* Opens an inode (a reference of its own is taken). NULL: too many (ENFILE). */
struct handle *handle_new(struct handle_table *t, struct inode *i, int flags);
/* Records that `h` is its opener's latest open with O_TRUNC. Returns a new reference to the previous one if that is
 * still open, and NULL otherwise. */
struct handle *handle_note_truncation(struct handle_table *t, struct handle *h);
/* A new reference, or NULL. */
struct handle *handle_get(struct handle_table *t, uint64_t fh);
struct handle *handle_ref(struct handle *h);
struct handle *handle_unref(struct handle *h);
/* For a file in `.state`: returns whether its journal has lines that this handle has not read. Returns true for a file
 * that is not a journal. */
bool handle_has_news(struct handle *h);
/* The file is closed: out of the table, and the inode no longer open. References stay good. */
void handle_close(struct handle_table *t, struct handle *h);
