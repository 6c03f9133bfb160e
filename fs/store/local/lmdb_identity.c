#include "fs/store/local/lmdb_identity.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include "fs/store/local/lmdb_dir.h"

#define OVERWRITTEN "its file " STORE_FILE " was overwritten"

/* Since Linux 6.13, a request for the timestamps makes the next write update them, which a commit would pay for. */
static int look_up(const struct lmdb_identity *id, struct statx *ret)
{
    struct stat st;
    if (statx(id->parent_fd, id->path, 0, STATX_INO | STATX_SIZE, ret) == 0)
        return 0;
    if (fstatat(id->parent_fd, id->path, &st, 0) < 0) /* Old containers forbid statx. */
        return -errno;
    *ret = (struct statx){.stx_ino = st.st_ino,
            .stx_size = (uint64_t)st.st_size,
            .stx_dev_major = major(st.st_dev),
            .stx_dev_minor = minor(st.st_dev)};
    return 0;
}

static uint64_t last_txn_id(MDB_env *env)
{
    MDB_envinfo info = {0};
    mdb_env_info(env, &info);
    return info.me_last_txnid;
}

/* Returns 0 if there is no such record. */
static uint32_t read_checksum(MDB_env *env, MDB_dbi dbi, const struct record_key *key)
{
    MDB_val k = {.mv_size = key->len, .mv_data = (void *)key->bytes}, value;
    MDB_txn *txn;
    uint32_t checksum = 0;
    if (key->len == 0 || mdb_txn_begin(env, NULL, MDB_RDONLY, &txn) != 0)
        return 0;
    if (mdb_get(txn, dbi, &k, &value) == 0)
        memcpy(&checksum, value.mv_data, MIN(sizeof checksum, value.mv_size));
    mdb_txn_abort(txn);
    return checksum;
}

int lmdb_identity_open(struct lmdb_identity *id, const char *dir, int dir_fd, MDB_env *env)
{
    g_autofree char *name = g_path_get_basename(dir);
    struct statx file = {0};
    int parent_fd = openat(dir_fd, "..", O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (parent_fd < 0)
        return -errno;
    *id = (struct lmdb_identity){
            .parent_fd = parent_fd, .path = g_build_filename(name, STORE_FILE, NULL), .txn_id = last_txn_id(env)};
    int err = look_up(id, &file);
    id->device = makedev(file.stx_dev_major, file.stx_dev_minor);
    id->inode = file.stx_ino;
    id->size = file.stx_size;
    return err;
}

void lmdb_identity_close(struct lmdb_identity *id)
{
    if (id->path)
        close(id->parent_fd);
    g_clear_pointer(&id->path, g_free);
}

void lmdb_identity_note_commit(struct lmdb_identity *id, MDB_env *env, MDB_dbi dbi, const struct record_key *key)
{
    id->txn_id++;
    if (key)
        id->key = *key;
    id->checksum = read_checksum(env, dbi, &id->key);
}

const char *lmdb_identity_check(struct lmdb_identity *id, MDB_env *env, MDB_dbi dbi)
{
    struct statx file = {0};
    int err = look_up(id, &file);
    if (err == -ENOENT || err == -ENOTDIR || err == -ESTALE)
        return "its file " STORE_FILE " was removed or moved away";
    if (err == 0) { /* Another error, such as EACCES after a chmod, says nothing about the file. */
        if (file.stx_ino != id->inode || makedev(file.stx_dev_major, file.stx_dev_minor) != id->device)
            return "its file " STORE_FILE " was replaced";
        if (file.stx_size < id->size) /* The store never shrinks, and reading the lost pages would raise SIGBUS. */
            return OVERWRITTEN;
        id->size = file.stx_size;
    }
    if (last_txn_id(env) != id->txn_id || read_checksum(env, dbi, &id->key) != id->checksum)
        return OVERWRITTEN;
    return NULL;
}
