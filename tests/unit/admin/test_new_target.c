/* A new target for a running move on KRaft: the release and the ISR decide whether a cancellation is sent first. */
#include "controller/kafka/lookup.h"
#include "tests/unit/admin/scripted_broker.h"

#define CREATE_TOPICS_FROM(version) "{'ApiKeys':[{'ApiKey':19,'MinVersion':" version ",'MaxVersion':7}]}"
#define KAFKA_3 CREATE_TOPICS_FROM("0")
#define KAFKA_4 CREATE_TOPICS_FROM("2")
#define TOPIC(replicas, adding)                                                                                        \
    "{'version':3,'topic_id':'" ID_A "','partitions':{'0':[" replicas "]},'adding_replicas':{" adding                  \
    "},'removing_replicas':{}}"

/* The move from 1 to 1,2,3 gets the target 1,2. */
static const struct trial {
    const char *name;
    const char *versions; /* the response to ApiVersions; NULL: none */
    const char *isr;
    const char *requests;
    int err;
    const char *reason;
} trials[] = {
        {"Kafka 3 keeps a finished copy", KAFKA_3, "1,2", "move ", 0, ""},
        {"Kafka 4 needs a cancel", KAFKA_4, "1,2", "cancel move ", 0, "*copied again"},
        {"a cancel that costs nothing is always sent", KAFKA_3, "1", "cancel move ", 0, ""},
        {"a refusal after the cancel is partly done", KAFKA_4, "1", "cancel move ", EINVAL,
                "*a part of the change was applied*"},
        {"no cancel deletes the only in-sync replica", KAFKA_4, "2", "", EBUSY, "*could lose messages*"},
        {"no response tells the release", NULL, "1,2", "", ETIMEDOUT, "nothing was changed*"},
        {"an error tells no release", "{'ErrorCode':35}", "1,2", "", ETIMEDOUT, "nothing was changed*"},
};

static const struct trial *trial;
static GString *sent;

void __wrap_client_ask(struct client *c, struct client_question *q);
void __wrap_client_ask(struct client *c, struct client_question *q)
{
    q->sent = true;
    if (q->request == &AlterPartitionReassignmentsRequest_message) {
        const struct AlterPartitionReassignmentsRequest *body = ((Request *)q)->body;
        bool cancels = body->Topics.items[0].Partitions.items[0].Replicas.n < 0;
        g_string_append(sent, cancels ? "cancel " : "move ");
        respond(q, "{'Responses':[{'Name':'one','Partitions':[{'PartitionIndex':0,'ErrorCode':$1}]}]}",
                !cancels && trial->err == EINVAL ? KERR_INVALID_REPLICA_ASSIGNMENT : KERR_NONE, 0);
    } else if (q->request == &MetadataRequest_message || q->request == &DescribeConfigsRequest_message) {
        respond(q, "{}", 0, 0);
    } else if (trial->versions) {
        respond(q, trial->versions, 0, 0);
    } else {
        q->answer(q, NULL, ETIMEDOUT, "scripted");
    }
}

struct reading __wrap_poller_read(struct poller *poller, const char *path, int64_t deadline_ms)
{
    if (g_str_has_suffix(sent->str, "move "))
        put(T "one", TOPIC("1,2", ""));
    return (struct reading){.connected = true, .broker = 1};
}

void __wrap_poller_await_moves(struct poller *p, const GArray *moves)
{
}

static int begin(void **state)
{
    trial = *state;
    scripted_begin();
    g_autofree char *leader =
            g_strdup_printf("{'leader':%c,'leader_epoch':0,'controller_epoch':1,'isr':[%s]}", *trial->isr, trial->isr);
    put(DIALECT_KRAFT, NULL);
    put(T "one", TOPIC("1,2,3", "'0':[2,3]"));
    put(T "one/partitions", NULL);
    put(T "one/partitions/0", NULL);
    put(T "one/partitions/0/state", leader);
    return 0;
}

static void test_trial(void **state)
{
    g_autoptr(GString) requests = sent = g_string_new(NULL);
    g_autofree char *text = json("{'version':1,'partitions':[{'topic':'one','partition':0,'replicas':[1,2]}]}");
    g_autoptr(Bytes) value = bytes_from_string(text);
    const struct request request = {.type = REQ_CREATE, .path = REASSIGN_PARTITIONS, .value = value, .mode = 0666};
    struct plan plan;
    actions_plan(&actions, &request, &plan);
    assert_matches("reason", plan.reason ? plan.reason : "", trial->reason);
    assert_int_equal(plan.err, trial->err);
    assert_string_equal(requests->str, trial->requests);
    plan_clear(&plan);

    char errors[JOURNAL_BYTES] = "";
    uint64_t position = 0;
    journal_read(actions.admin.errors, &position, errors, sizeof errors - 1);
    assert_int_equal(strstr(errors, "one-0: its earlier move was cancelled") != NULL, trial->err == EINVAL);
}

int main(void)
{
    struct CMUnitTest tests[G_N_ELEMENTS(trials)];
    for (size_t i = 0; i < G_N_ELEMENTS(trials); i++)
        tests[i] = (struct CMUnitTest){trials[i].name, test_trial, begin, scripted_end, (void *)&trials[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
