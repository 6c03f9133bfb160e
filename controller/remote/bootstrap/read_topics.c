/* Assignments, partition states and moves. */
#include <errno.h>
#include <string.h>
#include "controller/remote/bootstrap/reader_core.h"
#include "controller/kafka/json.h"
#include "fs/base/explain.h"
#include "fs/tree/path.h"

/* Bounds the memory of a commit, and of a DescribeConfigs response: about 1.4 KB a topic. */
enum { TOPICS_PER_COMMIT = 250, REQUESTS_AHEAD = 8 };

typedef struct MetadataResponseTopic Topic;
typedef struct MetadataResponsePartition Partition;
typedef struct ListPartitionReassignmentsResponse_OngoingTopicReassignment MovingTopic;
typedef struct ListPartitionReassignmentsResponse_OngoingPartitionReassignment Move;

#define IDS(array) broker_ids_new((array).items, (size_t)MAX((array).n, 0))

static int compare_topics(const void *a, const void *b)
{
    return g_strcmp0(((const Topic *)a)->Name, ((const Topic *)b)->Name);
}

static int compare_partitions(const void *a, const void *b)
{
    return id_compare(&((const Partition *)a)->PartitionIndex, &((const Partition *)b)->PartitionIndex);
}

/* ---- moves ---- */

static int compare_moving_topics(const void *a, const void *b)
{
    return strcmp(((const MovingTopic *)a)->Name, ((const MovingTopic *)b)->Name);
}

static int compare_moves(const void *a, const void *b)
{
    return id_compare(&((const Move *)a)->PartitionIndex, &((const Move *)b)->PartitionIndex);
}

Request *send_moves(struct reader *r)
{
    struct connection *c = &r->connection;
    Request *request = request_new(&ListPartitionReassignmentsRequest_message, 0);
    ((struct ListPartitionReassignmentsRequest *)request->body)->TimeoutMs = SMALL_TIMEOUT_MS;
    bool forwards = c->kraft || !connection_find(c, c->controller);
    connection_send(c, forwards ? c->broker : c->controller, request, SMALL_TIMEOUT_MS);
    return request;
}

int read_moves(struct reader *r, Request *sent, char **ret_why)
{
    g_autoptr(Request) request = sent;
    g_autoptr(GArray) entries = reassignment_list_new();
    const struct ListPartitionReassignmentsResponse *response = connection_wait(&r->connection, request);
    if (!response || request_check(request, response->ErrorCode, NULL) != 0)
        return omit_subtree(r, REASSIGN_PARTITIONS, request, ret_why);
    WIRE_SORT(response->Topics, compare_moving_topics);
    WIRE_FOREACH (t, response->Topics) {
        WIRE_SORT(t->Partitions, compare_moves);
        WIRE_FOREACH (p, t->Partitions) {
            g_autoptr(BrokerIds) all = IDS(p->Replicas), removing = IDS(p->RemovingReplicas);
            g_autoptr(BrokerIds) target = broker_ids_without(all, removing);
            reassignment_add(entries, t->Name, p->PartitionIndex, target);
        }
    }
    if (entries->len > 0)
        update_set(&r->update, REASSIGN_PARTITIONS, reassignment_encode(entries, NULL));
    else
        update_remove(&r->update, REASSIGN_PARTITIONS);
    omission_note(r, REASSIGN_PARTITIONS, 0, NULL);
    g_clear_pointer(&r->moves, request_free);
    r->moves = g_steal_pointer(&request);
    return 0;
}

static const Move *find_move(const struct reader *r, const char *topic, int32_t partition)
{
    const struct ListPartitionReassignmentsResponse *all = r->moves ? r->moves->response : NULL;
    const MovingTopic *t = all ? WIRE_SEARCH(all->Topics, &(MovingTopic){.Name = topic}, compare_moving_topics) : NULL;
    return t ? WIRE_SEARCH(t->Partitions, &(Move){.PartitionIndex = partition}, compare_moves) : NULL;
}

/* ---- one topic ---- */

static void topic_id_text(const Topic *t, char ret[23])
{
    ret[0] = '\0';
    if (memcmp(&t->TopicId, &(struct wire_uuid){0}, sizeof t->TopicId) != 0)
        uuid_to_text(t->TopicId.bytes, ret);
}

static bool is_described(const Topic *t)
{
    return t->ErrorCode == KERR_NONE && t->Name && path_valid_name(t->Name);
}

