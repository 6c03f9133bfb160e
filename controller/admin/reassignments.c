/* Moving partitions, and cancelling moves. */
#include <errno.h>
#include <string.h>
#include "controller/admin/executor.h"
#include "controller/admin/lookup.h"
#include "controller/admin/settings.h"
#include "controller/admin/undo.h"
#include "controller/kafka/json.h"
#include "fs/base/text.h"

#define UNCLEAN "unclean.leader.election.enable"

/* One operation, while its entries are resolved against the tree. */
struct batch {
    const struct admin *admin;
    struct plan *plan;
    GHashTable *topics; /* topic_cache_new() */
    GArray *moves;      /* struct move */
    GArray *way_back;   /* struct reassignment_entry */
    GString *script;
    const char *clean_topic; /* the last one that was found to forbid unclean elections */
};

static void clear_move(void *item)
{
    broker_ids_unref(((struct move *)item)->target);
}

static void batch_clear(struct batch *b)
{
    g_hash_table_unref(b->topics);
    g_array_unref(b->moves);
    g_array_unref(b->way_back);
    g_string_free(b->script, TRUE);
}

/* Functions below that return false have made the plan a refusal. */
static bool batch_begin(struct batch *b, const struct admin *a, struct plan *plan)
{
    *b = (struct batch){a, plan, topic_cache_new(), g_array_new(FALSE, FALSE, sizeof(struct move)),
            reassignment_list_new(), g_string_new(NULL), NULL};
    g_array_set_clear_func(b->moves, clear_move);
    int err = a->executor->refresh ? a->executor->refresh(a) : 0;
    if (err != 0)
        plan_refuse(plan, err, "cannot read the current state of the partitions");
    if (err != 0 || !admin_reread(a, REASSIGN_PARTITIONS, plan))
        return false;
    char *why = NULL;
    if (a->executor->polled && (err = admin_unreadable(a->mirror, REASSIGN_PARTITIONS, "moves", &why)) != 0)
        plan_refuse_with(plan, err, why);
    return err == 0;
}

/* Kafka at once deletes the added replicas that the new target lacks, without looking at the ISR. */
static bool guard_in_sync(const struct batch *b, const struct move *m, const struct partition_assignment *p)
{
    g_autoptr(BrokerIds) dropped = broker_ids_without(p->adding, m->target);
    if (dropped->n == 0)
        return true;
    g_autoptr(BrokerIds) isr = lookup_in_sync(b->admin->mirror, m->topic, m->partition);
    bool drops = !isr, remains = false;
    for (uint32_t i = 0; isr && i < isr->n; i++) {
        int32_t id = isr->id[i];
        if (broker_ids_contain(dropped, id))
            drops = true;
        else if (broker_ids_contain(p->replicas, id) && lookup_is_registered(b->admin->mirror, id))
            remains = true;
    }
    if (drops && !remains)
        plan_refuse(b->plan, EBUSY,
                "%s-%d: this could delete the last in-sync replica. Wait until an original replica is back in sync, "
                "write a plan that keeps the in-sync replicas, or mount with -o noguard. To see them: cat "
                "brokers/topics/%s/partitions/%d/state",
                m->topic, m->partition, m->topic, m->partition);
    return !drops || remains;
}

static bool forbids_unclean_elections(const struct admin *a, const char *topic)
{
    g_autofree char *path = g_strconcat("/config/topics/", topic, NULL), *why = NULL, *fallback = NULL;
    if ((a->executor->polled && a->executor->polled->reread(a, path, &why) != 0) ||
            admin_unreadable(a->mirror, path, "configuration", NULL) != 0)
        return false;
    g_autoptr(Bytes) data = lookup_data(a->mirror, path);
    g_autoptr(GHashTable) config = config_pairs(data);
    const char *own = g_hash_table_lookup(config, UNCLEAN);
    if (!own)
        settings_of_cluster(a, UNCLEAN, &fallback, NULL);
    return (own || fallback) && g_ascii_strcasecmp(own ? own : fallback, "false") == 0;
}

/* An unclean election takes any live replica, even an empty one. The others then truncate their logs to match it. */
static bool guard_offline(struct batch *b, const struct move *m, const struct partition_assignment *p)
{
    const struct admin *a = b->admin;
    g_autoptr(BrokerIds) empty = broker_ids_without(m->target, p->replicas);
    __attribute__((cleanup(leader_and_isr_clear))) struct leader_and_isr state = {0};
    if (empty->n == 0 || !lookup_partition_state(a->mirror, m->topic, m->partition, &state) ||
            lookup_is_registered(a->mirror, state.leader))
        return true;
    if (g_strcmp0(b->clean_topic, m->topic) == 0 || forbids_unclean_elections(a, m->topic)) {
        b->clean_topic = m->topic;
        return true;
    }
    g_autofree char *word = text_shell_word(m->topic);
    plan_refuse(b->plan, EBUSY,
            "%s-%d is offline, and an unclean election could make broker %d its leader without any messages. Start its "
            "brokers, or mount with -o noguard to give the messages up. To let the move wait: echo " UNCLEAN
            "=false >> config/topics/%s",
            m->topic, m->partition, empty->id[0], word);
    return false;
}

