#include "tests/unit/remote/kraft/kraft_fixture.h"

#include <string.h>
#include "tests/fixture/store_step.h"

static int64_t now_ms(void *ctx)
{
    return 1700000000000;
}

static void feed(void *ctx, struct commit *commit)
{
    struct follower *f = ctx;
    assert_true(commit->zxid >= mirror_zxid(f->mirror));
    mirror_apply(f->mirror, commit);
    f->commits++;
}

static void warn(void *errors, const char *text)
{
    journal_line(errors, "%s", text);
}

struct follower *follower_new(void)
{
    struct follower *f = g_new0(struct follower, 1);
    f->dir = g_dir_make_tmp("kraft.XXXXXX", NULL);
    f->events = journal_new(1 << 16);
    f->errors = journal_new(1 << 16);
    f->mirror = mirror_new(NULL, NULL);
    return f;
}

void follower_free(struct follower *f)
{
    store_close(f->store);
    mirror_free(f->mirror);
    journal_free(f->events);
    journal_free(f->errors);
    const char *argv[] = {"rm", "-rf", f->dir, NULL};
    assert_true(g_spawn_sync(NULL, (char **)argv, NULL, G_SPAWN_SEARCH_PATH, NULL, NULL, NULL, NULL, NULL, NULL));
    g_free(f->dir);
    g_free(f);
}

char *follower_file(const struct follower *f, const char *name)
{
    return g_build_filename(f->dir, name, NULL);
}

void follow(struct follower *f)
{
    const struct kraft_config kraft = {.source = f->dir,
            .mirror = f->mirror,
            .events = f->events,
            .client = f->client,
            .warn = warn,
            .ctx = f->errors};
    const struct store_config config = {.now_ms = now_ms, .feed = feed, .ctx = f};
    char *why = NULL;
    assert_int_equal(store_open_kraft(&kraft, &config, &f->store, &why), 0);
    assert_int_equal(store_load(f->store, mirror_load, f->mirror, &why), 0);
    store_step(f->store);
}

/* ---- trees ---- */

static void add(void *tree, const char *path, struct bytes *data, const struct zstat *stat)
{
    char *text = !data                              ? g_strdup("(null)")
                 : g_str_has_suffix(path, "/state") ? g_strdup_printf("%s version %d", data->data, stat->version)
                                                    : g_strdup(data->data);
    g_hash_table_insert(tree, g_strdup(path), text);
}

static void walk(struct mirror *m, const char *path, GHashTable *tree)
{
    struct bytes *data = NULL;
    struct zstat stat;
    assert_int_equal(mirror_get(m, path, &data, &stat), ZOK);
    add(tree, path, data, &stat);
    bytes_unref(data);
    g_autoptr(GPtrArray) children = mirror_children(m, path);
    for (guint i = 0; i < children->len; i++) {
        g_autofree char *child = g_strconcat(path[1] ? path : "", "/", children->pdata[i], NULL);
        walk(m, child, tree);
    }
}

static GHashTable *tree_new(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
}

GHashTable *tree_of_mirror(struct mirror *m)
{
    GHashTable *tree = tree_new();
    walk(m, "/", tree);
    return tree;
}

GHashTable *tree_of_source(const char *source, char **ret_why)
{
    struct journal *journal = journal_new(1 << 16);
    const struct kraft_config kraft = {.source = source, .warn = warn, .ctx = journal};
    const struct store_config config = {.now_ms = now_ms};
    struct store *store;
    GHashTable *tree = NULL;
    if (store_open_kraft(&kraft, &config, &store, ret_why) == 0) {
        tree = tree_new();
        assert_int_equal(store_load(store, add, tree, ret_why), 0);
        store_close(store);
        g_autofree char *said = journal_text(journal);
        *ret_why = said[0] ? g_steal_pointer(&said) : NULL;
    }
    journal_free(journal);
    return tree;
}

void assert_same_tree(GHashTable *got, GHashTable *expected)
{
    GHashTableIter it;
    gpointer path, value;
    g_hash_table_iter_init(&it, got);
    while (g_hash_table_iter_next(&it, &path, &value))
        if (!g_hash_table_contains(expected, path))
            fail_msg("%s is there, and should not be", (char *)path);
    g_hash_table_iter_init(&it, expected);
    while (g_hash_table_iter_next(&it, &path, &value))
        if (g_strcmp0(g_hash_table_lookup(got, path), value) != 0)
            fail_msg("%s is %s, and should be %s", (char *)path, (char *)g_hash_table_lookup(got, path), (char *)value);
}

void assert_follows(struct follower *f)
{
    g_autofree char *why = NULL;
    store_step(f->store);
    g_autoptr(GHashTable) got = tree_of_mirror(f->mirror), expected = tree_of_source(f->dir, &why);
    assert_non_null(expected);
    assert_same_tree(got, expected);
}

char *journal_text(struct journal *j)
{
    char buffer[1 << 16];
    uint64_t at = 0;
    return g_strndup(buffer, journal_read(j, &at, buffer, sizeof buffer));
}

char *value_of(struct follower *f, const char *path)
{
    struct bytes *data = NULL;
    mirror_get(f->mirror, path, &data, NULL);
    char *text = data ? g_strdup(data->data) : NULL;
    bytes_unref(data);
    return text;
}