/* Metadata mixes a move's old and new replicas. The controller's list tells them apart. */
static void add_assignment(
        struct reader *r, const Topic *t, const Partition *p, bool fresh_moves, struct topic_assignment *a)
{
    const Move *m = find_move(r, t->Name, p->PartitionIndex);
    if (m && (fresh_moves || m->Replicas.n == p->ReplicaNodes.n))
        topic_assignment_add(a, p->PartitionIndex, IDS(m->Replicas), IDS(m->AddingReplicas), IDS(m->RemovingReplicas));
    else
        topic_assignment_add(a, p->PartitionIndex, IDS(p->ReplicaNodes), NULL, NULL);
    WIRE_FOREACH (id, p->ReplicaNodes)
        g_hash_table_add(r->known, GINT_TO_POINTER(*id));
}

/* With `loads`, the topic is new in the first reading, and its nodes need no commit. */
static void set_states(struct reader *r, const Topic *t, const char *topic_path, bool loads)
{
    g_autoptr(GString) path = g_string_append(g_string_new(topic_path), "/partitions");
    const gsize directory_len = path->len;
    int32_t last = -1;
    WIRE_FOREACH (p, t->Partitions) {
        if (p->PartitionIndex <= last)
            continue;
        if (loads && last < 0)
            update_load(&r->update, path->str, NULL, /* is_directory= */ true);
        last = p->PartitionIndex;
        json_append_int(g_string_append_c(g_string_truncate(path, directory_len), '/'), p->PartitionIndex);
        if (loads)
            update_load(&r->update, path->str, NULL, /* is_directory= */ true);
        g_string_append(path, "/state");
        g_autoptr(BrokerIds) isr = IDS(p->IsrNodes);
        int32_t leader = p->ErrorCode == KERR_LEADER_NOT_AVAILABLE ? LEADER_NONE : p->LeaderId;
        const struct leader_and_isr l = {.leader = leader, .leader_epoch = MAX(p->LeaderEpoch, 0), .isr = isr};
        if (loads)
            update_load(&r->update, path->str, leader_and_isr_encode(&l), /* is_directory= */ false);
        else
            update_set(&r->update, path->str, leader_and_isr_encode(&l));
    }
}

static void set_topic(struct reader *r, const Topic *t, bool fresh_moves)
{
    g_autofree char *path = path_join(PART_TOPICS, t->Name);
    if (r->wants_names) {
        update_set(&r->update, path, placeholder_for(EOPNOTSUPP));
        return;
    }
    g_autoptr(TopicAssignment) a = topic_assignment_new();
    topic_id_text(t, a->topic_id);
    a->version = a->topic_id[0] ? 3 : 2;
    WIRE_FOREACH (p, t->Partitions) {
        if (p->PartitionIndex < 0 || topic_assignment_find(a, p->PartitionIndex))
            continue;
        add_assignment(r, t, p, fresh_moves, a);
        if (p->ErrorCode == KERR_LISTENER_NOT_FOUND)
            omission_note(r, "some leaders", EOPNOTSUPP, "they lack this listener, and are shown as -1");
        if (p->ReplicaNodes.n <= 0)
            omission_note(r, "the replicas of some partitions", EOPNOTSUPP,
                    "the cluster does not list them, so [] in an assignment or ISR means unknown");
    }
    bool loads = !r->loaded && !mirror_exists(r->config.mirror, path);
    if (loads)
        update_load(&r->update, path, topic_assignment_encode(a), /* is_directory= */ true);
    else
        update_set(&r->update, path, topic_assignment_encode(a));
    set_states(r, t, path, loads);
}

/* Is the mirror's topic deleted, or replaced by another of its name? A directory made with mkdir is neither. */
static bool is_gone(struct mirror *m, const char *name, const Topic *now)
{
    g_autoptr(TopicAssignment) shown = topic_assignment_read(m, name, NULL);
    char id[23];
    if (!shown || !now)
        return shown != NULL;
    if (now->ErrorCode != KERR_NONE)
        return now->ErrorCode == KERR_UNKNOWN_TOPIC_OR_PARTITION || now->ErrorCode == KERR_TOPIC_AUTHORIZATION_FAILED;
    topic_id_text(now, id);
    for (guint i = 0; i < shown->partitions->len; i++) { /* a topic never loses a partition */
        const Partition key = {
                .PartitionIndex = g_array_index(shown->partitions, struct partition_assignment, i).partition};
        if (!WIRE_SEARCH(now->Partitions, &key, compare_partitions))
            return true;
    }
    return strcmp(id, shown->topic_id) != 0;
}