static void note_way_back(struct batch *b, const struct move *m, const struct partition_assignment *p)
{
    g_autoptr(BrokerIds) previous = broker_ids_without(p->replicas, p->removing);
    if (broker_ids_equal(previous, m->target))
        return;
    g_autoptr(GString) same = g_string_new(NULL), now = g_string_new(NULL), old = g_string_new(NULL);
    undo_require_same_topic(same, b->admin->mirror, m->topic);
    json_append_ids(now, m->target);
    json_append_ids(old, previous);
    g_autofree char *topic = text_shell_word(m->topic);
    g_string_append_printf(b->script, "if %s && target %s %d '%s'\nthen move %s %d '%s'\nelse skipped %s-%d\nfi\n",
            same->str, topic, m->partition, now->str, topic, m->partition, old->str, topic, m->partition);
    reassignment_add(b->way_back, m->topic, m->partition, previous);
}

static void find_unregistered(const struct batch *b, struct move *m, const struct broker_ids *origin)
{
    for (uint32_t i = 0; i < m->target->n; i++) {
        int32_t id = m->target->id[i];
        if (lookup_is_registered(b->admin->mirror, id))
            continue;
        m->unregistered |= !broker_ids_contain(origin, id);
        plan_warn(b->plan, "broker %d is not registered, so moves to it will wait", id);
    }
}

/* `target` NULL cancels. */
static bool batch_add(struct batch *b, const struct reassignment_entry *e, struct broker_ids *target)
{
    const struct admin *a = b->admin;
    struct move m = {.topic = e->topic, .partition = e->partition, .cancels = !target};
    const struct partition_assignment *p = topic_cache_partition(b->topics, a->mirror, e->topic, e->partition, &m.seen);
    if (!p && target && lookup_topic_exists(a->mirror, e->topic)) {
        plan_refuse(b->plan, EINVAL, "topic %s has no partition %d", e->topic, e->partition);
        return false;
    }
    if (!p && target && a->executor->polled) {
        plan_refuse(b->plan, ENOENT, "topic %s does not exist, or this user may not describe it", e->topic);
        return false;
    }
    if (!p && target)
        plan_warn(b->plan, "topic %s does not exist, so it is not moved", e->topic);
    if (!p)
        return true;
    if (a->live && lookup_topic_is_marked(a->mirror, e->topic) && (target || partition_is_moving(p))) {
        plan_refuse(b->plan, EBUSY,
                "topic %s is being deleted, so Kafka cannot start or cancel its reassignments. For advice: cat "
                ".state/check",
                e->topic);
        return false;
    }
    g_autoptr(BrokerIds) origin = broker_ids_without(p->replicas, p->adding);
    if (!target && origin->n == 0)
        return true;
    m.target = broker_ids_ref(target ? target : origin);
    m.in_progress = partition_is_moving(p);
    if (a->live && target)
        find_unregistered(b, &m, origin);
    g_array_append_val(b->moves, m);
    if (a->live)
        note_way_back(b, &m, p);
    return !a->guard || (guard_in_sync(b, &m, p) && guard_offline(b, &m, p));
}

static void batch_end(struct batch *b)
{
    plan_txn(b->plan, /* plan_again= */ true);
    if (b->way_back->len > 0) {
        g_autoptr(Bytes) plan = reassignment_encode(b->way_back, NULL);
        g_autofree char *line = g_strconcat(plan->data, "\n", NULL);
        g_autofree char *command = undo_write_command(line, strlen(line), ">", "admin/reassign_partitions");
        undo_add(b->plan, command, g_string_append(b->script, "reassign\n")->str);
    } else if (b->admin->live) {
        undo_nothing(b->plan, "no assignment changed");
    }
}

void admin_reassign(const struct admin *a, const GArray *entries, struct plan *ret)
{
    __attribute__((cleanup(batch_clear))) struct batch b;
    if (!batch_begin(&b, a, ret))
        return;
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        if (!batch_add(&b, e, e->replicas))
            return;
    }
    if (b.moves->len == 0) {
        ret->type = PLAN_NOTHING;
        return;
    }
    batch_end(&b);
    a->executor->reassign(a, b.moves, ret);
}

void admin_cancel_reassignments(const struct admin *a, struct plan *ret)
{
    __attribute__((cleanup(batch_clear))) struct batch b;
    g_autoptr(Bytes) data = NULL, shown = lookup_data(a->mirror, REASSIGN_PARTITIONS);
    struct zstat seen;
    if (!batch_begin(&b, a, ret))
        return;
    if (mirror_get(a->mirror, REASSIGN_PARTITIONS, &data, &seen) != ZOK || data == &bytes_denied) {
        plan_refuse_with(ret, data ? EACCES : ENOENT, NULL);
        return;
    }
    /* A move that another client has started since the last poll was never listed. */
    g_autoptr(GArray) listed = reassignment_entries(a->executor->polled ? shown : data);
    for (guint i = 0; i < listed->len; i++)
        if (!batch_add(&b, &g_array_index(listed, struct reassignment_entry, i), NULL))
            return;
    batch_end(&b);
    a->executor->cancel_all(a, b.moves, listed, &seen, ret);
}
