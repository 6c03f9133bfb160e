#include "tests/unit/fs/store/store_fixture.h"

#include <string.h>
#include <glib/gstdio.h>
#include "fs/store/zookeeper/zookeeper.h"
#include "tests/fixture/memory_store.h"
#include "tests/fixture/plain_store.h"
#include "tests/fixture/store_step.h"

static int64_t now_ms(void *ctx)
{
    return ((struct fixture *)ctx)->now;
}

static void append_stat(GString *out, const struct zstat *s)
{
    g_string_append_printf(out, "cz=%ld mz=%ld pz=%ld ct=%ld mt=%ld eo=%ld v=%d cv=%d", s->czxid, s->mzxid, s->pzxid,
            s->ctime, s->mtime, s->ephemeral_owner, s->version, s->cversion);
}

static void feed(void *ctx, struct commit *c)
{
    static const char *const names[] = {"created", "deleted", "data"};
    struct fixture *f = ctx;
    f->n_commits++;
    for (size_t i = 0; i < c->n_changes; i++) {
        struct change *ch = &c->changes[i];
        g_string_append_printf(
                f->feed, "%ld %s %s %s ", c->zxid, names[ch->type], ch->path, ch->data ? ch->data->data : "-");
        append_stat(f->feed, &ch->stat);
        if (ch->type != NODE_DATA_CHANGED)
            g_string_append_printf(f->feed, " parent pz=%ld cv=%d", ch->parent_pzxid, ch->parent_cversion);
        g_string_append_c(f->feed, '\n');
    }
    mirror_apply(f->mirror, c);
    if (f->on_commit)
        f->on_commit(c);
}

static void failed(void *ctx, const char *why)
{
    struct fixture *f = ctx;
    g_free(f->failure);
    f->failure = g_strdup(why);
    f->n_failures++;
}

struct store_config fixture_config(struct fixture *f)
{
    return (struct store_config){.now_ms = now_ms, .feed = feed, .failed = failed, .ctx = f};
}

static void prepare(struct fixture *f)
{
    f->now = 1000;
    f->feed = g_string_new(NULL);
    f->mirror = mirror_new(NULL, NULL);
}

static void load(struct fixture *f)
{
    char *why = NULL;
    int err = store_load(f->store, mirror_load, f->mirror, &why);
    if (err < 0)
        fail_msg("load: %s", why);
}

void fixture_open(struct fixture *f, struct backend *b)
{
    char *why = NULL;
    *f = (struct fixture){0};
    prepare(f);
    struct store_config config = fixture_config(f);
    assert_int_equal(store_open_backend(b ? b : backend_new_memory(), false, &config, &f->store, &why), 0);
    load(f);
}

static int open_memory(const char *dir, const struct store_config *config, struct store **ret, char **ret_why)
{
    return store_open_memory(config, ret);
}

static int open_plain(const char *dir, const struct store_config *config, struct store **ret, char **ret_why)
{
    return store_open_plain(config, ret);
}

static int open_lmdb(const char *dir, const struct store_config *config, struct store **ret, char **ret_why)
{
    return store_open_lmdb(dir, true, false, config, ret, ret_why);
}

/* On an ensemble of its own. `config` is the fixture's. */
static int open_remote(const struct store_config *config, unsigned mischief, struct store **ret, char **ret_why)
{
    struct fixture *f = config->ctx;
    f->ensemble = ensemble_start(now_ms, f);
    ensemble_misbehave(f->ensemble, mischief);
    const struct zookeeper_config zookeeper = {
            .servers = ensemble_address(f->ensemble), .session_timeout_ms = 60000, .mirror = f->mirror};
    return store_open_zookeeper(&zookeeper, config, ret, ret_why);
}

static int open_zookeeper(const char *dir, const struct store_config *config, struct store **ret, char **ret_why)
{
    return open_remote(config, 0, ret, ret_why);
}

static int open_old_zookeeper(const char *dir, const struct store_config *config, struct store **ret, char **ret_why)
{
    return open_remote(config, ENSEMBLE_OLD | ENSEMBLE_WITHOUT_ZXIDS, ret, ret_why);
}

