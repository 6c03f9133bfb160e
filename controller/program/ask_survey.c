#include "controller/program/ask_survey.h"

#include <string.h>
#include "controller/remote/client/messages.h"
#include "controller/remote/client/refusals.h"
#include "controller/kafka/lookup.h"
#include "fs/base/text.h"

enum { BROKERS_AT_ONCE = 8 };

struct asking {
    struct client *client;
    struct mirror *tree;
    const GPtrArray *local;
    struct survey *survey;
    GHashTable *failures; /* maps a failure, such as "logs (no response", to its brokers, such as "1,2" */
};

static const char *why_unanswered(const Request *r)
{
    return r->err == EOPNOTSUPP ? "not offered" : "no response";
}

/* Adds the request's broker to `failures`. Brokers with the same failure share an entry, to keep the report short. */
static void note_failure(const struct asking *a, const Request *r, const char *what, int code)
{
    const char *why = r->response ? kafka_error_name(code) : why_unanswered(r);
    char *key = g_strdup_printf("%s (%s", what, why);
    const char *others = g_hash_table_lookup(a->failures, key);
    g_hash_table_replace(
            a->failures, key, g_strdup_printf("%s%s%d", others ? others : "", others ? "," : "", r->broker));
}

/* Returns whether one of the broker's log dirs was read on this machine. Only a log dir with a cluster id counts,
 * because any other was not read, or may belong to another cluster. */
static bool has_local_log_dirs(const GPtrArray *local, int32_t broker)
{
    for (guint b = 0; b < local->len; b++) {
        const struct check_broker *known = local->pdata[b];
        guint identified = 0;
        for (guint i = 0; i < known->log_dirs->len; i++)
            identified += ((const struct check_log_dir *)known->log_dirs->pdata[i])->cluster_id != NULL;
        if (known->config->broker_id == broker && identified > 0)
            return true;
    }
    return false;
}

static Request *all_logs_request(void)
{
    Request *r = request_new(&DescribeLogDirsRequest_message, 0);
    ((struct DescribeLogDirsRequest *)r->body)->Topics.n = -1;
    r->question.timeout_ms = CLIENT_LARGE_RESPONSE;
    return r;
}

/* Adds the reported logs to `dir`, except future logs (which are moving between log dirs) and KRaft's metadata log. */
static void add_logs(struct check_log_dir *dir, const struct DescribeLogDirsResponse_DescribeLogDirsResult *told)
{
    WIRE_FOREACH (t, told->Topics) {
        WIRE_FOREACH (p, t->Partitions) {
            g_autofree char *name = partition_name(t->Name, p->PartitionIndex);
            if (!p->IsFutureKey && strcmp(t->Name, "__cluster_metadata") != 0)
                check_log_dir_add(dir, name, t->Name, p->PartitionIndex, NULL, /* is_stray= */ false);
        }
    }
}

static void read_logs(const struct asking *a, struct surveyed_broker *broker, const Request *r)
{
    const struct DescribeLogDirsResponse *response = r->response;
    int code = response ? log_dirs_error(response) : KERR_NONE;
    if (!response || code != KERR_NONE) {
        note_failure(a, r, "logs", code);
        return;
    }
    WIRE_FOREACH (dir, response->Results) {
        if (dir->ErrorCode != KERR_NONE)
            survey_add_unseen(a->survey, "log dir %s of broker %d (it is offline)", dir->LogDir, broker->id);
        else if (!log_dir_is_remote(dir->LogDir))
            add_logs(check_log_dirs_add(broker->log_dirs, dir->LogDir), dir);
    }
}

static void read_cache(const struct asking *a, struct surveyed_broker *broker, const Request *r)
{
    const struct MetadataResponse *response = r->response;
    if (!response) {
        note_failure(a, r, "metadata caches", KERR_NONE);
        return;
    }
    broker->has_cache = true;
    WIRE_FOREACH (t, response->Topics)
        if (t->Name && !topic_name_why_bad(t->Name) && t->Partitions.n > 0)
            g_ptr_array_add(broker->cached_topics, g_strdup(t->Name));
}

/* Asks `n` brokers at once for their logs and cached topics. The caller keeps `n` small, as responses can be large. */
static void survey_brokers(const struct asking *a, const int32_t *ids, guint n)
{
    g_autoptr(GPtrArray) logs = request_list_new(), caches = request_list_new();
    struct permissions permissions = {0};
    bool has_caches = !dialect_of(a->tree).kraft; /* Skip KRaft's caches, which only repeat the metadata log. */
    for (guint i = 0; i < n; i++) {
        g_ptr_array_add(logs, has_local_log_dirs(a->local, ids[i]) ? NULL : all_logs_request());
        g_ptr_array_add(caches, has_caches ? all_topics_request() : NULL);
        if (logs->pdata[i])
            request_send_to(logs->pdata[i], a->client, a->tree, ids[i]);
        if (caches->pdata[i])
            request_send_to(caches->pdata[i], a->client, a->tree, ids[i]);
    }
    for (guint i = 0; i < n; i++) {
        struct surveyed_broker *broker = survey_add_broker(a->survey, ids[i]);
        if (logs->pdata[i]) {
            request_wait_offered(logs->pdata[i], a->client, &permissions);
            read_logs(a, broker, logs->pdata[i]);
        }
        if (caches->pdata[i]) {
            request_wait(caches->pdata[i]);
            read_cache(a, broker, caches->pdata[i]);
        }
    }
}

