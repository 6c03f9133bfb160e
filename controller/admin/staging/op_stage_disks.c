/* Staging disks, which means telling a hosted cluster how large its disks are, and how much of them is free. */
#include <errno.h>
#include <string.h>
#include "controller/admin/staging/staged_lines.h"
#include "controller/admin/staging/staging.h"
#include "controller/kafka/znode_edits.h"
#include "controller/admin/readers/inventory.h"
#include "fs/base/text.h"

struct staging {
    const char *text;
    struct query *query;
    struct inventory inventory;
    GHashTable *lines; /* struct disk_info -> the last struct disk_line that names it */
};

/* Returns the path in the form that a parsed line has: percent-encoded, with single spaces. The caller frees it. */
static char *path_as_parsed(const char *path)
{
    GString *text = g_string_new(NULL);
    append_encoded(text, path, "");
    while (g_string_replace(text, "  ", " ", 0) > 0)
        continue;
    return g_strchomp(g_string_free(text, FALSE));
}

/* Returns whether `written` names this log dir. A relative path only has to match the end of the log dir's path, since
 * `log.dirs` is often relative to the cluster directory. */
static bool has_path(const struct disk_info *d, const char *written)
{
    g_autofree char *shown = path_as_parsed(d->path);
    g_autofree char *actual = g_canonicalize_filename(shown, "/"), *wanted = g_canonicalize_filename(written, "/");
    if (*written == '/')
        return strcmp(actual, wanted) == 0;
    return g_str_has_suffix(actual, wanted);
}

static bool select_log_dirs_of_broker(struct staging *s, const struct disk_line *line, const struct broker_info *b)
{
    bool found = false;
    WIRE_FOREACH (d, b->disks) {
        if (line->path && !has_path(d, line->path))
            continue;
        found = true;
        g_hash_table_insert(s->lines, d, (void *)line);
        if (d->offline || d->bytes == UNKNOWN)
            query_fail(s->query, EIO, "the size of the logs in %s is unknown, so its free space cannot be staged",
                    d->path);
    }
    return found;
}

/* Adds the log dirs that the line names to `s->lines`. `brokers` also has the stopped brokers without replicas, which
 * the inventory lacks. */
static void select_log_dirs(
        struct staging *s, const struct broker_ids *brokers, const struct disk_line *line, struct plan *plan)
{
    struct query *q = s->query;
    bool names_all = line->broker == ALL_BROKERS, found = false;
    if (!names_all && !broker_ids_contain(brokers, line->broker))
        query_fail(q, ENOENT, "there is no broker %d", line->broker);
    for (uint32_t k = 0; k < brokers->n; k++) {
        int32_t id = brokers->id[k];
        const struct broker_info *b = inventory_broker(&s->inventory, id);
        if (!names_all && id != line->broker)
            continue;
        if (b && b->responds)
            found |= select_log_dirs_of_broker(s, line, b);
        else if (names_all)
            plan_warn(plan, "broker %d is not running, so its disk was not staged", id);
        else
            query_fail(q, EBUSY, "broker %d is not running, so its disk cannot be staged", id);
    }
    if (found)
        return;
    if (!line->path)
        query_fail(q, EBUSY, "no broker is running, so no disk can be staged");
    else
        query_fail(q, ENOENT,
                "%s has no log dir \"%s\". Leave out PATH to stage all log dirs; a size has no unit and no spaces",
                names_all ? "the cluster" : query_format(q, "broker %d", line->broker), text_clip(line->path));
}

/* Stores the space used by files other than logs, instead of the free space. So the free space follows when logs are
 * added or removed later. */
static void put_disk(struct tree_edit *e, const char *path, const struct disk_info *d, const struct disk_line *line)
{
    const struct staged_disk disk = {.total = line->total, .other = line->total - line->free - d->bytes};
    g_autoptr(Bytes) value = staged_disk_encode(&disk), old = lookup_data(e->tree, path);
    if (!old || !bytes_equal(old, value))
        tree_edit_put(e, path, g_steal_pointer(&value));
}

static void add_id(void *ids, const struct hosted_view *b)
{
    g_array_append_vals(ids, &b->id, 1);
}

static void prepare(const struct admin *a, void *state, struct plan *plan)
{
    struct staging *s = state;
    struct query *q = s->query;
    disk_lines lines;
    char *why = NULL;
    if (staging_refuses_live(a, "disks", STAGING_CLONE_ADVICE, plan))
        return;
    if (!disk_lines_parse(q->memory, s->text, &lines, &why)) {
        plan_refuse_with(plan, EINVAL, why);
        return;
    }
    const struct brokers_port *port = q->readers->config.brokers;
    g_autoptr(GArray) ids = g_array_new(FALSE, FALSE, sizeof(int32_t));
    port->inspect(port->ctx, -1, add_id, ids);
    g_autoptr(BrokerIds) brokers = broker_ids_new((const int32_t *)ids->data, ids->len);
    if (q->reader->topics(q, &s->inventory, NULL))
        q->reader->logs(q, &s->inventory);
    for (int32_t k = 0; k < lines.n && q->failure.err == 0; k++)
        select_log_dirs(s, brokers, &lines.items[k], plan);
    if (refuse_if_query_failed(q, plan))
        return;
    AUTO_TREE_EDIT edit = tree_edit_begin(a->mirror, plan->txn);
    WIRE_FOREACH (b, s->inventory.brokers) {
        for (int dir = 0; dir < b->disks.n; dir++) {
            const struct disk_line *line = g_hash_table_lookup(s->lines, &b->disks.items[dir]);
            g_autofree char *path = staged_disk_path(b->id, dir);
            if (line)
                put_disk(&edit, path, &b->disks.items[dir], line);
        }
    }
}

static void review(const struct admin *a, void *state, struct plan *plan)
{
    const struct staging *s = state;
    guint n = g_hash_table_size(s->lines);
    WIRE_FOREACH (b, s->inventory.brokers)
        WIRE_FOREACH (d, b->disks)
            if (g_hash_table_contains(s->lines, d))
                review_claim(a->write->review, a->write->request->path, d->path);
    if (plan->type != PLAN_TXN)
        return;
    review_bind(a->write->review, "the lines", "%s", s->text);
    review_change(a->write->review, "stages the capacity of %u log dir%s", n, n == 1 ? "" : "s");
}

void admin_stage_disks(const struct admin *a, const char *text, struct plan *ret)
{
    g_autoptr(GHashTable) lines = g_hash_table_new(NULL, NULL);
    staging_run(a, prepare, review, &(struct staging){.text = text, .query = a->write->query, .lines = lines}, ret);
}