static void remove_if_gone(struct reader *r, const struct MetadataResponse *m, const char *name)
{
    static const char *const parents[] = {PART_TOPICS, PART_TOPIC_CONFIGS, "/kraft/topics"};
    if (!is_gone(r->config.mirror, name, WIRE_SEARCH(m->Topics, &(Topic){.Name = name}, compare_topics)))
        return;
    g_hash_table_remove(r->vanished, name);
    for (size_t i = 0; i < G_N_ELEMENTS(parents); i++) {
        g_autofree char *path = path_join(parents[i], name);
        update_remove(&r->update, path);
    }
    g_autofree char *config = path_join(PART_TOPIC_CONFIGS, name);
    ages_forget(r->ages, config);
}

/* ---- eligible leader replicas ---- */

static void add_eligible(GHashTable *nodes, const struct DescribeTopicPartitionsResponse *page)
{
    WIRE_FOREACH (t, page->Topics) {
        if (!t->Name || !path_valid_name(t->Name))
            continue;
        g_autofree char *path = path_join("/kraft/topics", t->Name);
        const struct bytes *earlier = g_hash_table_lookup(nodes, path); /* a topic can span pages */
        g_autoptr(GString) out = g_string_new_len(earlier ? earlier->data : "{", earlier ? earlier->len - 1 : 1);
        WIRE_FOREACH (p, t->Partitions) {
            g_autoptr(BrokerIds) eligible = IDS(p->EligibleLeaderReplicas), last = IDS(p->LastKnownElr);
            if (eligible->n + last->n == 0)
                continue;
            g_string_append_printf(
                    out, "%s\"%d\":{\"eligibleLeaderReplicas\":", out->len > 1 ? "," : "", p->PartitionIndex);
            json_append_ids(out, eligible);
            json_append_ids(g_string_append(out, ",\"lastKnownElr\":"), last);
            g_string_append_c(out, '}');
        }
        if (out->len > 1)
            g_hash_table_replace(nodes, g_steal_pointer(&path), bytes_from_string(g_string_append_c(out, '}')->str));
    }
}

static bool is_under_replicated(const Topic *t)
{
    WIRE_FOREACH (p, t->Partitions)
        if (p->IsrNodes.n < p->ReplicaNodes.n)
            return true;
    return false;
}

/* Only a replica outside the ISR can be one, so a healthy cluster needs no request. */
static void read_eligible_leaders(struct reader *r, const struct MetadataResponse *m)
{
    g_autoptr(Request) request = request_new(&DescribeTopicPartitionsRequest_message, 0);
    g_autoptr(GHashTable) nodes = node_table_new();
    g_autoptr(GHashTable) described = g_hash_table_new(g_str_hash, g_str_equal);
    struct DescribeTopicPartitionsRequest *body = request->body;
    struct DescribeTopicPartitionsRequest_Cursor cursor;
    int64_t pages = 0; /* at most */
    WIRE_FOREACH (t, m->Topics)
        if (is_described(t) && is_under_replicated(t)) {
            wire_add(request->memory, body->Topics)->Name = t->Name;
            pages += t->Partitions.n;
        }
    while (pages-- > 0) {
        const struct DescribeTopicPartitionsResponse *page = connection_call(&r->connection, request, SMALL_TIMEOUT_MS);
        if (!page && request->err == EOPNOTSUPP)
            return;
        if (!page) {
            g_hash_table_remove_all(described);
            break;
        }
        add_eligible(nodes, page);
        WIRE_FOREACH (t, page->Topics)
            if (t->Name && t->ErrorCode == KERR_NONE)
                g_hash_table_add(described, (char *)t->Name);
        if (!page->NextCursor)
            break;
        cursor.TopicName = page->NextCursor->TopicName;
        cursor.PartitionIndex = page->NextCursor->PartitionIndex;
        body->Cursor = &cursor;
    }
    int err = 0;
    WIRE_FOREACH (t, body->Topics) {
        if (g_hash_table_contains(described, t->Name))
            continue;
        err = ETIMEDOUT;
        g_hash_table_replace(nodes, path_join("/kraft/topics", t->Name), placeholder_for(err));
    }
    omission_note(r, "some eligible leader replicas", err, request->why ?: "the broker did not describe their topic");
    update_replace(&r->update, "/kraft/topics", nodes);
}

/* ---- all topics ---- */

