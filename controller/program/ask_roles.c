/*
 * No request returns a replica's leader epoch. But ListOffsets names an epoch, and the broker's error says whether its
 * own is higher or lower. So each replica's epoch is found by bisection. It starts at the epoch in the tree, which
 * makes one request enough for a healthy broker.
 */
#include "controller/program/ask_roles.h"

#include <string.h>
#include "controller/remote/client/messages.h"
#include "controller/kafka/lookup.h"

enum { CONSUMER_REPLICA_ID = -1, LATEST = -1, FIRST_VERSION_WITH_EPOCH = 4, OFFSET_NOT_AVAILABLE = 78 };

/* The search for one replica's leader epoch, which lies from `low` to `high`. `guess` is the epoch to try next. */
struct search {
    struct surveyed_replica *replica;
    int64_t low, high, guess;
};

static void begin_searches(struct mirror *tree, struct survey *survey, int32_t broker, GHashTable *topics,
        const GPtrArray *names, GArray *searches)
{
    for (guint n = 0; n < names->len; n++) {
        const char *name = names->pdata[n];
        const struct topic_assignment *t = topic_cache_topic(topics, tree, name);
        if (!t || topic_name_why_bad(name) || lookup_topic_is_marked(tree, name))
            continue;
        for (guint i = 0; i < t->partitions->len; i++) {
            const struct partition_assignment *p = &g_array_index(t->partitions, struct partition_assignment, i);
            if (!broker_ids_contain(p->replicas, broker))
                continue;
            struct leader_and_isr state = {0};
            struct search s = {survey_add_replica(survey, broker, name, p->partition), LEADER_EPOCH_NONE, INT32_MAX, 0};
            if (lookup_partition_state(tree, name, p->partition, &state))
                s.guess = MAX(state.leader_epoch, 0);
            leader_and_isr_clear(&state);
            s.replica->is_unknown = true;
            g_array_append_val(searches, s);
        }
    }
}

static Request *epochs_request(const GArray *searches)
{
    Request *r = request_new(&ListOffsetsRequest_message, FIRST_VERSION_WITH_EPOCH);
    struct ListOffsetsRequest *body = r->body;
    body->ReplicaId = CONSUMER_REPLICA_ID;
    r->question.timeout_ms = CLIENT_LARGE_RESPONSE;
    for (guint i = 0; i < searches->len; i++) {
        const struct search *s = &g_array_index(searches, struct search, i);
        if (body->Topics.n == 0 || body->Topics.items[body->Topics.n - 1].Name != s->replica->topic)
            wire_add(r->memory, body->Topics)->Name = s->replica->topic;
        *wire_add(r->memory,
                body->Topics.items[body->Topics.n - 1].Partitions) = (struct ListOffsetsRequest_ListOffsetsPartition){
                .PartitionIndex = s->replica->partition, .CurrentLeaderEpoch = (int32_t)s->guess, .Timestamp = LATEST};
    }
    return r;
}

/* Applies the error code of one guess, and returns whether another guess is needed. An error such as an offline log dir
 * leaves the replica unknown. */
static bool narrow_search(struct search *s, int code)
{
    struct surveyed_replica *r = s->replica;
    bool leads = code == KERR_NONE || code == OFFSET_NOT_AVAILABLE;
    if (leads || code == KERR_NOT_LEADER_OR_FOLLOWER) {
        r->is_unknown = false;
        r->leads = leads;
        r->leader_epoch = (int32_t)s->guess;
        return false;
    }
    if (code == KERR_FENCED_LEADER_EPOCH)
        s->low = s->guess + 1;
    else if (code == KERR_UNKNOWN_LEADER_EPOCH)
        s->high = s->guess - 1;
    else
        return false;
    if (s->high == LEADER_EPOCH_NONE) /* The epoch is below 0: no LeaderAndIsr request has set it yet. */
        r->is_unknown = false;
    s->guess = MAX((s->low + s->high) / 2, 0);
    return s->high >= 0 && s->low <= s->high;
}

