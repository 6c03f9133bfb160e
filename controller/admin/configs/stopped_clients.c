#include "controller/admin/configs/stopped_clients.h"

#include <inttypes.h>
#include <string.h>
#include "controller/admin/configs/min_isr_write.h"
#include "controller/kafka/json.h"
#include "controller/admin/readers/broker_reads.h"
#include "controller/admin/readers/disk_space.h"
#include "controller/admin/readers/fallback.h"
#include "controller/admin/readers/settings.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

#define CORDONED_LOG_DIRS "cordoned.log.dirs"

static int64_t number_of(const char *value)
{
    return value ? g_ascii_strtoll(value, NULL, 10) : 0;
}

/* Returns whether the write changes the key. A key that a half-written file (validate_only) lacks does not count,
 * because a later line may set it. */
static bool changes_key(const struct entity_update *u, const char *key)
{
    const char *value = g_hash_table_lookup(u->after, key);
    return g_strcmp0(value, g_hash_table_lookup(u->before, key)) != 0 && (value || !u->op->validate_only);
}

/* ---- min.insync.replicas ---- */

struct minimum_check {
    const struct admin *admin;
    const struct entity_update *update;
    GHashTable *minimums; /* leader -> the min.insync.replicas that it will enforce, or 0 */
    GHashTable *silent;   /* the set of the brokers that Kafka still counts as in sync, but that do not respond */
    GArray *shortfalls;   /* struct shortfall */
};

/* A partition with fewer in-sync replicas than the new minimum. */
struct shortfall {
    const char *topic;
    int32_t partition;
    int64_t minimum;
    bool has_all; /* all its replicas are in sync, so the minimum is above the replication factor */
};

static bool has_own_minimum(struct mirror *m, int32_t broker)
{
    g_autofree char *path = g_strdup_printf("/config/brokers/%d", broker);
    g_autoptr(GHashTable) config = config_pairs_at(m, path);
    return g_hash_table_contains(config, MIN_ISR);
}

/* Returns the min.insync.replicas that this leader enforces after the write, or 0 if that is unknown or the write does
 * not affect the leader. If the write removes the key, the result is the default that then applies. */
static int64_t read_minimum(const struct admin *a, const struct entity_update *u, int32_t leader)
{
    int32_t broker = -1;
    bool of_topic = u->entity.kind == ENTITY_TOPIC, of_default = !of_topic && !path_number(u->entity.name, &broker);
    const char *value = g_hash_table_lookup(u->after, MIN_ISR);
    if (of_default || !value)
        query_reread(a->write->query, "/config/brokers", NULL);
    if (of_default ? has_own_minimum(a->mirror, leader) : !of_topic && broker != leader)
        return 0;
    if (value || !a->decisions.asks_brokers)
        return number_of(value);
    __attribute__((cleanup(fallback_clear))) struct fallback f;
    fallback_read(a->write->query, config_def_find(config_release(&a->dialect)->topic, MIN_ISR), leader, NULL, &f);
    g_autofree char *fallback = fallback_stored(&f, of_topic ? FROM_OWN : of_default ? FROM_FILE : FROM_DEFAULT);
    return number_of(fallback);
}

static int64_t cached_minimum(const struct minimum_check *c, int32_t leader)
{
    if (!g_hash_table_contains(c->minimums, GINT_TO_POINTER(leader))) {
        int64_t minimum = CLAMP(read_minimum(c->admin, c->update, leader), 0, INT32_MAX);
        g_hash_table_insert(c->minimums, GINT_TO_POINTER(leader), GINT_TO_POINTER(minimum));
    }
    return GPOINTER_TO_INT(g_hash_table_lookup(c->minimums, GINT_TO_POINTER(leader)));
}

/* Adds the topic's partitions that would have too few in-sync replicas. Offline partitions are skipped, because their
 * producers have stopped already. */
