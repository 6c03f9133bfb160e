#include "controller/admin/configs/min_isr_write.h"

#include "controller/admin/writer.h"
#include "controller/config/java_text.h"
#include "controller/kafka/eligible.h"
#include "fs/base/text.h"

bool min_isr_write_is_repeated(const struct entity_update *u)
{
    const char *old = g_hash_table_lookup(u->before, MIN_ISR), *value = g_hash_table_lookup(u->after, MIN_ISR);
    int64_t before, after;
    return old && value && java_parse_long(old, &before) && java_parse_long(value, &after) && before == after;
}

static bool changes_min_isr(const struct entity_update *u)
{
    /* A missing key is no removal while the file is half-written (validate_only), since a later line may set it. */
    if (!g_hash_table_contains(u->after, MIN_ISR))
        return g_hash_table_contains(u->before, MIN_ISR) && !u->op->validate_only;
    return !min_isr_write_is_repeated(u);
}

/* Searches /feature only for the feature's name, because brokers list only the features that are enabled. */
static bool has_eligible_leaders_feature(struct mirror *m)
{
    g_autoptr(Bytes) features = lookup_data(m, "/feature");
    return features && strstr(features->data, "\"eligible.leader.replicas.version\"");
}

/* Returns the names of the entity's offline partitions. With `recoverable`, only those that may have an eligible
 * leader. */
static GPtrArray *find_offline(struct mirror *m, const struct config_entity *e, bool recoverable)
{
    GPtrArray *names = g_ptr_array_new_with_free_func(g_free);
    g_autoptr(GPtrArray) topics = e->kind == ENTITY_TOPIC ? g_ptr_array_new() : mirror_children(m, "/brokers/topics");
    if (e->kind == ENTITY_TOPIC)
        g_ptr_array_add(topics, e->name);
    for (guint i = 0; topics && i < topics->len; i++) {
        const char *topic = topics->pdata[i];
        g_autoptr(TopicAssignment) t = topic_assignment_read(m, topic, NULL);
        for (guint k = 0; t && k < t->partitions->len; k++) {
            int32_t p = g_array_index(t->partitions, struct partition_assignment, k).partition;
            if (lookup_is_offline(m, topic, p) && (!recoverable || eligible_leaders(m, topic, p) != ELIGIBLE_NONE))
                g_ptr_array_add(names, partition_name(topic, p));
        }
    }
    g_ptr_array_sort(names, text_compare);
    return names;
}

static bool may_hide_offline_partitions(const struct admin *a)
{
    g_autoptr(GPtrArray) all = mirror_children(a->mirror, "/kraft/brokers");
    g_autoptr(GArray) running = lookup_brokers(a->mirror);
    if (all && all->len <= running->len)
        return false;
    g_autoptr(Request) probe = access_probe_request(a->mirror);
    query_send_now(a->write->query, a->readers->polled_broker, probe, 0);
    return !request_wait(probe) || access_probe_refused(probe->response);
}

static void warn_of_cleared_leaders(const struct admin *a, const char *partitions, struct plan *plan)
{
    write_warn_of_loss(a, plan,
            "a change of " MIN_ISR " clears the eligible leader replicas of %s. Such a partition "
            "stays offline when its brokers return, until an unclean election, which can lose messages",
            partitions);
}

static void warn_of_partitions(const struct admin *a, const GPtrArray *names, struct plan *plan)
{
    g_autofree char *list = review_partitions(names, REVIEW_MAX_PARTITIONS);
    g_autofree char *text = g_strdup_printf("the offline partition%s %s", names->len == 1 ? "" : "s", list);
    for (guint i = 0; i < names->len; i++) {
        g_autofree char *term = g_strdup_printf("whether %s is offline", (char *)names->pdata[i]);
        review_bind(a->write->review, term, "yes");
    }
    warn_of_cleared_leaders(a, text, plan);
}

static void warn_of_unknown_partitions(const struct admin *a, const char *why, struct plan *plan)
{
    g_autofree char *text = g_strdup_printf("any offline partition, and not all are known (%s)", why);
    warn_of_cleared_leaders(a, text, plan);
    if (a->write->review) {
        review_bind(a->write->review, "whether all offline partitions are known", "no");
        review_doubt(a->write->review, why);
    }
}

static void check_offline(const struct admin *a, const struct entity_update *u, struct plan *plan)
{
    bool of_topic = u->entity.kind == ENTITY_TOPIC;
    if (!has_eligible_leaders_feature(a->mirror))
        return;
    /* For a topic, return early if none of its partitions is offline, which is known because the topic has just been
     * read with its config. That saves the read of all topics that finds the eligible leaders. */
    g_autoptr(GPtrArray) offline = of_topic ? find_offline(a->mirror, &u->entity, /* recoverable= */ false) : NULL;
    g_autofree char *why = NULL;
    if (offline && offline->len == 0)
        return;
    if (query_reread(a->write->query, "/brokers/topics", &why) != 0)
        warn_of_unknown_partitions(a, why, plan);
    else if (!of_topic && may_hide_offline_partitions(a))
        warn_of_unknown_partitions(a, "a broker is down, and topics may be hidden from this user", plan);
    g_autoptr(GPtrArray) stranded = find_offline(a->mirror, &u->entity, /* recoverable= */ true);
    if (stranded->len > 0)
        warn_of_partitions(a, stranded, plan);
}

void min_isr_write_check_offline(const struct admin *a, const struct entity_update *u, struct plan *plan)
{
    if (changes_min_isr(u) && (!u->op->validate_only || a->write->review))
        check_offline(a, u, plan);
}

void min_isr_write_check_dropped(const struct admin *a, const struct entity_update *u, struct plan *plan)
{
    if (g_hash_table_contains(u->before, MIN_ISR) && !g_hash_table_contains(u->after, MIN_ISR))
        check_offline(a, u, plan);
}