const struct store_kind store_kinds[N_STORE_KINDS] = {
        {.name = "memory", .open = open_memory},
        {.name = "embedded", .open = open_lmdb, .is_file = true},
        {.name = "plain", .open = open_plain},
        {.name = "zookeeper", .open = open_zookeeper, .is_remote = true},
        {.name = "zookeeper 3.5", .open = open_old_zookeeper, .is_remote = true},
};

void fixture_open_kind(struct fixture *f, const struct store_kind *kind, const char *dir)
{
    char *why = NULL;
    *f = (struct fixture){0};
    prepare(f);
    struct store_config config = fixture_config(f);
    if (kind->open(dir, &config, &f->store, &why) < 0)
        fail_msg("open: %s", why);
    load(f);
}

void fixture_open_lmdb(struct fixture *f, const char *dir)
{
    fixture_open_kind(f, &store_kinds[1], dir);
}

void fixture_close(struct fixture *f)
{
    store_close(f->store);
    if (f->ensemble)
        ensemble_stop(f->ensemble);
    mirror_free(f->mirror);
    g_string_free(f->feed, TRUE);
    g_free(f->failure);
}

void fixture_keep(struct txn *txn, void *arg)
{
    if (arg)
        ++*(int *)arg;
}

void fixture_count(void *arg)
{
    ++*(int *)arg;
}

struct txn *fixture_ephemeral(struct fixture *f, const char *path, int64_t session)
{
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_create(txn, path, bytes_from_string("e"), CREATE_EPHEMERAL);
    txn->session = session;
    txn->done = fixture_keep;
    store_submit(f->store, txn);
    return txn;
}

int fixture_run(struct fixture *f, struct txn *txn)
{
    txn->done = fixture_keep;
    store_submit(f->store, txn);
    store_step(f->store);
    int rc = txn->rc;
    txn_free(txn);
    return rc;
}

int fixture_create(struct fixture *f, const char *path, const char *data)
{
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_create(txn, path, data ? bytes_from_string(data) : NULL, 0);
    return fixture_run(f, txn);
}

static void append_node(struct znode *n, GString *out, bool times)
{
    struct zstat stat = *znode_stat(n);
    if (!times)
        stat.ctime = stat.mtime = 0;
    g_autofree char *path = znode_path(n);
    struct bytes *data = znode_data(n);
    g_string_append_printf(out, "%s %s ", path, data ? data->data : "-");
    append_stat(out, &stat);
    g_string_append_printf(out, " children=%u\n", znode_num_children(n));
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(znode_name(*(struct znode *const *)a), znode_name(*(struct znode *const *)b));
}

static void append_tree(struct znode *n, GString *out, bool times)
{
    append_node(n, out, times);
    g_autoptr(GPtrArray) children = g_ptr_array_new();
    for (struct znode *c = znode_next_child(n, 0); c; c = znode_next_child(n, znode_ino(c)))
        g_ptr_array_add(children, c);
    g_ptr_array_sort(children, compare_names);
    for (guint i = 0; i < children->len; i++)
        append_tree(g_ptr_array_index(children, i), out, times);
}

char *fixture_tree(struct fixture *f, bool times)
{
    GString *out = g_string_new(NULL);
    mirror_rdlock(f->mirror);
    append_tree(mirror_root(f->mirror), out, times);
    mirror_unlock(f->mirror);
    return g_string_free(out, FALSE);
}

char *fixture_dir(void)
{
    char *dir = g_dir_make_tmp("kafkafs-XXXXXX", NULL);
    assert_non_null(dir);
    return dir;
}

void fixture_remove(char *dir)
{
    GDir *d = g_dir_open(dir, 0, NULL);
    const char *name;
    while (d && (name = g_dir_read_name(d))) {
        char *path = g_build_filename(dir, name, NULL);
        if (g_file_test(path, G_FILE_TEST_IS_DIR) && !g_file_test(path, G_FILE_TEST_IS_SYMLINK))
            fixture_remove(g_strdup(path));
        g_remove(path);
        g_free(path);
    }
    if (d)
        g_dir_close(d);
    g_rmdir(dir);
    g_free(dir);
}