static void add_shortfalls(const struct minimum_check *c, const char *topic)
{
    struct mirror *m = c->admin->mirror;
    g_autoptr(TopicAssignment) t = topic_assignment_read(m, topic, NULL);
    for (guint k = 0; t && k < t->partitions->len; k++) {
        const struct partition_assignment *p = &g_array_index(t->partitions, struct partition_assignment, k);
        __attribute__((cleanup(leader_and_isr_clear))) struct leader_and_isr state = {0};
        if (!lookup_partition_state(m, topic, p->partition, &state) || !lookup_is_registered(m, state.leader))
            continue;
        uint32_t in_sync = 0;
        for (uint32_t i = 0; i < state.isr->n; i++)
            in_sync += !g_hash_table_contains(c->silent, GINT_TO_POINTER(state.isr->id[i]));
        const struct shortfall s = {topic, p->partition, cached_minimum(c, state.leader), in_sync >= p->replicas->n};
        if (in_sync > 0 && in_sync < s.minimum)
            g_array_append_val(c->shortfalls, s);
    }
}

static Request *ping_once(struct write_context *w, int32_t broker)
{
    if (!w->pings)
        w->pings = g_hash_table_new(NULL, NULL);
    if (!g_hash_table_contains(w->pings, GINT_TO_POINTER(broker)))
        g_hash_table_insert(w->pings, GINT_TO_POINTER(broker), broker_ping(w->query, broker));
    return g_hash_table_lookup(w->pings, GINT_TO_POINTER(broker));
}

/* Pings the topics' brokers to fill `c->silent`, because a dead broker stays in the ISR until its session ends. If no
 * broker responds, none counts as silent, because the fault is more likely on this host. */
static void find_silent_brokers(const struct minimum_check *c, const GPtrArray *topics)
{
    g_autoptr(GHashTable) hosts = g_hash_table_new(NULL, NULL);
    for (guint i = 0; i < topics->len; i++)
        fallback_add_hosts(hosts, c->admin->mirror, topics->pdata[i]);
    g_autoptr(GArray) ids = ids_sorted_keys(hosts);
    g_autoptr(GPtrArray) pings = g_ptr_array_new();
    for (guint i = 0; c->admin->write->query->kind.remote_brokers && i < ids->len; i++)
        g_ptr_array_add(pings, ping_once(c->admin->write, g_array_index(ids, int32_t, i)));
    brokers_find_silent(pings, c->silent);
    if (g_hash_table_size(c->silent) == pings->len)
        g_hash_table_remove_all(c->silent);
}

/* Drops the shortfalls of topics that override the broker's value. An override that cannot be read counts as absent. */
static void drop_topics_with_override(const struct minimum_check *c)
{
    g_autoptr(GHashTable) names = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; i < c->shortfalls->len; i++)
        g_hash_table_add(names, (char *)g_array_index(c->shortfalls, struct shortfall, i).topic);
    g_autoptr(GPtrArray) topics = text_sorted_keys(names);
    g_autoptr(GHashTable) overrides =
            query_reread_overrides(c->admin->write->query, topics, (const char *[]){MIN_ISR, NULL}, NULL);
    guint kept = 0;
    for (guint i = 0; i < c->shortfalls->len; i++) {
        const struct shortfall s = g_array_index(c->shortfalls, struct shortfall, i);
        GHashTable *config = g_hash_table_lookup(overrides, s.topic);
        if (!config || !g_hash_table_contains(config, MIN_ISR))
            g_array_index(c->shortfalls, struct shortfall, kept++) = s;
    }
    g_array_set_size(c->shortfalls, kept);
}

/* For a minimum above the replication factor (`has_all`), the warning names two outcomes. From Kafka 3.7 on, producers
 * do not fail, because a leader demands at most as many in-sync replicas as the partition has replicas. */
static void warn_of_minimum(
        const struct admin *a, int64_t minimum, const char *partitions, bool has_all, struct plan *plan)
{
    if (a->write->review)
        a->write->review->is_risky = true;
    plan_warn(plan, MIN_ISR " (%" PRId64 ") is above the %s of %s, so producers with acks=all fail%s", minimum,
            has_all ? "replication factor" : "in-sync replicas", partitions,
            has_all ? ", or get fewer copies than they expect" : " until more replicas are in sync");
}

