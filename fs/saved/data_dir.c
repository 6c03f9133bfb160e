#include "fs/saved/data_dir.h"

#include <errno.h>
#include <glib.h>
#include <inttypes.h>
#include <stdarg.h>
#include "fs/base/explain.h"
#include "fs/saved/layout.h"
#include "fs/saved/saved_file.h"
#include "fs/saved/transaction_log.h"

#define LINK_BOTH                                                                                                      \
    "if dataLogDir is separate from dataDir, name a directory that contains both, or link the files of both into one " \
    "directory"

struct data_dir {
    struct layout files;
    const struct saved_config *saved;
    struct data_tree *tree;
    int64_t snapshot;    /* the zxid that the replay starts from */
    int64_t fuzzy_epoch; /* the snapshot may hold the results of later transactions up to this epoch */
    int64_t zxid;        /* the last transaction that was applied */
    int64_t in_log;      /* the last one that was found in a log */
    bool incomplete;
};

G_GNUC_PRINTF(2, 3) static void warn(struct data_dir *d, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    g_autofree char *text = g_strdup_vprintf(format, args);
    va_end(args);
    d->saved->warn(d->saved->ctx, text);
    d->incomplete = true;
}

static const struct layout_file *file_at(const GArray *files, guint i)
{
    return &g_array_index(files, struct layout_file, i);
}

/* ---- the starting point ---- */

static int read_snapshot(const char *path, struct data_tree **ret, char **ret_why)
{
    g_autofree char *why = NULL;
    struct unpack *in;
    int rc = saved_file_open(path, SAVED_FILE_ONLY, &in, &why);
    if (rc < 0)
        return explain(rc, ret_why, "%s: %s", path, why);
    struct data_tree *t = data_tree_new();
    rc = saved_file_read_snapshot(in, t, &why);
    unpack_free(in);
    if (rc == 0) {
        *ret = t;
        return 0;
    }
    data_tree_free(t);
    return explain(rc, ret_why, "%s: %s", path, why);
}

/* The newest one that is whole, as the server does it. */
static int read_newest(struct data_dir *d, char **ret_why)
{
    g_autofree char *first = NULL;
    for (guint i = d->files.snapshots->len; i-- > 0;) {
        g_autofree char *why = NULL;
        d->snapshot = file_at(d->files.snapshots, i)->zxid;
        int rc = read_snapshot(file_at(d->files.snapshots, i)->path, &d->tree, &why);
        if (rc == 0 && first) {
            g_autofree char *text = g_strdup_printf("%s; using an earlier snapshot", first);
            d->saved->note(d->saved->ctx, text);
        }
        if (rc == 0)
            return 0;
        if (rc != -EUCLEAN) { /* an older one is no answer to a missing right */
            *ret_why = g_steal_pointer(&why);
            return rc;
        }
        if (!first)
            first = g_steal_pointer(&why);
    }
    return explain(-EUCLEAN, ret_why,
            "%s: this is a ZooKeeper data directory, but none of its snapshots is intact (%s)", d->saved->source,
            first);
}

/* ZooKeeper 3.4 writes no snapshot at its first start. The first transaction is 0x1, or 0x100000001 in an ensemble. */
static int start_empty(struct data_dir *d, char **ret_why)
{
    static const char *const built_in[] = {"/", "/zookeeper", "/zookeeper/quota"};
    int64_t first = d->files.logs->len > 0 ? file_at(d->files.logs, 0)->zxid : 0;
    if (first != 0x1 && first != 0x100000001)
        return explain(-EUCLEAN, ret_why, "%s: this is a ZooKeeper data directory, but it has no snapshot; " LINK_BOTH,
                d->saved->source);
    struct bytes *empty = bytes_from_string("");
    d->tree = data_tree_new();
    for (size_t i = 0; i < G_N_ELEMENTS(built_in); i++)
        data_tree_add(d->tree, built_in[i], empty, &(struct zstat){0});
    data_tree_count_deleted(d->tree);
    bytes_unref(empty);
    return 0;
}

/* ---- the logs ---- */

