/* A request that fails must give no all-clear, no false alarm, and no row that outlasts the failure. */
#include <errno.h>
#include "controller/remote/client/messages.h"
#include "tests/unit/diagnosis/health/problems.h"

enum fault { LOST, UNSUPPORTED, REFUSED, BUSY, OMITTED, FAULTS };
static const char *const fault_names[] = {"lost", "unsupported", "refused", "busy", "omitted"};

/* Some requests serve several purposes. */
enum purpose { ANY, TOPIC_CONFIGS, BROKER_CONFIGS, START, END, STABLE, BY_TIME };

/* A refusal names the permission that is missing. */
enum {
    ON_TOPIC = KERR_TOPIC_AUTHORIZATION_FAILED,
    ON_GROUP = KERR_GROUP_AUTHORIZATION_FAILED,
    ON_CLUSTER = KERR_CLUSTER_AUTHORIZATION_FAILED,
};

struct failing_request {
    const struct wire_message *request;
    enum purpose purpose;
    /* The path to the struct with the error code. OMITTED empties the last array. Without one, an empty response is a
     * valid one. */
    const char *arrays[2];
    int refusal;
    const char *unknown; /* This rule cannot be checked. */
    const char *alarm;   /* If there is no response, that is itself this problem. */
};

static const struct failing_request requests[] = {
        {&MetadataRequest_message, ANY, {"Topics"}, ON_TOPIC, "partition-offline", "cluster-unreachable"},
        {&DescribeLogDirsRequest_message, ANY, {"Results"}, ON_CLUSTER, "disk-full", "broker-unreachable"},
        {&DescribeConfigsRequest_message, TOPIC_CONFIGS, {"Results"}, ON_TOPIC, "partition-under-min-isr", NULL},
        {&DescribeConfigsRequest_message, BROKER_CONFIGS, {"Results"}, ON_CLUSTER, "throttle-unused", NULL},
        {&ListPartitionReassignmentsRequest_message, ANY, {0}, ON_CLUSTER, "move-stuck", NULL},
        {&DescribeQuorumRequest_message, ANY, {"Topics", "Partitions"}, ON_CLUSTER, "voter-absent", NULL},
        {&ListGroupsRequest_message, ANY, {0}, ON_CLUSTER, "group-stopped", NULL},
        {&DescribeGroupsRequest_message, ANY, {"Groups"}, ON_GROUP, "group-behind", NULL},
        {&OffsetFetchRequest_message, ANY, {"Groups"}, ON_GROUP, "group-stopped", NULL},
        {&ListOffsetsRequest_message, START, {"Topics", "Partitions"}, ON_TOPIC, "group-overrun", NULL},
        {&ListOffsetsRequest_message, END, {"Topics", "Partitions"}, ON_TOPIC, "group-stopped", NULL},
        {&ListOffsetsRequest_message, BY_TIME, {"Topics", "Partitions"}, ON_TOPIC, "group-stopped", NULL},
};
static const struct failing_request last_stable = {
        &ListOffsetsRequest_message, STABLE, {"Topics", "Partitions"}, ON_TOPIC, "transaction-open", NULL};

static const struct failing_request *failing;
static enum fault fault;

static enum purpose purpose_of(const struct fake_call *c)
{
    enum { EARLIEST = -2 };
    if (c->request == &DescribeConfigsRequest_message) {
        const struct DescribeConfigsRequest *configs = c->body;
        return configs->Resources.items->ResourceType == RESOURCE_TOPIC ? TOPIC_CONFIGS : BROKER_CONFIGS;
    }
    const struct ListOffsetsRequest *offsets = c->body;
    if (c->request != &ListOffsetsRequest_message || strcmp(offsets->Topics.items->Name, "t") != 0)
        return ANY;
    int64_t timestamp = offsets->Topics.items->Partitions.items->Timestamp;
    if (timestamp > 0)
        return BY_TIME;
    if (timestamp == EARLIEST)
        return START;
    return offsets->IsolationLevel != 0 ? STABLE : END;
}