static Request *send_metadata(struct reader *r, const char *only, sent_requests *sent)
{
    Request *request = metadata_request();
    if (only)
        metadata_add_topic(request, r->config.mirror, only);
    else
        ((struct MetadataRequest *)request->body)->Topics.n = -1;
    return reader_send(r, sent, request, only ? SMALL_TIMEOUT_MS : CLIENT_LARGE_RESPONSE);
}

void send_topics(struct reader *r, const char *only, sent_requests *sent)
{
    send_metadata(r, only, sent);
    if (only)
        g_ptr_array_add(sent, topic_configs_send(r, &only, 1));
    else if (r->connection.kraft && !r->wants_names)
        send_fenced_brokers(r, sent);
}

void send_bare_topic(struct reader *r, const char *only, sent_requests *sent)
{
    send_metadata(r, only, sent);
}

/* In ZooKeeper mode, a broker that has just started is told of the other brokers before it is told of any topic. So an
 * empty list counts only if no broker has a topic a moment later. Returns the request to use. */
static Request *confirm_no_topics(struct reader *r, Request *empty, sent_requests *sent)
{
    enum { PAUSE_US = 100000 };
    struct connection *c = &r->connection;
    g_autoptr(GPtrArray) shown = mirror_children(r->config.mirror, PART_TOPIC_CONFIGS);
    int32_t chosen = c->broker;
    if (r->loaded && (!shown || shown->len == 0))
        return empty;
    if (r->loaded)
        g_usleep(PAUSE_US);
    for (guint i = 0; i < c->brokers->len; i++) {
        c->broker = g_array_index(c->brokers, struct broker_address, i).id;
        Request *other = send_metadata(r, NULL, sent);
        const struct MetadataResponse *m = connection_wait(c, other);
        if (m && m->Topics.n > 0)
            return other;
    }
    c->broker = chosen;
    return empty;
}

/* For the topics of the commit that begins at `from`. NULL: none needs its configuration. */
static Request *ask_configs(struct reader *r, const struct MetadataResponse *m, int32_t from, const char *only)
{
    const char *names[TOPICS_PER_COMMIT];
    guint n = 0;
    if (r->skips_configs && !only)
        return NULL;
    for (int32_t i = from; i < MIN(m->Topics.n, from + TOPICS_PER_COMMIT); i++) {
        const Topic *t = &m->Topics.items[i];
        g_autofree char *path = is_described(t) ? path_join(PART_TOPIC_CONFIGS, t->Name) : NULL;
        g_autoptr(Bytes) shown = path ? lookup_data(r->config.mirror, path) : NULL;
        if (path && ((!shown && !r->skips_configs) || g_strcmp0(only, t->Name) == 0))
            names[n++] = t->Name;
    }
    return n > 0 ? topic_configs_send(r, names, n) : NULL;
}

/* A new topic appears together with its configuration. The broker describes later slices while one is applied. */
static int set_topics(
        struct reader *r, const struct MetadataResponse *m, const char *only, bool fresh_moves, char **ret_why)
{
    GQueue ahead = G_QUEUE_INIT;
    int err = 0;
    for (int32_t from = 0, asked = 0; from < m->Topics.n; from += TOPICS_PER_COMMIT) {
        for (; asked < m->Topics.n && ahead.length < REQUESTS_AHEAD; asked += TOPICS_PER_COMMIT)
            g_queue_push_tail(&ahead, ask_configs(r, m, asked, only));
        g_autoptr(Request) configs = g_queue_pop_head(&ahead);
        for (int32_t i = from; i < MIN(m->Topics.n, from + TOPICS_PER_COMMIT); i++)
            if (is_described(&m->Topics.items[i]))
                set_topic(r, &m->Topics.items[i], fresh_moves);
        if (!configs && !r->skips_configs)
            continue;
        if (configs && topic_configs_receive(r, configs, only && err == 0 ? ret_why : NULL) != 0 && only)
            err = ETIMEDOUT;
        update_publish(&r->update);
    }
    return err;
}

static int set_one_topic(
        struct reader *r, const struct MetadataResponse *m, Request *configs, bool fresh_moves, char **ret_why)
{
    if (m->Topics.n != 1 || !is_described(m->Topics.items))
        return 0;
    set_topic(r, m->Topics.items, fresh_moves);
    return configs ? topic_configs_receive(r, configs, ret_why) : 0;
}