static GBytes *read_log(const char *path, char **ret_why)
{
    struct unpack *in;
    size_t len;
    if (saved_file_open(path, SAVED_FILE_ONLY, &in, ret_why) < 0)
        return NULL;
    const uint8_t *head = unpack_head(in, &len);
    /* The head is enough to refuse another kind of file. */
    GBytes *bytes = transaction_log_begins(head, len) ? unpack_rest(in) : g_bytes_new(head, len);
    if (unpack_error(in, ret_why) < 0)
        g_clear_pointer(&bytes, g_bytes_unref);
    unpack_free(in);
    return bytes;
}

static void report_gaps(struct data_dir *d, const struct layout_file *file, const struct transaction_log_end *end)
{
    int64_t missing = end->in_log ? end->missing : transaction_log_gap(d->zxid, file->zxid);
    if (missing)
        warn(d, "%s: transactions are missing %s this file, starting at zxid 0x%" PRIx64, file->path,
                end->missing_inside ? "in" : "before", missing);
    /* Zxids do not show that the end of an epoch is missing, but later transactions may. */
    else if (!d->incomplete && zxid_epoch(end->misfit) > d->fuzzy_epoch)
        warn(d, "%s: transactions of an earlier epoch are missing: zxid 0x%" PRIx64 " depends on them", file->path,
                end->misfit);
}

/* Applies what comes after `d->zxid`. False: it is damaged, and what comes after that has no ground. */
static bool replay(struct data_dir *d, const struct layout_file *file)
{
    struct transaction_log_end end = {0};
    size_t damaged_at;
    do { /* again if it is damaged: the server may have written there while it was read */
        g_autofree char *why = NULL;
        g_autoptr(GBytes) bytes = read_log(file->path, &why);
        if (!bytes) {
            warn(d, "%s: %s; its transactions and all later ones are missing", file->path, why);
            return false;
        }
        damaged_at = end.at;
        end = transaction_log_read(g_bytes_get_data(bytes, NULL), g_bytes_get_size(bytes), d->zxid, d->tree);
        report_gaps(d, file, &end);
        d->zxid = end.zxid;
    } while (end.why && end.at != damaged_at);
    d->in_log = MAX(d->in_log, end.in_log);
    if (end.why)
        warn(d, "%s: the transaction at byte %zu: %s; it and all later ones are missing", file->path, end.at, end.why);
    return !end.why;
}

static void replay_all(struct data_dir *d)
{
    const GArray *logs = d->files.logs, *snapshots = d->files.snapshots;
    guint next = 0;
    d->zxid = d->snapshot;
    d->fuzzy_epoch = zxid_epoch(MAX(d->snapshot, data_tree_zxid(d->tree)));
    for (guint i = 0; i < logs->len; i++) /* the last that may begin before the snapshot ends */
        if (file_at(logs, i)->zxid - 1 <= d->snapshot)
            next = i;
    while (next < logs->len && replay(d, file_at(logs, next)))
        next++;
    if (next < logs->len)
        return;
    const struct layout_file *newest = snapshots->len > 0 ? file_at(snapshots, snapshots->len - 1) : NULL;
    if (logs->len == 0)
        warn(d, "there is no transaction log, so changes after the snapshot are missing; " LINK_BOTH);
    else if (!newest && d->in_log == 0)
        warn(d, "there is no snapshot, and the logs hold no transaction; " LINK_BOTH);
    else if (newest && newest->zxid > d->zxid && (uint32_t)newest->zxid != 0) /* an epoch has no transaction 0 */
        warn(d, "%s cannot be read, and the logs end before it, at zxid 0x%" PRIx64, newest->path, d->zxid);
    else if (d->in_log < d->snapshot) /* so it is also after a server has got all from its leader */
        d->saved->note(d->saved->ctx, "the logs end before the newest snapshot; " LINK_BOTH);
}

int data_dir_read(const struct saved_config *saved, struct data_tree **ret, char **ret_why)
{
    struct data_dir d = {.saved = saved};
    int rc = layout_find(saved, &d.files, ret_why);
    if (rc < 0)
        return rc;
    rc = d.files.snapshots->len > 0 ? read_newest(&d, ret_why) : start_empty(&d, ret_why);
    if (rc == 0) {
        replay_all(&d);
        *ret = d.tree;
    }
    layout_clear(&d.files);
    return rc;
}