static void spoil(const struct wire_struct *type, char *body, int depth)
{
    int last = (failing->arrays[0] != NULL) + (failing->arrays[1] != NULL);
    /* An error of a single log dir means that it is offline. */
    if (failing->request == &DescribeLogDirsRequest_message && fault != OMITTED)
        last = 0;
    const struct wire_field *f = type->fields;
    while (g_strcmp0(f->name, depth == last ? "ErrorCode" : failing->arrays[depth]) != 0)
        f++;
    void *field = body + f->offset;
    if (depth == last) {
        *(int16_t *)field = (int16_t)(fault == REFUSED ? failing->refusal : KERR_NOT_LEADER_OR_FOLLOWER);
        return;
    }
    WIRE_ARRAY(char) *array = field;
    if (fault == OMITTED && depth + 1 == last)
        array->n = 0;
    for (int32_t i = 0; i < array->n; i++)
        spoil(f->of, array->items + i * f->of->size, depth + 1);
}

static void inject(struct fake_call *c)
{
    if (c->request != failing->request || purpose_of(c) != failing->purpose)
        return;
    if (fault == LOST || fault == UNSUPPORTED)
        c->err = fault == LOST ? ETIMEDOUT : EOPNOTSUPP;
    else
        spoil(wire_find(&kafka_responses, c->request->number)->body, c->response, 0);
}

/* `before` has the rows that there are without the fault. */
static bool is_honest(const char *rows, const char *before)
{
    if (failing->alarm && fault <= UNSUPPORTED && strstr(rows, fake_format("critical %s ", failing->alarm)))
        return true;
    return g_str_has_prefix(rows, fake_format("%s%sunknown ", before, *before ? ", " : "")) &&
           strstr(rows, fake_format("unknown %s ", failing->unknown));
}

static void try_faults(const struct failing_request *request, const char *before)
{
    failing = request;
    for (fault = 0; fault < (request->arrays[0] ? FAULTS : OMITTED); fault++) {
        fake.after = inject;
        const char *table = fs_read(PROBLEMS);
        fake.after = NULL;
        if (!is_honest(rows_of(table), before))
            fail_msg("%s for %s is %s, and the table has:\n%s", request->request->name, request->unknown,
                    fault_names[fault], table);
        assert_problems(before, "");
    }
}

/* The lag is young and the throttle has no rate, so every request is needed to show that they are harmless. */
static void test_each_request_fails_in_each_way(void **state)
{
    commit_in_one("g", 0, 50);
    fake_partition("t", 0)->recent = 50;
    fake_set_config("topics/t", THROTTLED_REPLICAS, "*");
    for (size_t i = 0; i < G_N_ELEMENTS(requests); i++)
        try_faults(&requests[i], "");
}

static void test_the_last_stable_offset_is_unknown(void **state)
{
    commit_in_one("g", 0, 50);
    try_faults(&last_stable, "warning group-stopped g");
}

/* ---- a single lost response ---- */

static int countdown;

static void lose_one(struct fake_call *c)
{
    if (countdown-- == 0)
        c->err = ETIMEDOUT;
}

static void test_no_single_lost_response_hides_a_problem(void **state)
{
    static const char *const rules[] = {" partition-under-min-isr ", " partition-under-replicated ",
            " throttle-unused ", " group-overrun ", " transaction-open ", " group-stopped "};
    struct fake_partition *p = fake_partition("t", 1);
    p->isr = "2";
    p->start = p->unstable = 20;
    fake_commit("g", "t", 1, 10);
    fake_set_config("files/2", MIN_ISR, "2");
    fake_set_config("topics/t", THROTTLED_REPLICAS, "*");
    fake_set_config("brokers/3", THROTTLED_RATE, "1000");
    fake.before = lose_one;
    int lost = 0;
    do {
        countdown = lost++;
        const char *table = fs_read(PROBLEMS);
        for (size_t i = 0; i < G_N_ELEMENTS(rules); i++)
            if (!strstr(rows_of(table), rules[i]))
                fail_msg("without response %d, there is no row for%sin:\n%s", lost, rules[i], table);
    } while (countdown < 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_each_request_fails_in_each_way),
            FAKE_TEST(test_the_last_stable_offset_is_unknown),
            FAKE_TEST(test_no_single_lost_response_hides_a_problem),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
