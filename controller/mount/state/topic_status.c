/* `topics/T/status`. */
#include <errno.h>
#include <string.h>
#include "controller/admin/configs/config_words.h"
#include "controller/config/config_edit.h"
#include "controller/config/manager.h"
#include "controller/config/notifications.h"
#include "controller/admin/readers/fresh_tree.h"
#include "controller/mount/state/problems.h"
#include "controller/mount/state/sharing.h"
#include "fs/base/clock.h"
#include "fs/base/text.h"
#include "fs/base/units.h"
#include "fs/tree/path.h"

#define INDENT "           "

static void append_item(struct state_file *f, const char *label, const char *text)
{
    append_wrapped(f->text, query_format(f->query, "%-*s", (int)strlen(INDENT), label), text, strlen(INDENT), 0);
}

/* If the query has failed or warned, this says why the item is unknown, and returns true. */
static bool append_if_unknown(struct state_file *f, const char *label)
{
    const char *why = take_doubt(f->query);
    if (why)
        append_item(f, label, query_format(f->query, UNKNOWN_WORD ": %s", why));
    return why != NULL;
}

/* ---- the lines above the table ---- */

static void append_title(struct state_file *f, const struct topic_info *t)
{
    struct query *q = f->query;
    int32_t fewest = INT32_MAX, most = 0;
    WIRE_FOREACH (p, t->partitions) {
        int32_t n = 0;
        WIRE_FOREACH (r, p->replicas)
            n += !r->adding;
        fewest = MIN(fewest, n);
        most = MAX(most, n);
    }
    const char *title = query_format(q, "%s: %s", t->name, counted(q, t->partitions.n, "partition"));
    if (most > 0 && fewest == most)
        title = query_format(q, "%s, replication factor %d", title, most);
    else if (most > 0)
        title = query_format(q, "%s, replication factor %d to %d", title, fewest, most);
    append_wrapped(f->text, "", title, 2, 0);
    g_string_append_c(f->text, '\n');
}

static void append_problems(struct state_file *f)
{
    const struct health h = judge_snapshot(f->query, read_snapshot(f), &f->state->config.health);
    WIRE_FOREACH (p, h.problems)
        if (p->rule->subject == SUBJECT_TOPIC && (!p->subject || strcmp(p->subject, f->topic) == 0))
            append_problem(f, p);
}

static void append_size(struct state_file *f, struct inventory *v, const struct topic_info *t)
{
    struct query *q = f->query;
    q->reader->logs(q, v);
    int64_t bytes = topic_bytes(q, v, t), at_least = 0;
    const char *why = take_doubt(q);
    if (!why) {
        append_item(f, "SIZE", query_format(q, "%s in all replicas", rounded_size(q, bytes)));
        return;
    }
    WIRE_FOREACH (p, t->partitions)
        WIRE_FOREACH (r, p->replicas)
            at_least = add_saturating(at_least, MAX(r->bytes, 0));
    const char *bound = at_least > 0 ? query_format(q, ", but at least %s", rounded_size(q, at_least)) : "";
    append_item(f, "SIZE", query_format(q, UNKNOWN_WORD "%s: %s", bound, why));
}

/* The time of the last write can be unknown by itself, as before Kafka 3.0. */
static void append_messages(struct state_file *f, struct inventory *v, const struct topic_info *t)
{
    struct query *q = f->query;
    q->reader->offsets(q, v, OFFSET_START | OFFSET_END | OFFSET_LAST_WRITE);
    int64_t messages = topic_messages(t), last_write_ms = topic_last_write_ms(t);
    if (messages == UNKNOWN) {
        query_fail(q, ENODATA, "a partition has no offsets");
        append_if_unknown(f, "MESSAGES");
        return;
    }
    const char *why = take_doubt(q), *last_write = "";
    g_autofree char *count = units_count(messages);
    if (last_write_ms >= 0) {
        g_autofree char *age = units_age(wall_time_ms() - last_write_ms);
        last_write = query_format(q, "; last write %s", age);
    } else if (why) {
        last_write = query_format(q, "; last write " UNKNOWN_WORD ": %s", why);
    }
    append_item(f, "MESSAGES", query_format(q, "%s%s", count, last_write));
}

struct brokers_behind {
    const char *topic;
    GString *ids;
    unsigned count;
};

