#include "controller/admin/readers/unclean.h"

#include "controller/config/config_edit.h"
#include "controller/config/dynamic_broker.h"
#include "controller/config/requirements.h"
#include "controller/kafka/dialect.h"
#include "controller/admin/readers/fallback.h"
#include "controller/admin/readers/fresh_tree.h"
#include "controller/admin/readers/settings.h"

static bool has_quorum(struct query *q)
{
    return q->kind.polled && q->kraft;
}

/* The query keeps the request in `*kept`, because one write can need the response for thousands of topics. */
static const void *ask_controller(struct query *q, Request **kept, Request *(*new_request)(void))
{
    if (*kept)
        return (*kept)->response;
    Request *r = *kept = new_request();
    r->question.channel = CHANNEL_FORWARDED;
    r->question.fixed_timeout = true;
    query_send_now(q, q->readers->polled_broker, r, 2 * CLIENT_SILENCE_MS);
    return request_wait(r);
}

/* Returns the nodes (int32_t) that can become the controller, or NULL if the cluster does not tell them. */
static GArray *find_candidates(struct query *q, int32_t *ret_active)
{
    if (!has_quorum(q))
        return lookup_brokers(q->tree);
    g_autoptr(GArray) voters = g_array_new(FALSE, FALSE, sizeof(int32_t));
    const struct DescribeQuorumResponse *response = ask_controller(q, &q->quorum, describe_quorum_request);
    if (!response || response->Topics.n != 1)
        return NULL;
    WIRE_FOREACH (quorum, response->Topics.items->Partitions) {
        *ret_active = quorum->LeaderId;
        WIRE_FOREACH (voter, quorum->CurrentVoters)
            g_array_append_val(voters, voter->ReplicaId);
    }
    return voters->len > 0 ? g_steal_pointer(&voters) : NULL;
}

GArray *unclean_deciding_brokers(struct query *q)
{
    GArray *ids = find_candidates(q, &(int32_t){0});
    if (!ids)
        return lookup_brokers(q->tree);
    for (guint i = ids->len; i-- > 0;)
        if (!lookup_is_registered(q->tree, g_array_index(ids, int32_t, i)))
            g_array_remove_index(ids, i);
    return ids;
}

/* A controller that is not also a broker is rarely reachable. But the active controller's response to a validate-only
 * CreateTopics has the config that a new topic would get. Returns false if the response lacks the value, for example
 * because the user may not create topics. */
static bool read_active_controller(struct query *q, struct unclean_default *ret)
{
    const struct CreateTopicsResponse *response = ask_controller(q, &q->trial_topic, trial_topic_request);
    if (!response || response->Topics.n != 1)
        return false;
    WIRE_FOREACH (entry, response->Topics.items->Configs) {
        if (entry->Value && strcmp(entry->Name, UNCLEAN) == 0) {
            g_autofree char *value = g_strstrip(g_strdup(entry->Value));
            ret->on |= g_ascii_strcasecmp(value, "false") != 0;
            return true;
        }
    }
    return false;
}

/* Reads the value from the znodes, because a broker applies a change only a moment after it is written. */
static bool is_on_in_znodes(struct mirror *m, int32_t broker)
{
    g_autofree char *value = fallback_dynamic(m, broker, UNCLEAN);
    return value && g_ascii_strcasecmp(g_strstrip(value), "true") == 0;
}

void unclean_default_read(struct query *q, struct unclean_default *ret)
{
    int32_t active = -1;
    g_autoptr(GArray) candidates = find_candidates(q, &active);
    *ret = (struct unclean_default){.read = true};
    if (!candidates || candidates->len == 0) {
        ret->unknown = g_strdup("the cluster does not tell which nodes can become the controller");
        if (has_quorum(q))
            read_active_controller(q, ret);
        return;
    }
    g_autoptr(GArray) all = settings_of_brokers(q, candidates, (const char *[]){UNCLEAN, NULL});
    for (guint i = 0; i < all->len; i++) {
        const struct broker_settings *s = &g_array_index(all, struct broker_settings, i);
        bool told = s->effective && g_hash_table_contains(s->effective, UNCLEAN);
        if (!q->kind.polled)
            ret->on |= is_on_in_znodes(q->tree, s->id);
        if (told)
            ret->on |= requirements_is_true(s->effective, UNCLEAN);
        else if (s->id == active)
            told = read_active_controller(q, ret);
        if (!told && !ret->unknown)
            ret->unknown = g_strdup_printf("node %d can become the controller, and its value cannot be read", s->id);
    }
}

void unclean_default_clear(struct unclean_default *d)
{
    g_clear_pointer(&d->unknown, g_free);
}

void unclean_default_warn(const struct unclean_default *d, struct plan *plan)
{
    if (d->unknown && !d->on)
        plan_warn(plan,
                "the controllers are assumed to have the brokers' " UNCLEAN ": %s. A topic's own value always applies",
                d->unknown);
}
