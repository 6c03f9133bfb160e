/* Finds the moves and cancellations that could lose all messages of a partition. It also has helpers for the review. */
#include "controller/admin/configs/min_isr_write.h"
#include "controller/admin/reassign/reassign.h"
#include "controller/kafka/json.h"
#include "controller/admin/readers/settings.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"

#define LAST_IN_SYNC "%s-%d: this could delete the last in-sync replica"
#define EMPTY_LEADER "%s-%d is offline, and an unclean election could make broker %d its leader without any messages"

/* Returns whether the new target of a running move may delete an in-sync replica and leave none on a running broker.
 * Kafka at once deletes the added replicas that the new target lacks, without looking at the ISR. */
static bool deletes_last_in_sync_replica(const struct admin *a, const struct batch *b, const struct move *m)
{
    const struct partition_assignment *p = partition_of(a, b, m);
    g_autoptr(BrokerIds) dropped = broker_ids_without(p->adding, m->target);
    if (dropped->n == 0)
        return false;
    g_autoptr(BrokerIds) isr = lookup_in_sync(a->mirror, m->topic, m->partition);
    bool drops = !isr, remains = false;
    for (uint32_t i = 0; isr && i < isr->n; i++) {
        int32_t id = isr->id[i];
        if (broker_ids_contain(dropped, id))
            drops = true;
        else if (broker_ids_contain(p->replicas, id) && lookup_is_registered(a->mirror, id))
            remains = true;
    }
    return drops && !remains;
}

/* Returns the topic's current overrides, or NULL if they are unknown. One request reads them for the whole batch. */
static GHashTable *overrides_of(const struct admin *a, struct batch *b, const char *topic)
{
    if (!b->facts.overrides) {
        g_autoptr(GHashTable) names = g_hash_table_new(g_str_hash, g_str_equal);
        for (guint i = 0; i < b->moves->len; i++)
            g_hash_table_add(names, (char *)g_array_index(b->moves, struct move, i).topic);
        g_autoptr(GPtrArray) topics = text_sorted_keys(names);
        b->facts.overrides =
                query_reread_overrides(a->write->query, topics, (const char *[]){MIN_ISR, UNCLEAN, NULL}, NULL);
    }
    return g_hash_table_lookup(b->facts.overrides, topic);
}

static bool forbids_unclean_elections(const struct admin *a, struct batch *b, const char *topic)
{
    g_autofree char *of_broker = NULL;
    GHashTable *config = overrides_of(a, b, topic);
    if (!config)
        return false;
    const char *own = g_hash_table_lookup(config, UNCLEAN);
    if (own)
        return g_ascii_strcasecmp(own, "false") == 0;
    if (!b->facts.unclean.read)
        unclean_default_read(a->write->query, &b->facts.unclean);
    if (b->facts.unclean.on || !b->facts.unclean.unknown)
        return !b->facts.unclean.on;
    settings_of_cluster(a->write->query, UNCLEAN, &of_broker, NULL);
    return of_broker && g_ascii_strcasecmp(of_broker, "false") == 0;
}

/* Returns a broker that the move adds, if the partition is `leaderless` and may allow unclean elections, or else -1.
 * Such an election can choose that broker's empty replica, and the others then truncate their logs to match it. */
static int32_t find_empty_leader(const struct admin *a, struct batch *b, const struct move *m, bool leaderless)
{
    const struct partition_assignment *p = partition_of(a, b, m);
    g_autoptr(BrokerIds) empty = broker_ids_without(m->target, p->replicas);
    if (empty->n == 0 || !leaderless)
        return -1;
    if (g_strcmp0(b->facts.clean_topic, m->topic) != 0 && !forbids_unclean_elections(a, b, m->topic))
        return empty->id[0];
    b->facts.clean_topic = m->topic;
    return -1;
}

static void guard_move(const struct admin *a, struct batch *b, const struct move *m, struct plan *plan)
{
    if (deletes_last_in_sync_replica(a, b, m)) {
        plan_refuse(plan, EBUSY,
                LAST_IN_SYNC
                ". Wait until an original replica is back in sync, write a plan that keeps the in-sync "
                "replicas, or mount with -o noguard. To see them: cat brokers/topics/%s/partitions/%d/state",
                m->topic, m->partition, m->topic, m->partition);
        return;
    }
    int32_t empty = find_empty_leader(a, b, m, lookup_is_offline(a->mirror, m->topic, m->partition));
    if (empty < 0)
        return;
    g_autofree char *word = name_shell_word(m->topic);
    plan_refuse(plan, EBUSY,
            EMPTY_LEADER ". Start its brokers, or mount with -o noguard to give the messages up. To let the move "
                         "wait: echo " UNCLEAN "=false >> config/topics/%s",
            m->topic, m->partition, empty, word);
}

