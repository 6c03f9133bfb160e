#pragma once
/*
 * Tells whether the open file is still the store that the next mount would find, with all that this process has
 * committed. Writes to a file that was removed or replaced succeed, and are lost at the unmount.
 *
 * The file is looked up from the directory above the store's own, so that directory can be moved. `cp` replaces the
 * content and keeps the inode, so the last commit is compared too. Timestamps are not, because `touch` does no harm.
 */
#include <lmdb.h>
#include <sys/types.h>
#include "fs/store/local/record.h"

struct lmdb_identity {
    int parent_fd;
    char *path; /* of the file, from `parent_fd`; NULL if that is not open */
    dev_t device;
    uint64_t inode, size, txn_id;
    /* The last znode that was written. Its checksum differs in another store with the same number of commits. */
    struct record_key key;
    uint32_t checksum;
};

/* `dir` is the path of the store's directory, and `dir_fd` its descriptor. Returns 0 or -errno. */
int lmdb_identity_open(struct lmdb_identity *id, const char *dir, int dir_fd, MDB_env *env);
void lmdb_identity_close(struct lmdb_identity *id);

/* Call it after each commit, with the key of a znode that it has written, or NULL. */
void lmdb_identity_note_commit(struct lmdb_identity *id, MDB_env *env, MDB_dbi dbi, const struct record_key *key);
/* Returns NULL, or a static text that says what has happened to the file. */
const char *lmdb_identity_check(struct lmdb_identity *id, MDB_env *env, MDB_dbi dbi);