static void warn_of_shortfalls(const struct minimum_check *c, bool has_all, struct plan *plan)
{
    g_autoptr(GPtrArray) names = g_ptr_array_new_with_free_func(g_free);
    int64_t minimum = 0;
    for (guint i = 0; i < c->shortfalls->len; i++) {
        const struct shortfall *s = &g_array_index(c->shortfalls, struct shortfall, i);
        if (s->has_all != has_all)
            continue;
        g_autofree char *term = g_strdup_printf("whether %s-%d has enough %sreplicas for its producers", s->topic,
                s->partition, has_all ? "" : "in-sync ");
        review_bind(c->admin->write->review, term, "yes");
        minimum = MAX(minimum, s->minimum);
        g_ptr_array_add(names, partition_name(s->topic, s->partition));
    }
    g_autofree char *list = review_partitions(names, REVIEW_MAX_PARTITIONS);
    if (names->len > 0)
        warn_of_minimum(c->admin, minimum, list, has_all, plan);
}

static void check_minimum(const struct admin *a, const struct entity_update *u, struct plan *plan)
{
    const char *value = g_hash_table_lookup(u->after, MIN_ISR);
    if (!changes_key(u, MIN_ISR) || (value && number_of(value) <= 1))
        return;
    bool of_topic = u->entity.kind == ENTITY_TOPIC;
    g_autofree char *why = NULL;
    /* Read all topics again only for a broker's config. A single topic has just been read together with its config. */
    if (!of_topic && query_reread(a->write->query, "/brokers/topics", &why) != 0)
        plan_warn(plan, "it is unknown whether " MIN_ISR " stops producers: %s", why);
    g_autoptr(GPtrArray) topics = of_topic ? NULL : mirror_children(a->mirror, "/brokers/topics");
    g_autoptr(GHashTable) minimums = g_hash_table_new(NULL, NULL), silent = g_hash_table_new(NULL, NULL);
    g_autoptr(GArray) shortfalls = g_array_new(FALSE, FALSE, sizeof(struct shortfall));
    const struct minimum_check c = {a, u, minimums, silent, shortfalls};
    if (!topics)
        topics = g_ptr_array_new();
    if (of_topic)
        g_ptr_array_add(topics, u->entity.name);
    g_ptr_array_sort(topics, text_compare);
    find_silent_brokers(&c, topics);
    for (guint i = 0; i < topics->len; i++)
        add_shortfalls(&c, topics->pdata[i]);
    if (!of_topic)
        drop_topics_with_override(&c);
    warn_of_shortfalls(&c, /* has_all= */ false, plan);
    warn_of_shortfalls(&c, /* has_all= */ true, plan);
}

/* ---- min.insync.replicas of a new topic ---- */

/* Adds the cordons that the running brokers report to `space`. Returns the response of `broker`, or NULL. */
static const struct DescribeLogDirsResponse *read_cordons(
        struct query *q, const GArray *ids, int32_t broker, Space *space)
{
    g_autoptr(GPtrArray) requests = g_ptr_array_new();
    const struct DescribeLogDirsResponse *own = NULL;
    for (guint i = 0; q->kind.remote_brokers && i < ids->len; i++)
        g_ptr_array_add(requests, broker_ask_log_dirs(q, g_array_index(ids, int32_t, i)));
    for (guint i = 0; i < requests->len; i++) {
        const struct DescribeLogDirsResponse *told = disk_space_receive(q, requests->pdata[i], space);
        if (g_array_index(ids, int32_t, i) == broker)
            own = told;
    }
    return own;
}

/* Returns how many replicas of a new partition get a running broker in the worst case. KRaft takes one broker from each
 * rack in turn, and uses a fenced one when a rack has no other left, even if other racks have running ones to spare. It
 * never takes a cordoned broker. Without a fenced broker, a cordon can only make Kafka refuse the topic. */