static void note_if_behind(void *brokers_behind, const struct hosted_view *b)
{
    struct brokers_behind *behind = brokers_behind;
    if (b->now.configs && config_manager_topic_is_behind(b->now.configs, behind->topic))
        g_string_append_printf(behind->ids, "%s%d", behind->count++ > 0 ? ", " : "", b->id);
}

/* Hosted brokers apply a config only when they are notified, so the stored overrides alone could mislead. */
static void append_if_not_applied(struct state_file *f)
{
    struct query *q = f->query;
    const struct brokers_port *brokers = q->readers->config.brokers;
    g_autoptr(GString) ids = g_string_new(NULL);
    struct brokers_behind behind = {.topic = f->topic, .ids = ids};
    brokers->inspect(brokers->ctx, -1, note_if_behind, &behind);
    if (behind.count == 0)
        return;
    bool is_one = behind.count == 1;
    append_item(f, "PENDING",
            query_format(q, "%s %s still %s earlier overrides. To apply these:", is_one ? "broker" : "brokers",
                    ids->str, is_one ? "uses" : "use"));

    g_autofree char *notification = notification_text(query_format(q, "topics/%s", f->topic));
    g_autofree char *word = text_shell_word(notification);
    /* The command is not wrapped, so that it can be copied. */
    append_ascii(f->text, query_format(q, INDENT "echo %s > config/changes/config_change_", word));
    g_string_append_c(f->text, '\n');
}

static void append_overrides(struct state_file *f)
{
    struct query *q = f->query;
    g_autofree char *path = path_join("/config/topics", f->topic), *why = NULL;
    int err = query_reread(q, path, &why);
    if (err == 0)
        err = tree_unreadable(q->tree, path, "config", &why);
    if (err != 0)
        query_fail(q, err, "%s", why);
    g_autoptr(Bytes) data = lookup_data(q->tree, path);
    g_autoptr(GHashTable) config = NULL;
    if (err == 0 && data && data->len > 0 && !config_entity_decode(data, &config, NULL))
        query_fail(q, EIO, "%s is not a valid config: see .state/check", path + 1);
    if (append_if_unknown(f, "OVERRIDES"))
        return;
    if (!config || g_hash_table_size(config) == 0) {
        append_item(f, "OVERRIDES", "none");
        return;
    }
    g_autoptr(GPtrArray) keys = text_sorted_keys(config);
    for (guint i = 0; i < keys->len; i++) {
        const char *key = keys->pdata[i];
        g_autofree char *value = config_value_words(key, g_hash_table_lookup(config, key), /* is_default= */ false);
        append_item(f, i == 0 ? "OVERRIDES" : "", query_format(q, "%s=%s", key, value));
    }
}

/* A topic's groups are found among all groups, so the files of a glob share that reading. */
static void read_groups_in_series(struct state_file *f)
{
    static const struct state_row row = {
            "topics/T/status", .read = read_topic_groups, .sweep = sweep_topic_groups, .sweeps_hosted = true};
    read_or_share(f, &row);
}

static void append_groups(struct state_file *f)
{
    const char *dependents = lookup_dependents(f->topic);
    if (dependents) {
        append_item(f, "GROUPS", query_format(f->query, "this is an internal topic, in which %s", dependents));
        return;
    }
    const char *lines = read_other_file(f, read_groups_in_series, 0);
    if (append_if_unknown(f, "GROUPS"))
        return;
    g_autoptr(GString) names = g_string_new(lines);
    if (names->len > 0)
        g_string_replace(g_string_truncate(names, names->len - 1), "\n", ", ", 0);
    append_item(f, "GROUPS", names->len > 0 ? names->str : "none");
}

/* ---- the partitions ---- */

static bool any_replica(const struct replica_info *r)
{
    return true;
}

static bool is_in_sync(const struct replica_info *r)
{
    return r->in_sync;
}

static const char *list_replicas(
        struct query *q, const struct partition_info *p, bool (*is_wanted)(const struct replica_info *r))
{
    g_autoptr(GString) list = g_string_new(NULL);
    WIRE_FOREACH (r, p->replicas)
        if (is_wanted(r))
            g_string_append_printf(list, "%s%d", list->len > 0 ? "," : "", r->broker);
    if (p->replicas.n == 0)
        return UNKNOWN_WORD;
    return list->len > 0 ? query_format(q, "%s", list->str) : "none";
}

static const char *note_of(const struct query *q, const struct topic_info *t, const struct partition_info *p)
{
    if (p->leader < 0)
        return "no leader";
    if (!q->readers->service.hides_isr && (partition_faults(t, p) & FAULT_UNDER_REPLICATED))
        return "under-replicated";
    return partition_is_on_the_move(p) ? "moving" : "";
}