void ask_survey(struct client *client, struct mirror *tree, const GPtrArray *local, struct survey *survey)
{
    g_autoptr(GArray) ids = lookup_brokers(tree);
    g_autoptr(GHashTable) failures = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    const struct asking a = {client, tree, local, survey, failures};
    survey->has_asked = true;
    for (guint i = 0; i < ids->len; i += BROKERS_AT_ONCE)
        survey_brokers(&a, &g_array_index(ids, int32_t, i), MIN(ids->len - i, BROKERS_AT_ONCE));
    g_autoptr(GPtrArray) kinds = text_sorted_keys(failures);
    for (guint i = 0; i < kinds->len; i++) {
        const char *kind = kinds->pdata[i], *brokers = g_hash_table_lookup(failures, kind);
        survey_add_unseen(survey, "%s: broker%s %s)", kind, strchr(brokers, ',') ? "s" : "", brokers);
    }
}

static void note_result(struct named_topic *t, int code)
{
    if (code == KERR_UNKNOWN_TOPIC_OR_PARTITION)
        t->is_unknown = true;
    else if (code == KERR_NONE || code == KERR_LEADER_NOT_AVAILABLE)
        t->is_described = true;
    else if (code == KERR_TOPIC_AUTHORIZATION_FAILED) /* Kafka says this whether or not the topic exists. */
        t->doubt = "this user lacks the Describe permission";
    else
        t->doubt = kafka_error_name(code);
}

/* Records what one broker says about each requested topic. If a broker that has reported logs says nothing, the topic
 * is in doubt, because that broker may be the first to know of a new topic. A response without brokers is ignored: in
 * ZooKeeper mode, a broker that has just started lists none, and calls every topic unknown. */
static void read_named_topics(struct survey *survey, const struct surveyed_broker *broker, Request *r)
{
    const struct MetadataRequest *request = r->body;
    const struct MetadataResponse *response = request_wait(r);
    g_autoptr(GHashTable) results = g_hash_table_new(g_str_hash, g_str_equal);
    if (response && response->Brokers.n > 0)
        WIRE_FOREACH (told, response->Topics)
            if (told->Name)
                g_hash_table_insert(results, (char *)told->Name, told);
    WIRE_FOREACH (wanted, request->Topics) {
        const struct MetadataResponseTopic *told = g_hash_table_lookup(results, wanted->Name);
        struct named_topic *t = survey_name_topic(survey, wanted->Name);
        if (told)
            note_result(t, told->ErrorCode);
        else if (broker->log_dirs->len > 0 && !t->doubt)
            t->doubt = why_unanswered(r);
    }
}

static void ask_each_broker(const struct asking *a, const GPtrArray *topics)
{
    const GPtrArray *brokers = a->survey->brokers;
    for (guint first = 0; topics->len > 0 && first < brokers->len; first += BROKERS_AT_ONCE) {
        g_autoptr(GPtrArray) requests = request_list_new();
        for (guint b = first; b < MIN(brokers->len, first + BROKERS_AT_ONCE); b++) {
            Request *r = metadata_request();
            for (guint i = 0; i < topics->len; i++)
                metadata_add_topic(r, a->tree, topics->pdata[i]);
            request_send_to(r, a->client, a->tree, ((const struct surveyed_broker *)brokers->pdata[b])->id);
            g_ptr_array_add(requests, r);
        }
        for (guint i = 0; i < requests->len; i++)
            read_named_topics(a->survey, brokers->pdata[first + i], requests->pdata[i]);
    }
}

/* Returns why Metadata requests must not name topics, or NULL if they may. It asks for a topic that does not exist, to
 * detect a server that creates every named topic, and so would revive deleted ones (client/auto_creation.h). */
static const char *why_names_are_unsafe(const struct asking *a)
{
    const char *why = "no response";
    for (guint b = 0; b < a->survey->brokers->len; b++) {
        const struct surveyed_broker *broker = a->survey->brokers->pdata[b];
        g_autoptr(Request) r = access_probe_request(a->tree);
        request_send_to(r, a->client, a->tree, broker->id);
        if (request_wait(r))
            return client_names_no_topics(a->client) ? "this server creates the topics that a request names" : NULL;
        why = why_unanswered(r);
    }
    return why;
}

void ask_by_name(struct client *client, struct mirror *tree, const GPtrArray *topics, struct survey *survey)
{
    const struct asking a = {.client = client, .tree = tree, .survey = survey};
    const char *why = topics->len > 0 ? why_names_are_unsafe(&a) : NULL;
    g_autoptr(GPtrArray) names = g_ptr_array_new();
    for (guint i = 0; i < topics->len; i++) {
        struct named_topic *t = survey_name_topic(survey, topics->pdata[i]);
        /* Internal topics are skipped: a service may call them unknown, and Kafka before 2.8 would create them. */
        t->doubt = lookup_is_internal(topics->pdata[i]) ? "a service can hide internal topics" : why;
        if (!t->doubt)
            g_ptr_array_add(names, topics->pdata[i]);
    }
    ask_each_broker(&a, names);
}