/* In a commit of its own, so that a new topic of the same name has new nodes. */
static void remove_topics(struct reader *r, const struct MetadataResponse *m, const char *only)
{
    g_autoptr(GPtrArray) shown = only ? NULL : mirror_children(r->config.mirror, PART_TOPICS);
    guint staged = g_hash_table_size(r->update.nodes);
    if (only)
        remove_if_gone(r, m, only);
    for (guint i = 0; shown && i < shown->len; i++)
        remove_if_gone(r, m, shown->pdata[i]);
    if (g_hash_table_size(r->update.nodes) > staged)
        update_publish(&r->update);
}

static void tidy_response(const struct MetadataResponse *m)
{
    WIRE_SORT(m->Topics, compare_topics);
    WIRE_FOREACH (t, m->Topics) {
        WIRE_SORT(t->Partitions, compare_partitions);
        if (t->ErrorCode == KERR_NONE && t->Partitions.n <= 0) /* it would count as a topic without messages */
            t->ErrorCode = KERR_LEADER_NOT_AVAILABLE;
    }
}

int read_topics(struct reader *r, const char *only, sent_requests *sent, bool fresh_moves, char **ret_why)
{
    Request *request = sent_find(sent, &MetadataRequest_message);
    if (!connection_wait(&r->connection, request) && only && request->err == EOPNOTSUPP)
        connection_wait(&r->connection, request = send_metadata(r, NULL, sent));
    const struct MetadataResponse *m = request->response;
    if (m && !only && !r->connection.kraft && m->Topics.n <= 0 && m->Brokers.n > 0) {
        request = confirm_no_topics(r, request, sent);
        m = request->response;
    }
    if (!m || connection_learn(&r->connection, m, &request->why) != 0)
        return explain(ETIMEDOUT, ret_why, "%s", request->why);
    bool all = ((struct MetadataRequest *)request->body)->Topics.n < 0;
    tidy_response(m);
    remove_topics(r, m, all ? NULL : only);
    if (all)
        g_hash_table_remove_all(r->known);
    if (all && only && r->connection.kraft)
        send_fenced_brokers(r, sent);
    read_brokers(r, m, sent_find(sent, &DescribeClusterRequest_message));
    int64_t work_us = r->connection.work_us;
    int err = 0;
    if (all)
        err = set_topics(r, m, only, fresh_moves, ret_why);
    else
        err = set_one_topic(r, m, sent_find(sent, &DescribeConfigsRequest_message), fresh_moves, ret_why);
    r->connection.work_us = work_us; /* the next poll will not repeat the requests for new topics */
    if (all)
        r->has_all_topics = true;
    if (all && r->connection.kraft && !r->wants_names)
        read_eligible_leaders(r, m);
    WIRE_FOREACH (t, m->Topics) {
        g_autofree char *path = t->Name ? path_join(PART_TOPICS, t->Name) : g_strdup(PART_TOPICS);
        int result = request_check(request, t->ErrorCode, NULL);
        if (all)
            omission_note(r, path, result == ENOENT ? 0 : result, request->why);
        else if (err == 0 && result == EACCES)
            err = explain(EACCES, ret_why, "this user may not describe topic %s, if it exists", only);
    }
    return err;
}

/* ---- topics that are read by their names ---- */

void send_named_topics(struct reader *r, const GPtrArray *names, sent_requests *sent)
{
    Request *request = metadata_request();
    for (guint i = 0; i < names->len; i++)
        metadata_add_topic(request, r->config.mirror, names->pdata[i]);
    reader_send(r, sent, request, CLIENT_LARGE_RESPONSE);
}

int read_named_topics(struct reader *r, Request *request, char **ret_why)
{
    const struct MetadataResponse *m = connection_wait(&r->connection, request);
    if (!m && request->err == EOPNOTSUPP) {
        g_autoptr(GPtrArray) sent = request_list_new();
        send_topics(r, NULL, sent);
        return read_topics(r, NULL, sent, /* fresh_moves= */ false, ret_why);
    }
    if (!m || connection_learn(&r->connection, m, &request->why) != 0)
        return explain(ETIMEDOUT, ret_why, "%s", request->why);
    tidy_response(m);
    WIRE_FOREACH (t, m->Topics)
        if (t->Name && path_valid_name(t->Name))
            remove_if_gone(r, m, t->Name);
    update_publish(&r->update); /* A new topic of the same name must get new nodes. */
    read_brokers(r, m, NULL);
    return set_topics(r, m, NULL, /* fresh_moves= */ false, ret_why);
}