static int64_t count_running_replicas(const struct admin *a, int64_t factor)
{
    struct mirror *m = a->mirror;
    g_autoptr(GArray) running = lookup_brokers(m), turns = g_array_new(FALSE, FALSE, sizeof(int32_t));
    g_autoptr(GPtrArray) registered = mirror_children(m, "/kraft/brokers");
    g_autoptr(GHashTable) used_of_rack = text_set_new();
    if (!registered || registered->len <= running->len)
        return MIN(factor, running->len);
    g_autoptr(Space) space = space_new();
    read_cordons(a->write->query, running, -1, space);
    for (int is_running = 1; is_running >= 0; is_running--) {
        for (guint i = 0; i < registered->len; i++) {
            g_autofree char *path = path_join("/kraft/brokers", registered->pdata[i]);
            g_autoptr(Bytes) data = lookup_data(m, path);
            cJSON *broker = json_document(data, NULL);
            const char *rack = cJSON_GetStringValue(cJSON_GetObjectItem(broker, "rack")) ?: "";
            int32_t id = (int32_t)number_of(registered->pdata[i]);
            if (lookup_is_registered(m, id) == is_running && !admin_is_cordoned(a, space, id)) {
                int32_t used = GPOINTER_TO_INT(g_hash_table_lookup(used_of_rack, rack));
                int32_t turn = 2 * used + is_running; /* In each round, the fenced brokers sort first. */
                g_hash_table_insert(used_of_rack, g_strdup(rack), GINT_TO_POINTER(used + 1));
                g_array_append_val(turns, turn);
            }
            cJSON_Delete(broker);
        }
    }
    g_array_sort(turns, id_compare);
    int64_t count = 0;
    for (guint i = 0; i < MIN(factor, turns->len); i++)
        count += g_array_index(turns, int32_t, i) % 2;
    return MAX(count, 1); /* The leader is always a running broker. */
}

/* Returns the highest default of the running brokers, since each may become a leader, or 0 if none reports it. */
static int64_t read_default_minimum(const struct admin *a)
{
    g_autoptr(GArray) ids = lookup_brokers(a->mirror);
    int64_t highest = 0;
    settings_ask(a->write->query, ids);
    for (guint i = 0; i < ids->len; i++) {
        g_autofree char *value = settings_of_broker(a->write->query, g_array_index(ids, int32_t, i), MIN_ISR);
        highest = MAX(highest, number_of(value));
    }
    return highest;
}

void warn_of_new_topic_minimum(
        const struct admin *a, const struct create_topic *op, GHashTable *config, struct plan *plan)
{
    struct review *r = a->write->review;
    g_autoptr(TopicAssignment) t = NULL;
    int64_t factor = op->replication_factor, minimum = config ? number_of(g_hash_table_lookup(config, MIN_ISR)) : 0;
    if (topic_assignment_decode(op->assignment, &t, NULL) && t->partitions->len > 0)
        factor = g_array_index(t->partitions, struct partition_assignment, 0).replicas->n;
    /* The brokers' defaults cost a request, so they are read only if the user will see a preview. */
    bool reads_defaults =
            a->decisions.asks_brokers && op->partitions > 0 && review_is_preview(r) && r->mode == CONFIRM_ALL;
    if (reads_defaults && minimum == 0)
        minimum = read_default_minimum(a);
    if (reads_defaults && factor == 0 && admin_default_replication_factor(a, &factor, NULL) != 0)
        factor = INT16_MAX;
    if (factor > 0 && minimum > factor)
        warn_of_minimum(a, minimum, op->name, /* has_all= */ true, plan);
    int64_t running = reads_defaults ? count_running_replicas(a, factor) : factor;
    if (running >= factor)
        return;
    g_autoptr(GArray) down = minimum == 0 ? brokers_down(a->write->query) : NULL;
    if (running < minimum)
        review_risk(r,
                MIN_ISR " is %" PRId64 ", but a partition of %s may get only %" PRId64 " running broker%s, so "
                        "producers with acks=all fail until more brokers run",
                minimum, op->name, running, running == 1 ? "" : "s");
    else if (down && down->len > 0)
        review_risk(r, "a broker is down and the default " MIN_ISR " is unknown, so producers with acks=all may fail");
}