/* Sends each search's guess, and removes the searches that have ended. Returns false if the broker did not respond. */
static bool probe_epochs(
        struct client *client, struct mirror *tree, struct survey *survey, int32_t broker, GArray *searches)
{
    g_autoptr(Request) r = epochs_request(searches);
    g_autoptr(GHashTable) codes = g_hash_table_new(NULL, NULL);
    request_send_to(r, client, tree, broker);
    const struct ListOffsetsResponse *response = request_wait(r);
    if (!response)
        return false;
    WIRE_FOREACH (t, response->Topics)
        WIRE_FOREACH (p, t->Partitions)
            g_hash_table_insert(codes, survey_find_replica(survey, broker, t->Name, p->PartitionIndex), (void *)p);
    guint kept = 0;
    for (guint i = 0; i < searches->len; i++) {
        struct search *s = &g_array_index(searches, struct search, i);
        const struct ListOffsetsResponse_ListOffsetsPartitionResponse *p = g_hash_table_lookup(codes, s->replica);
        if (p && p->ErrorCode == KERR_TOPIC_AUTHORIZATION_FAILED)
            survey_add_unseen(survey, "the leader epochs of the topics that this user may not describe");
        else if (p && narrow_search(s, p->ErrorCode))
            g_array_index(searches, struct search, kept++) = *s;
    }
    g_array_set_size(searches, kept);
    return true;
}

/* Returns whether the /feature znode is enabled, as it is since Kafka 2.7. Before that version, the brokers' metadata
 * caches learn of a new ISR up to a minute late. */
static bool caches_have_current_isr(struct mirror *tree)
{
    g_autoptr(Bytes) data = lookup_data(tree, "/feature");
    int version, status;
    return feature_decode(data, &version, &status, NULL) && status == 1;
}

/* Copies topic ids, leaders, replicas and ISRs, as the controller last sent them to the broker, into `survey`. */
static void read_cache(struct mirror *tree, struct survey *survey, int32_t broker, const struct MetadataResponse *cache)
{
    bool has_isr = caches_have_current_isr(tree);
    WIRE_FOREACH (t, cache->Topics) {
        WIRE_FOREACH (p, t->Partitions) {
            struct surveyed_replica *r =
                    t->Name ? survey_find_replica(survey, broker, t->Name, p->PartitionIndex) : NULL;
            if (!r)
                continue;
            if (memcmp(&t->TopicId, &(struct wire_uuid){0}, sizeof t->TopicId) != 0)
                uuid_to_text(t->TopicId.bytes, r->topic_id);
            r->cached_leader = p->LeaderId;
            if (r->leads)
                r->replicas = broker_ids_new(p->ReplicaNodes.items, p->ReplicaNodes.n);
            if (r->leads && has_isr)
                r->isr = broker_ids_new(p->IsrNodes.items, p->IsrNodes.n);
        }
    }
}

void ask_roles(struct client *client, struct mirror *tree, struct survey *survey)
{
    g_autoptr(GPtrArray) names = mirror_children(tree, "/brokers/topics");
    g_autoptr(GHashTable) topics = topic_cache_new();
    survey_forget_roles(survey);
    for (guint b = 0; names && b < survey->brokers->len; b++) {
        struct surveyed_broker *broker = survey->brokers->pdata[b];
        if (!broker->has_cache) /* Skip the broker. ask_survey() has already reported that it does not respond. */
            continue;
        g_autoptr(GArray) searches = g_array_new(FALSE, FALSE, sizeof(struct search));
        g_autoptr(Request) cache = all_topics_request();
        begin_searches(tree, survey, broker->id, topics, names, searches);
        bool responds = true;
        while (responds && searches->len > 0)
            responds = probe_epochs(client, tree, survey, broker->id, searches);
        request_send_to(cache, client, tree, broker->id);
        const struct MetadataResponse *response = request_wait(cache);
        /* Ignore a response that lists no brokers. Its broker has just started, and has not been told its roles. */
        broker->has_roles = responds && response && response->Brokers.n > 0;
        survey->has_roles |= broker->has_roles;
        if (broker->has_roles)
            read_cache(tree, survey, broker->id, response);
        else
            survey_add_unseen(survey, "the leader epochs of broker %d (no response)", broker->id);
    }
}