static void add_partition_row(
        struct state_file *f, Sheet *sheet, const struct topic_info *t, const struct partition_info *p, bool from_tree)
{
    struct query *q = f->query;
    g_autofree char *state = g_strdup_printf("/brokers/topics/%s/partitions/%d/state", f->topic, p->id);
    int err = from_tree && p->leader < 0 ? tree_unreadable(q->tree, state, "state", NULL) : 0;
    const struct replica_info *leader = partition_replica(p, p->leader);
    sheet_id(sheet, p->id);
    if (err != 0) {
        query_fail(q, err, "%s cannot be read", state);
        sheet_text(sheet, UNKNOWN_WORD);
    } else {
        sheet_text(sheet, p->leader < 0 ? "none" : query_format(q, "%d", p->leader));
    }
    sheet_text(sheet, list_replicas(q, p, any_replica));
    sheet_text(sheet, err != 0 || !check_tells_isr(q) ? UNKNOWN_WORD : list_replicas(q, p, is_in_sync));
    sheet_count(sheet, p->start);
    sheet_count(sheet, p->end);
    sheet_size(sheet, leader ? leader->bytes : UNKNOWN);
    sheet_text(sheet, err != 0 ? "" : note_of(q, t, p));
}

static void append_partitions(struct state_file *f, const struct topic_info *t, bool from_tree)
{
    g_autoptr(Sheet) sheet = sheet_new(">PARTITION,>LEADER,REPLICAS,ISR,>START,>END,>SIZE,");
    WIRE_FOREACH (p, t->partitions)
        add_partition_row(f, sheet, t, p, from_tree);
    if (from_tree)
        query_require_current(f->query, /* reassuring= */ false);
    append_doubts(f, "leaders or in-sync replicas");
    g_string_append_c(f->text, '\n');
    sheet_append(sheet, f->text);
}

/* ---- the file ---- */

/* Live brokers do not list a topic that is being deleted, and a saved tree has no brokers. */
static struct topic_info *read_with_moves(struct state_file *f, struct inventory *v, bool from_tree)
{
    struct query *q = f->query;
    if (from_tree)
        tree_topics(q, v, &(topic_names){.items = &f->topic, .n = 1});
    struct topic_info *t = from_tree ? inventory_topic(v, f->topic) : read_topic(q, f->topic, v);
    if (t)
        query_fail_with(q, t->unknown);
    if (q->failure.err != 0)
        return NULL;
    read_moves_from_tree(q, v);
    query_take_failure(q); /* A new replica then counts as out of sync, as in Kafka's tools. */
    return t;
}

void read_topic_status(struct state_file *f)
{
    struct query *q = f->query;
    struct inventory v;
    if (!begin_file_for_people(f))
        return;
    bool is_marked = lookup_topic_is_marked(q->tree, f->topic);
    bool from_tree = !q->kind.remote_brokers || (is_marked && !q->kind.polled);
    const struct topic_info *t = read_with_moves(f, &v, from_tree);
    if (t) {
        append_title(f, t);
    } else {
        append_wrapped(f->text, "", query_format(q, "%s", f->topic), 2, 0);
        g_string_append_c(f->text, '\n');
        append_if_unknown(f, "PARTITIONS");
    }
    if (t && q->reader)
        append_problems(f);
    if (is_marked) {
        const char *state = read_other_file(f, read_deletion, 0);
        if (state)
            append_item(f, "DELETION", query_format(q, "%.*s", (int)strcspn(state, "\n"), state));
        append_if_unknown(f, state ? "" : "DELETION");
    }
    bool shows_deletion = t && q->kind.hosted_brokers && lookup_deletion_has_started(q->tree, f->topic);
    if (t && !q->reader) {
        append_item(f, "UNKNOWN", "sizes, offsets and groups: this is a saved tree, and no running cluster");
    } else if (t && !shows_deletion) {
        append_size(f, &v, t);
        append_messages(f, &v, t);
    }
    append_overrides(f);
    if (q->kind.hosted_brokers && !shows_deletion)
        append_if_not_applied(f);
    if (t && q->reader)
        append_groups(f);
    if (shows_deletion)
        append_deleted_replicas(f, t);
    else if (t && t->partitions.n > 0)
        append_partitions(f, t, from_tree);
}
