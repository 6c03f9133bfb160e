#include "controller/brokers/engine/control_requests.h"

#include "controller/brokers/faults/request_log.h"

#define CLIENT "controller"

static const struct stop_replica_state *stop_state(const struct control_request *r, guint i)
{
    return &g_array_index(r->stop_states, struct stop_replica_state, i);
}

/* Returns the topics of the replicas that the request deletes, and that no line has failed yet. */
static GPtrArray *find_unfailed(const struct control_request *r, const struct control_response *response)
{
    GPtrArray *topics = g_ptr_array_new();
    for (guint i = 0; i < r->stop_states->len; i++)
        if (stop_state(r, i)->delete_partition && !g_array_index(response->partition_errors, enum kafka_error, i))
            g_ptr_array_add(topics, stop_state(r, i)->topic->name);
    return topics;
}

/* Chance decides which topics share a request, so those that one line leaves alone can still meet another. The error
 * is that of a partition, never of the whole request, so no name makes the controller resign. */
void control_requests_inject(
        struct faults *faults, int32_t broker, const struct control_request *r, struct control_response *response)
{
    while (!faults_are_empty(faults)) {
        g_autoptr(GPtrArray) topics = find_unfailed(r, response);
        struct fault_question question = {STOP_REPLICA, CLIENT, broker, .topics = topics};
        g_autoptr(FaultLine) line = topics->len > 0 ? faults_meet(faults, &question) : NULL;
        if (!line)
            return;
        if (!response->faults)
            response->faults = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
        for (guint i = 0; i < r->stop_states->len; i++) {
            const struct stop_replica_state *s = stop_state(r, i);
            enum kafka_error *error = &g_array_index(response->partition_errors, enum kafka_error, i);
            if (s->delete_partition && !*error && fault_pattern_matches(line->topic, s->topic->name)) {
                *error = line->error;
                g_hash_table_insert(response->faults, g_strdup(s->topic->name), g_strdup(line->text));
            }
        }
    }
}

static const char *result_of(const struct control_response *response)
{
    enum kafka_error error = response->error;
    for (guint i = 0; !error && i < response->partition_errors->len; i++)
        error = g_array_index(response->partition_errors, enum kafka_error, i);
    return error ? kafka_error_name(error) : RESULT_OK;
}

void control_requests_log(
        struct journal *log, int32_t broker, const struct control_request *r, const struct control_response *response)
{
    g_autoptr(GString) details = g_string_new(NULL);
    g_autoptr(GHashTable) topics = g_hash_table_new(NULL, NULL);
    bool stops = r->api == API_STOP_REPLICA, deletes = false;
    for (guint i = 0; i < (stops ? r->stop_states->len : r->partition_states->len); i++) {
        const struct partition_state *p = stops ? NULL : r->partition_states->pdata[i];
        struct topic_ref *topic = stops ? stop_state(r, i)->topic : p->topic;
        deletes |= stops ? stop_state(r, i)->delete_partition : p->leader == LEADER_DURING_DELETE;
        if (g_hash_table_add(topics, topic) && g_hash_table_size(topics) <= MAX_LOGGED_NAMES)
            request_log_detail(details, "topic", topic->name);
    }
    request_log_more(details, g_hash_table_size(topics));
    if (deletes)
        request_log_detail(details, stops ? "delete" : "LeaderDuringDelete", NULL);
    if (response->faults)
        request_log_detail(details, "fault", NULL);
    const char *name = stops ? STOP_REPLICA : r->api == API_LEADER_AND_ISR ? "LeaderAndIsr" : "UpdateMetadata";
    request_log_add(log, &(struct logged_request){broker, CLIENT, NULL, name, result_of(response), details});
}
