#pragma once
/*
 * Detects a write that reverts another client's change, as writing back an older copy of a file does. For each config,
 * quota and ACL file, it remembers the values at the last read through the mount, and those of the last REVERT_MINUTES.
 *
 * A file is a table of pairs (char* -> char*). Before the mount changes a key, it notes the new value as expected. Any
 * other change of the tree counts as another client's. Any thread may call these functions, and `l` may be NULL.
 */
#include "controller/admin/admin.h"

enum { REVERT_MINUTES = 15, MAX_OLD_VALUES = 64 /* of one key */ };

struct last_reads;

/* Records the files that `m` has now. Call it before the first commit is passed to last_reads_feed(). */
struct last_reads *last_reads_new(struct mirror *m, int64_t (*now_ms)(void));
void last_reads_free(struct last_reads *l);
void last_reads_feed(struct last_reads *l, const struct commit *commit);
void last_reads_forget(struct last_reads *l, const char *path);
/* Notes that a program has read `data` from the file. */
void last_reads_note(struct last_reads *l, const char *path, struct bytes *data);
/* Returns the pairs for these entries (struct acl). Each key is an acl_line(), and its value is empty. */
GHashTable *last_reads_acl_pairs(const GArray *acls);

struct file_write {
    const char *path;
    GHashTable *before, *after;
    bool removes_file;
};

/* Notes that the mount may give the key this value, or may remove the key if `value` is NULL. */
void last_reads_expect(struct last_reads *l, const char *path, const char *key, const char *value);
/* Notes the new values of `w` as expected. Call it before the operation executes. It does nothing for the write of a
 * Kafka client to the hosted brokers. */
void last_reads_begin_write(const struct admin *a, const struct file_write *w, struct plan *plan);
/* Notes that the requests for this file have ended. If they have changed nothing, their values are no longer expected.
 * Call it after waiting for the tree to show the change. */
void last_reads_end_requests(const struct admin *a, const char *path, const struct plan *plan);

struct revert {
    char *key;
    char *value;    /* what the other client has set; NULL if it has removed the key */
    bool is_unread; /* the file has not been read since that change, and the write restores the value last read */
};
/* Returns the other clients' changes (struct revert) that `w` reverts, sorted by key. `w` replaces the whole file. */
GArray *last_reads_find_reverts(struct last_reads *l, const struct file_write *w);
/* Adds the warning "this reverts WHAT, which another client has VERB". `command` restores that client's change, and may
 * be NULL. */
void revert_warn(const struct revert *r, const char *what, const char *verb, const char *command, struct plan *plan);
