/*
 * Times the smallest commits of LMDB, in turns with and without the store's check that its file is still in place.
 *
 *   commits COUNT NEW_DIRECTORY
 *
 * Prints the median seconds of a bare commit, and of a checked one.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include "fs/store/local/lmdb_identity.h"

struct database {
    MDB_env *env;
    MDB_dbi dbi;
    struct lmdb_identity identity;
    struct record_key key;
};

static void require(bool succeeded, const char *what)
{
    if (!succeeded)
        g_error("%s has failed", what);
}

static double now(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static void commit(struct database *db)
{
    char data[120] = "";
    MDB_val key = {.mv_size = db->key.len, .mv_data = db->key.bytes}, value = {.mv_size = sizeof data, .mv_data = data};
    MDB_txn *txn;
    require(mdb_txn_begin(db->env, NULL, 0, &txn) == 0 && mdb_dbi_open(txn, NULL, 0, &db->dbi) == 0 &&
                    mdb_put(txn, db->dbi, &key, &value, 0) == 0 && mdb_txn_commit(txn) == 0,
            "a commit");
}

static void checked_commit(struct database *db)
{
    require(!lmdb_identity_check(&db->identity, db->env, db->dbi), "the check before a commit");
    commit(db);
    lmdb_identity_note_commit(&db->identity, db->env, db->dbi, &db->key);
    require(!lmdb_identity_check(&db->identity, db->env, db->dbi), "the check after a commit");
}

static int compare_seconds(const void *a, const void *b)
{
    double first = *(const double *)a, second = *(const double *)b;
    return (first > second) - (first < second);
}

static double median(double *seconds, size_t n)
{
    qsort(seconds, n, sizeof *seconds, compare_seconds);
    return seconds[n / 2];
}

int main(int argc, char **argv)
{
    size_t n = argc == 3 ? strtoul(argv[1], NULL, 10) : 0;
    if (n == 0) {
        fputs("usage: commits COUNT NEW_DIRECTORY\n", stderr);
        return 2;
    }
    const char *dir = argv[2];
    struct database db = {0};
    require(mkdir(dir, 0700) == 0 && mdb_env_create(&db.env) == 0 &&
                    mdb_env_open(db.env, dir, MDB_NOLOCK | MDB_NOTLS, 0600) == 0,
            "creating the database");
    int dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    require(dir_fd >= 0 && lmdb_identity_open(&db.identity, dir, dir_fd, db.env) == 0, "finding its file");
    record_key_make(&db.key, ROOT_ID, "znode");

    g_autofree double *bare = g_new(double, n);
    g_autofree double *checked = g_new(double, n);
    for (size_t i = 0; i < n; i++) {
        commit(&db); /* LMDB alternates between two meta pages. This third commit lets each kind write to both. */
        double start = now();
        commit(&db);
        bare[i] = now() - start;
        db.identity.txn_id += 2;
        start = now();
        checked_commit(&db);
        checked[i] = now() - start;
    }
    printf("%.9f %.9f\n", median(bare, n), median(checked, n));
    lmdb_identity_close(&db.identity);
    mdb_env_close(db.env);
    close(dir_fd);
    return 0;
}