/* ---- cordoned.log.dirs ---- */

/* Returns whether `value` has `*` or every working log dir in `told`, a DescribeLogDirs response that may be NULL. */
static bool lists_all_log_dirs(const char *value, const struct DescribeLogDirsResponse *told)
{
    g_auto(GStrv) names = g_strsplit(value, ",", -1);
    for (char **name = names; *name; name++)
        g_strstrip(*name);
    if (g_strv_contains((const char *const *)names, "*"))
        return true;
    for (int32_t k = 0; told && k < told->Results.n; k++) {
        const struct DescribeLogDirsResponse_DescribeLogDirsResult *dir = &told->Results.items[k];
        if (dir->ErrorCode == KERR_NONE && !g_strv_contains((const char *const *)names, dir->LogDir))
            return false;
    }
    return told != NULL;
}

/* Counts the other running brokers that take new replicas. Returns -1 unless `value` cordons all dirs of this one. */
static int count_uncordoned_brokers(const struct admin *a, int32_t cordoned, const char *value)
{
    g_autoptr(GArray) ids = lookup_brokers(a->mirror);
    g_autoptr(Space) space = space_new();
    if (!lists_all_log_dirs(value, read_cordons(a->write->query, ids, cordoned, space)))
        return -1;
    int open = 0;
    for (guint i = 0; i < ids->len; i++) {
        int32_t id = g_array_index(ids, int32_t, i);
        open += id != cordoned && !admin_is_cordoned(a, space, id);
    }
    return open;
}

static void check_cordon(const struct admin *a, const struct entity_update *u, struct plan *plan)
{
    const char *value = g_hash_table_lookup(u->after, CORDONED_LOG_DIRS);
    int32_t broker;
    if (!value || !changes_key(u, CORDONED_LOG_DIRS) || !path_number(u->entity.name, &broker))
        return;
    int open = count_uncordoned_brokers(a, broker, value);
    int64_t factor = 1; /* If the default is unknown, a topic needs at least one broker. */
    if (open > 0)
        admin_default_replication_factor(a, &factor, NULL);
    if (open < 0 || open >= factor)
        return;
    review_bind(a->write->review, "whether enough brokers take new replicas", "yes");
    if (open == 0)
        plan_warn(plan, "every running broker is now cordoned, so nobody can create a topic or add a partition");
    else
        plan_warn(plan,
                "only %d running broker%s not cordoned, so nobody can create a topic with the default replication "
                "factor (%" PRId64 ")",
                open, open == 1 ? " is" : "s are", factor);
}

/* ---- max.connections ---- */

/* Warns of max.connections=0. Only the end of the key is compared, because the key can have a listener's prefix. */
static void warn_of_zero_connections(const struct entity_update *u, struct plan *plan)
{
    g_autoptr(GPtrArray) keys = config_changed_keys(u->before, u->after);
    for (guint i = 0; i < keys->len; i++) {
        const char *key = keys->pdata[i], *value = g_hash_table_lookup(u->after, key);
        if (g_str_has_suffix(key, "max.connections") && value && number_of(value) == 0)
            plan_warn(plan, "%s=0 lets no new client connect, which can include this mount", text_clip(key));
    }
}

void warn_of_stopped_clients(const struct admin *a, const struct entity_update *u, struct plan *plan)
{
    if (u->op->validate_only && !a->write->review) /* Skip a half-written file. It is checked when complete. */
        return;
    if (u->entity.kind == ENTITY_TOPIC || u->entity.kind == ENTITY_BROKER)
        check_minimum(a, u, plan);
    if (u->entity.kind == ENTITY_BROKER) {
        check_cordon(a, u, plan);
        warn_of_zero_connections(u, plan);
    }
}