void reassign_guard(const struct admin *a, void *state, struct plan *plan)
{
    struct batch *b = state;
    for (guint i = 0; i < b->moves->len && plan->type == PLAN_TXN; i++)
        guard_move(a, b, &g_array_index(b->moves, struct move, i), plan);
    if (plan->type == PLAN_TXN)
        unclean_default_warn(&b->facts.unclean, plan);
}

char *reassign_unguarded_risk(const struct admin *a, struct batch *b, const struct move *m)
{
    g_autoptr(GString) text = g_string_new(NULL);
    if (deletes_last_in_sync_replica(a, b, m))
        g_string_printf(text, LAST_IN_SYNC, m->topic, m->partition);
    int32_t empty = find_empty_leader(a, b, m, lookup_is_offline(a->mirror, m->topic, m->partition));
    if (empty >= 0)
        g_string_append_printf(text, "%s" EMPTY_LEADER, text->len > 0 ? "; " : "", m->topic, m->partition, empty);
    if (text->len == 0)
        return NULL;
    g_autofree char *term = g_strdup_printf("whether %s-%d could lose its messages", m->topic, m->partition);
    review_bind(a->write->review, term, "yes");
    return g_strdup(text->str);
}

static bool has_only_silent_in_sync(const struct admin *a, const struct batch *b, const struct move *m)
{
    g_autoptr(BrokerIds) isr = lookup_in_sync(a->mirror, m->topic, m->partition);
    for (uint32_t i = 0; isr && i < isr->n; i++)
        if (!g_hash_table_contains(b->facts.silent, GINT_TO_POINTER(isr->id[i])))
            return false;
    return isr && !lookup_is_offline(a->mirror, m->topic, m->partition);
}

/* Treats a partition as offline if no in-sync replica responds, because a dead broker stays the leader until its
 * session expires. It warns instead of refusing, because the broker may be unreachable only from this host. */
void reassign_check_silent(const struct admin *a, void *state, struct plan *plan)
{
    struct batch *b = state;
    for (guint i = 0; g_hash_table_size(b->facts.silent) > 0 && i < b->moves->len; i++) {
        const struct move *m = &g_array_index(b->moves, struct move, i);
        int32_t empty = find_empty_leader(a, b, m, has_only_silent_in_sync(a, b, m));
        if (empty < 0)
            continue;
        g_autofree char *term = g_strdup_printf("whether the replicas of %s-%d respond", m->topic, m->partition);
        write_warn_of_loss(a, plan,
                "no in-sync replica of %s-%d responds, and an unclean election could "
                "make broker %d its leader without any messages",
                m->topic, m->partition, empty);
        review_bind(a->write->review, term, "no");
    }
}

int64_t reassign_min_in_sync(const struct admin *a, struct batch *b, const char *topic, bool lowers)
{
    GHashTable *config = overrides_of(a, b, topic);
    if (!config)
        return 0;
    const char *own = g_hash_table_lookup(config, MIN_ISR);
    if (!own && lowers && !b->facts.default_min_isr &&
            settings_of_cluster(a->write->query, MIN_ISR, &b->facts.default_min_isr, NULL) != 0)
        b->facts.default_min_isr = g_strdup("0");
    return own || b->facts.default_min_isr ? g_ascii_strtoll(own ? own : b->facts.default_min_isr, NULL, 10) : 0;
}

char *reassign_list(const struct admin *a, const struct batch *b, const GPtrArray *names)
{
    if (!review_is_preview(a->write->review) || reassign_is_small(b))
        return moves_list(names);
    return review_partitions(names, b->names_left);
}

void reassign_bind_replicas(
        const struct admin *a, const struct batch *b, const char *topic, int32_t partition, struct replica_change c)
{
    g_autoptr(GString) fact = g_string_new(NULL);
    g_autofree char *term = g_strdup_printf("the replicas of %s-%d", topic, partition);
    if (g_hash_table_add(b->bound, (char *)topic)) {
        review_claim(a->write->review, REASSIGN_PARTITIONS, topic);
        review_bind_topic(a, topic);
    }
    json_append_ids(fact, c.now);
    json_append_ids(fact, c.then);
    review_bind(a->write->review, term, "%s %d", fact->str, c.lowers);
}
