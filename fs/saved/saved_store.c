/* The port to a tree that was saved. Nothing happens in it, so its thread has nothing to do but answer. */
#include <errno.h>
#include <glib.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include "fs/saved/data_dir.h"
#include "fs/saved/layout.h"
#include "fs/saved/saved.h"
#include "fs/saved/saved_file.h"
#include "fs/saved/snapshot.h"
#include "fs/saved/text.h"
#include "fs/saved/transaction_log.h"
#include "fs/base/explain.h"

struct saved_store {
    struct store base;
    struct data_tree *tree; /* NULL: it has been loaded */
    int64_t zxid, time_ms;
    GAsyncQueue *submitted; /* struct txn; the store itself: the end */
    GThread *thread;        /* NULL: not started */
};

static struct saved_store *of(struct store *s)
{
    return (struct saved_store *)s;
}

static void answer(const struct saved_store *s, struct txn *txn)
{
    txn_fail(txn, txn->n_ops == 0 ? ZOK : ZNOTREADONLY);
    txn->zxid = s->zxid;
    txn->done(txn, txn->arg);
}

static void *run(void *arg)
{
    struct saved_store *s = arg;
    for (void *item; (item = g_async_queue_pop(s->submitted)) != s;)
        answer(s, item);
    return NULL;
}

/* ---- the port ---- */

static int saved_load(struct store *store, node_visitor *visit, void *arg, char **ret_why)
{
    struct saved_store *s = of(store);
    g_assert(s->tree);
    data_tree_walk(s->tree, "/", visit, arg);
    g_clear_pointer(&s->tree, data_tree_free);
    return 0;
}

static int saved_start(struct store *store)
{
    struct saved_store *s = of(store);
    s->thread = g_thread_try_new("store", run, s, NULL);
    return s->thread ? 0 : -EAGAIN;
}

static size_t saved_step(struct store *store)
{
    struct saved_store *s = of(store);
    size_t n = 0;
    for (void *txn; (txn = g_async_queue_try_pop(s->submitted)); n++)
        answer(s, txn);
    return n;
}

static void saved_submit(struct store *store, struct txn *txn)
{
    g_async_queue_push(of(store)->submitted, txn);
}

static void saved_usage(struct store *store, struct store_usage *ret)
{
    *ret = (struct store_usage){0};
}

static void saved_close(struct store *store)
{
    struct saved_store *s = of(store);
    if (s->thread) {
        g_async_queue_push(s->submitted, s);
        g_thread_join(s->thread);
    }
    saved_step(store);
    g_async_queue_unref(s->submitted);
    data_tree_free(s->tree);
    g_free(s);
}

static const struct store_ops saved_ops = {
        .load = saved_load,
        .start = saved_start,
        .step = saved_step,
        .submit = saved_submit,
        .usage = saved_usage,
        .close = saved_close,
};

/* ---- opening ---- */

/* A snapshot or a text, by how it begins. -EUCLEAN: a part of a text is missing. */
static int read_content(struct unpack *in, struct data_tree *t, char **ret_why)
{
    size_t len;
    const uint8_t *head = unpack_head(in, &len);
    if (transaction_log_begins(head, len))
        return explain(-EINVAL, ret_why,
                "a ZooKeeper transaction log cannot be read without its snapshot: name the directory that contains "
                "both");
    if (snapshot_begins(head, len))
        return saved_file_read_snapshot(in, t, ret_why) < 0 ? -EINVAL : 0;
    g_autofree char *why = NULL;
    FILE *text = unpack_stream(in);
    int rc = text ? saved_text_read_stream(text, t, &why) : explain(-ENOMEM, &why, "%s", g_strerror(ENOMEM));
    if (text)
        fclose(text);
    if (unpack_error(in, ret_why) < 0)
        return -EINVAL;
    return rc < 0 ? explain(rc, ret_why, "%s%s", rc == -EINVAL ? "not a directory, not a snapshot, and " : "", why) : 0;
}

static int read_file(const struct saved_config *saved, struct data_tree **ret, char **ret_why)
{
    g_autofree char *why = NULL;
    const char *name = strcmp(saved->source, "-") == 0 ? "stdin" : saved->source;
    struct unpack *in;
    int rc = saved_file_open(saved->source, SAVED_FILE_OR_PIPE, &in, &why);
    if (rc < 0)
        return explain(rc, ret_why, "%s: %s", name, why);
    struct data_tree *t = data_tree_new();
    rc = read_content(in, t, &why);
    unpack_free(in);
    if (rc < 0 && rc != -EUCLEAN) {
        data_tree_free(t);
        return explain(rc, ret_why, "%s: %s", name, why);
    }
    if (rc == -EUCLEAN) {
        g_autofree char *text = g_strdup_printf("%s: %s", name, why);
        saved->warn(saved->ctx, text);
    }
    *ret = t;
    return 0;
}

bool saved_is_source(const char *path)
{
    struct stat st;
    if (strcmp(path, "-") == 0)
        return true;
    return stat(path, &st) == 0 && (!S_ISDIR(st.st_mode) || layout_exists(path));
}

int store_open_saved(const struct saved_config *saved, struct store **ret, char **ret_why)
{
    struct data_tree *t;
    bool directory = g_file_test(saved->source, G_FILE_TEST_IS_DIR);
    int rc = directory ? data_dir_read(saved, &t, ret_why) : read_file(saved, &t, ret_why);
    if (rc < 0)
        return rc == -EUCLEAN ? -EINVAL : rc; /* -EUCLEAN would say that there is a part of it */
    struct saved_store *s = g_new0(struct saved_store, 1);
    s->base.ops = &saved_ops;
    s->tree = t;
    s->zxid = data_tree_zxid(t);
    s->time_ms = data_tree_time_ms(t);
    s->submitted = g_async_queue_new();
    *ret = &s->base;
    return 0;
}

char *saved_source(void *store)
{
    const struct saved_store *s = store;
    g_autoptr(GDateTime) time = g_date_time_new_from_unix_utc(s->time_ms / 1000);
    g_autofree char *when = time ? g_date_time_format(time, "%Y-%m-%dT%H:%M:%SZ") : g_strdup("?");
    return g_strdup_printf("snapshot %" PRId64 " %s", s->zxid, when);
}
