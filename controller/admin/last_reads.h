#pragma once
/*
 * Detects a write that reverts another client's change, as writing back an older copy of a file does. For each config,
 * quota and ACL file, it remembers the values at the last read through the mount, and those of the last REVERT_MINUTES.
 *
 * A file is a table of pairs (char* -> char*). A change of the tree is another client's unless the mount has announced
 * it. Any thread may call these functions, and `l` may be NULL.
 */
#include "controller/admin/admin.h"

enum { REVERT_MINUTES = 15, MAX_OLD_VALUES = 64 /* of one key */ };

struct last_reads;

/* Call it before the tree's feed starts. */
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

/* ---- the mount's own changes ---- */

/* Announces that the key may get this value, or may be removed if it is NULL. */
void last_reads_expect(struct last_reads *l, const char *path, const char *key, const char *value);
/* Announces the changes of `w` before the operation executes. It does nothing for a client of the hosted brokers. */
void last_reads_begin_write(const struct admin *a, const struct file_write *w, struct plan *plan);
/* An operation that has sent requests calls this after it has waited for the tree to show them. */
void last_reads_end_requests(const struct admin *a, const char *path, const struct plan *plan);

/* ---- reverts ---- */

struct revert {
    char *key;
    char *value;    /* what the other client has set; NULL if it has removed the key */
    bool is_unread; /* the write restores the value of the last read */
};
/* Returns the changes (struct revert) that this replacement of the whole file takes back, sorted by key. */
GArray *last_reads_find_reverts(struct last_reads *l, const struct file_write *w);
/* Adds the warning "this reverts WHAT, which another client has VERB". `command` restores that client's change, and may
 * be NULL. */
void revert_warn(const struct revert *r, const char *what, const char *verb, const char *command, struct plan *plan);
