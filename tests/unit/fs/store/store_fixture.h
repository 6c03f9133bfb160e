#pragma once
/* A store without its thread, with a mirror behind it and its feed kept as text, for the tests of the store. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <glib.h>
#include "fs/store/local/backend.h"
#include "fs/store/local/lmdb.h"
#include "fs/store/local/local.h"
#include "fs/tree/mirror.h"
#include "tests/fixture/ensemble.h"

/* The kinds of stores that have to behave alike, for the tests of what all of them promise (fs/store/store.h): those
 * run against each, and know no more of it than is said here. */
struct store_kind {
    const char *name;
    int (*open)(const char *dir, const struct store_config *config, struct store **ret, char **ret_why);
    bool is_file;   /* of the embedded store, in `dir`: what is opened there again has the same tree */
    bool is_remote; /* changes that nobody has read in between come as one */
};
#define N_STORE_KINDS 5
extern const struct store_kind store_kinds[N_STORE_KINDS];

struct fixture {
    struct store *store;
    struct mirror *mirror;
    int64_t now;
    GString *feed; /* one line a change */
    void (*on_commit)(const struct commit *c);
    size_t n_commits;
    char *failure; /* what `failed` was told */
    int64_t n_failures;
    struct ensemble *ensemble; /* behind a store that is remote */
};

/* On a backend, or NULL for memory. Loads the mirror. */
void fixture_open(struct fixture *f, struct backend *b);
void fixture_open_lmdb(struct fixture *f, const char *dir);
void fixture_open_kind(struct fixture *f, const struct store_kind *kind, const char *dir);
void fixture_close(struct fixture *f);
struct store_config fixture_config(struct fixture *f);

/* Submits, steps, and returns the result; the transaction is freed. */
int fixture_run(struct fixture *f, struct txn *txn);
int fixture_create(struct fixture *f, const char *path, const char *data);
/* The tree as text: path, data, all of the stat but the times if `times` is false. */
char *fixture_tree(struct fixture *f, bool times);
/* A new directory, and its removal with all that is in it. */
char *fixture_dir(void);
void fixture_remove(char *dir);

/* Submits with this as `done`: the transaction stays with the caller. */
void fixture_keep(struct txn *txn, void *arg);
/* Submits the creation of an ephemeral node likewise. */
struct txn *fixture_ephemeral(struct fixture *f, const char *path, int64_t session);
/* Counts up the int that it is given. */
void fixture_count(void *arg);
