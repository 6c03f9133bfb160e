/* The real operations on a polled cluster. Each request fails in each way; the outcome, record and undo are checked. */
#include "controller/kafka/lookup.h"
#include "tests/unit/admin/scripted_broker.h"

/* JSON has ' for " in this file. */
#define TOPIC(id, partitions)                                                                                          \
    "{'version':3,'topic_id':'" id "','partitions':{" partitions "},'adding_replicas':{},'removing_replicas':{}}"
#define CONFIG(pairs) "{'version':1,'config':{" pairs "}}"
#define ACL(user) "{'principal':'User:" user "','permissionType':'Allow','operation':'Read','host':'*'}"
#define ACLS(entries) "{'version':1,'acls':[" entries "]}"
#define LEADER(id) "{'leader':" id ",'leader_epoch':0,'controller_epoch':1,'isr':[1,2]}"
#define LEFT_OUT(why) "# not undone: " why "\n*"
#define MOVE_BACK(partition, from, to)                                                                                 \
    "if has brokers/topics/one/.data " ID_A " && target one " partition " '" from "'\nthen move one " partition        \
    " '" to "'\nelse target one " partition " '" to "' || skipped one-" partition "\nfi\n"
#define REASSIGN "reassign \"$late_throttle\" \"$late_max_moves\"\n\nreport_throttle\n"

struct operation_case {
    const char *name;
    enum request_type type;
    const char *path, *value;
    struct exchange {
        const struct wire_message *request;
        const char *response; /* $1 and $2 are the error codes of the parts */
    } exchanges[2];
    /* Either each request has one part, or one request has both. */
    struct change_part {
        const char *path, *data; /* how the tree shows it; no data: the node is gone */
        const char *name;
    } parts[2];
    const char *undo, *undo_of_first; /* globs */
};

static const struct operation_case operations[] = {
        {"create topic", REQ_CREATE, T "new", "{'partitions':{'0':[1,2]}}",
                {{&CreateTopicsRequest_message, "{'Topics':[{'Name':'new','ErrorCode':$1}]}"}},
                {{T "new", .data = TOPIC(ID_B, "'0':[1,2]")}},
                .undo = LEFT_OUT("it would delete a topic\n# mkdir admin/delete_topics/new")},
        {"add partitions", REQ_SET, T "two", TOPIC(ID_B, "'0':[1,2],'1':[2,3]"),
                {{&CreatePartitionsRequest_message, "{'Results':[{'Name':'two','ErrorCode':$1}]}"}},
                {{T "two", .data = TOPIC(ID_B, "'0':[1,2],'1':[2,3]")}},
                .undo = LEFT_OUT("partitions cannot be removed")},
        {"delete topics", REQ_SET, "/admin/delete_topics", "{'version':1,'topics':['two','three']}",
                {{&DeleteTopicsRequest_message,
                        "{'Responses':[{'Name':'two','ErrorCode':$1},{'Name':'three','ErrorCode':$2}]}"}},
                {{T "two", NULL, "two"}, {T "three", NULL, "three"}},
                .undo = LEFT_OUT("a deletion cannot be cancelled*"),
                .undo_of_first = LEFT_OUT("a deletion cannot be cancelled*")},
        {"topic config", REQ_SET, "/config/topics/one", CONFIG("'segment.ms':'2000'"),
                {{&IncrementalAlterConfigsRequest_message, "{'Responses':[{'ErrorCode':$1}]}"}},
                {{"/config/topics/one", .data = CONFIG("'segment.ms':'2000'")}},
                .undo = "if has config/topics/one *2000*\nthen echo segment.ms=1000 >> config/topics/one ||*\nfi\n"},
        {"quota", REQ_SET, "/config/clients/app", CONFIG("'producer_byte_rate':'2000'"),
                {{&AlterClientQuotasRequest_message, "{'Entries':[{'ErrorCode':$1}]}"}},
                {{"/config/clients/app", .data = CONFIG("'producer_byte_rate':'2000'")}},
                .undo = "if has config/clients/app *2000*\nthen echo producer_byte_rate=1000 >> config/clients/app "
                        "||*\nfi\n"},
        {"ACLs", REQ_SET, "/kafka-acl/Topic/one", ACLS(ACL("bob")),
                {{&CreateAclsRequest_message, "{'Results':[{'ErrorCode':$1}]}"},
                        {&DeleteAclsRequest_message, "{'FilterResults':[{'ErrorCode':$1}]}"}},
                {{"/kafka-acl/Topic/one", .data = ACLS(ACL("alice") "," ACL("bob"))},
                        {"/kafka-acl/Topic/one", .data = ACLS(ACL("bob"))}},
                .undo = "*" LEFT_OUT(
                        "it would add an Allow entry\n# printf *User:alice* >> kafka-acl/Topic/one") "*User:bob*",
                .undo_of_first = "remove_acl kafka-acl/Topic/one *User:bob*User:bob'\n"},
        {"reassign", REQ_CREATE, REASSIGN_PARTITIONS,
                "{'version':1,'partitions':[{'topic':'one','partition':0,'replicas':[1,3]},"
                "{'topic':'one','partition':1,'replicas':[2,3]}]}",
                {{&AlterPartitionReassignmentsRequest_message,
                        "{'Responses':[{'Name':'one','Partitions':[{'PartitionIndex':0,'ErrorCode':$1},"
                        "{'PartitionIndex':1,'ErrorCode':$2}]}]}"}},
                {{T "one", TOPIC(ID_A, "'0':[1,3],'1':[1,2]"), "one-0"},
                        {T "one", TOPIC(ID_A, "'0':[1,3],'1':[2,3]"), "one-1"}},
                .undo = MOVE_BACK("0", "[1,3]", "[1,2]") MOVE_BACK("1", "[2,3]", "[1,2]") REASSIGN,
                .undo_of_first = MOVE_BACK("0", "[1,3]", "[1,2]") REASSIGN},
        {"elect", REQ_CREATE, PREFERRED_ELECTION,
                "{'version':1,'partitions':[{'topic':'one','partition':0},{'topic':'one','partition':1}]}",
                {{&ElectLeadersRequest_message,
                        "{'ReplicaElectionResults':[{'Topic':'one','PartitionResult':["
                        "{'PartitionId':0,'ErrorCode':$1},{'PartitionId':1,'ErrorCode':$2}]}]}"}},
                {{T "one/partitions/0/state", LEADER("1"), "one-0"},
                        {T "one/partitions/1/state", LEADER("1"), "one-1"}},
                .undo = LEFT_OUT("an election cannot be reverted"),
                .undo_of_first = LEFT_OUT("an election cannot be reverted")},
};

/* There is no client that could have logged in. */
char *__wrap_client_principal(struct client *c, bool *ret_is_certain);
char *__wrap_client_principal(struct client *c, bool *ret_is_certain)
{
    return NULL;
}

enum outcome { DONE, REFUSED, UNKNOWN };

struct fault {
    const char *name;
    enum outcome outcome; /* of the parts that it affects */
    int err;
    enum { CODE, CODE_ONCE, SECOND_CODE, REREAD, UNSENT, SILENCE, NO_RESULTS, AT_EXPIRY } kind;
    int code;
};

static const struct fault faults[] = {
        {"success", DONE, 0, CODE, KERR_NONE},
        {"success when the request's timeout expires", DONE, 0, AT_EXPIRY, KERR_NONE},
        {"the reread fails", REFUSED, ETIMEDOUT, .kind = REREAD},
        {"not sent", REFUSED, ETIMEDOUT, .kind = UNSENT},
        {"no response", UNKNOWN, ETIMEDOUT, .kind = SILENCE},
        {"refused", REFUSED, EACCES, CODE, KERR_CLUSTER_AUTHORIZATION_FAILED},
        {"timed out", UNKNOWN, ETIMEDOUT, CODE, KERR_REQUEST_TIMED_OUT},
        {"no results", UNKNOWN, EIO, .kind = NO_RESULTS},
        {"not the controller once", DONE, 0, CODE_ONCE, KERR_NOT_CONTROLLER},
        {"the second part is refused", REFUSED, EINVAL, SECOND_CODE, KERR_POLICY_VIOLATION},
        {"the second part times out", UNKNOWN, ETIMEDOUT, SECOND_CODE, KERR_REQUEST_TIMED_OUT},
};

struct trial {
    const struct operation_case *op;
    const struct fault *fault;
    int target; /* the exchange that has the fault */
    int asked[2];
    int applied, shown; /* numbers of parts */
    int awaited;        /* calls of await_moves() */
};

static struct trial *trial;

static bool has_both_parts_in_one_request(const struct operation_case *op)
{
    return op->parts[1].path && !op->exchanges[1].request;
}

/* ---- the cluster ---- */

/* Returns how long the broker may delay its response. */
static int broker_timeout_ms(const struct client_question *q)
{
    if (q->request == &CreateTopicsRequest_message)
        return ((const struct CreateTopicsRequest *)q->body)->timeoutMs;
    if (q->request == &CreatePartitionsRequest_message)
        return ((const struct CreatePartitionsRequest *)q->body)->TimeoutMs;
    if (q->request == &DeleteTopicsRequest_message)
        return ((const struct DeleteTopicsRequest *)q->body)->TimeoutMs;
    if (q->request == &ElectLeadersRequest_message)
        return ((const struct ElectLeadersRequest *)q->body)->TimeoutMs;
    return 0;
}

void __wrap_client_ask(struct client *c, struct client_question *q);
void __wrap_client_ask(struct client *c, struct client_question *q)
{
    if (q->request == &ApiVersionsRequest_message || q->request == &MetadataRequest_message ||
            q->request == &DescribeConfigsRequest_message) {
        respond(q, "{}", 0, 0);
        return;
    }
    int i = q->request == trial->op->exchanges[0].request ? 0 : 1;
    const struct exchange *e = &trial->op->exchanges[i];
    if (q->request != e->request)
        fail_msg("unexpected request: %s", q->request->name);
    assert_true(q->writes);
    bool repeated = trial->asked[i]++ > 0;
    bool spared = i != trial->target || (trial->fault->kind == CODE_ONCE && repeated);
    const struct fault *f = spared ? &faults[0] : trial->fault;
    q->sent = f->kind != UNSENT;
    const int round_trip_ms = 150;
    bool is_too_late = f->kind == AT_EXPIRY && broker_timeout_ms(q) + round_trip_ms > q->timeout_ms;
    if (f->kind == UNSENT || f->kind == SILENCE || is_too_late) {
        q->answer(q, NULL, ETIMEDOUT, "scripted");
    } else if (f->kind == NO_RESULTS) {
        respond(q, "{}", 0, 0);
    } else {
        int first = f->kind == SECOND_CODE ? KERR_NONE : f->code;
        trial->applied += (first == KERR_NONE) + (has_both_parts_in_one_request(trial->op) && f->code == KERR_NONE);
        respond(q, e->response, first, f->code);
    }
}

void __wrap_poller_await_moves(struct poller *p, const GArray *moves)
{
    trial->awaited++;
}

struct reading __wrap_poller_read(struct poller *poller, const char *path, int64_t deadline_ms)
{
    if (trial->fault->kind == REREAD)
        return (struct reading){.err = ETIMEDOUT, .why = g_strdup("scripted")};
    while (trial->shown < trial->applied) {
        const struct change_part *p = &trial->op->parts[trial->shown++];
        struct change removal = {.type = NODE_DELETED, .path = p->path};
        if (p->data)
            put(p->path, p->data);
        else
            mirror_apply(mirror, &(struct commit){.changes = &removal, .n_changes = 1});
    }
    return (struct reading){.connected = true, .broker = 1};
}

struct reading __wrap_poller_read_some(struct poller *poller, const char *path, GPtrArray *topics, int64_t deadline_ms);
struct reading __wrap_poller_read_some(struct poller *poller, const char *path, GPtrArray *topics, int64_t deadline_ms)
{
    return __wrap_poller_read(poller, path, deadline_ms);
}

static int begin(void **state)
{
    static const char *const nodes[][2] = {
            {T "one", TOPIC(ID_A, "'0':[1,2],'1':[1,2]")},
            {T "one/partitions", NULL},
            {T "one/partitions/0", NULL},
            {T "one/partitions/0/state", LEADER("2")},
            {T "one/partitions/1", NULL},
            {T "one/partitions/1/state", LEADER("2")},
            {T "two", TOPIC(ID_B, "'0':[1,2]")},
            {T "three", TOPIC("dGhyZWV0aHJlZXRocmVlMw", "'0':[1,2]")},
            {"/config/topics/one", CONFIG("'segment.ms':'1000'")},
            {"/config/clients", NULL},
            {"/config/clients/app", CONFIG("'producer_byte_rate':'1000'")},
            {"/kafka-acl", NULL},
            {"/kafka-acl/Topic", NULL},
            {"/kafka-acl/Topic/one", ACLS(ACL("alice"))},
    };
    trial = *state;
    scripted_begin();
    for (size_t i = 0; i < G_N_ELEMENTS(nodes); i++)
        put(nodes[i][0], nodes[i][1]);
    return 0;
}

/* ---- what is expected ---- */

static bool is_partly_done(const struct trial *t)
{
    return t->fault->outcome != DONE && (t->target == 1 || t->fault->kind == SECOND_CODE);
}

/* Sorted. NULL: the path says it. */
static char *both_names(const struct operation_case *op)
{
    const char *a = op->parts[0].name, *b = op->parts[1].name;
    return !a ? NULL : strcmp(a, b) < 0 ? g_strjoin(", ", a, b, NULL) : g_strjoin(", ", b, a, NULL);
}

static char *expected_record(const struct trial *t)
{
    const struct operation_case *op = t->op;
    bool partly = is_partly_done(t), some = partly || t->fault->outcome == DONE;
    g_autofree char *change = g_strconcat(op->type == REQ_CREATE ? "created " : "changed ", op->path, NULL);
    g_autofree char *both = both_names(op);
    const char *done = partly ? op->parts[0].name : both, *unknown = partly ? op->parts[1].name : both;
    GString *out = g_string_new(NULL);
    if (some)
        g_string_append_printf(out, "%s%s", change, partly ? " in part" : "");
    if (some && done)
        g_string_append_printf(out, " (%s)", done);
    if (t->fault->outcome == UNKNOWN)
        g_string_append_printf(out, "%smay have %s (the outcome is unknown%s%s)", some ? "\n" : "", change,
                unknown ? " for " : "", unknown ? unknown : "");
    return g_string_free(out, FALSE);
}

/* A write is repeated only after NOT_CONTROLLER, and none follows a failure. */
static int expected_requests(const struct trial *t, int exchange)
{
    if (!t->op->exchanges[exchange].request || t->fault->kind == REREAD)
        return 0;
    if (exchange == t->target)
        return t->fault->kind == CODE_ONCE ? 2 : 1;
    return exchange < t->target || t->fault->outcome == DONE;
}

static void test_trial(void **state)
{
    const struct operation_case *op = trial->op;
    const struct fault *f = trial->fault;
    bool partly = is_partly_done(trial);
    g_autofree char *text = json(op->value), *record = expected_record(trial);
    g_autoptr(Bytes) value = bytes_from_string(text);
    const struct request request = {.type = op->type, .path = op->path, .value = value, .mode = 0666, .user = 7};
    struct plan plan;
    actions_plan(&actions, &request, &plan);

    const char *reason = plan.reason ? plan.reason : "";
    if (plan.err != f->err)
        fail_msg("errno %d instead of %d: %s", plan.err, f->err, reason);
    assert_int_equal(plan.type, f->outcome == DONE ? PLAN_TXN : PLAN_REFUSE);
    assert_int_equal(plan.refusal == REFUSAL_FINAL, partly || f->outcome == UNKNOWN);
    assert_int_equal(strstr(reason, "the outcome is unknown") != NULL, f->outcome == UNKNOWN);
    assert_int_equal(strstr(reason, "a part of the change was applied") != NULL, partly);
    assert_true(f->outcome != DONE || plan.carried_out);
    plan_clear(&plan);

    for (int i = 0; i < 2; i++)
        assert_int_equal(trial->asked[i], expected_requests(trial, i));
    assert_int_equal(trial->shown, trial->applied);
    assert_int_equal(trial->awaited, g_str_equal(op->path, REASSIGN_PARTITIONS) && trial->applied > 0);
    /* What may have been applied is undone too. */
    assert_record(record, partly && f->outcome == REFUSED ? op->undo_of_first : op->undo);
}

static bool is_possible(const struct trial *t)
{
    if (!t->op->exchanges[t->target].request)
        return false;
    if (t->fault->kind == SECOND_CODE)
        return has_both_parts_in_one_request(t->op);
    return t->target == 0 || t->fault->kind != REREAD;
}

int main(void)
{
    g_autoptr(GArray) tests = g_array_new(FALSE, FALSE, sizeof(struct CMUnitTest));
    g_autoptr(GPtrArray) memory = g_ptr_array_new_with_free_func(g_free);
    for (size_t i = 0; i < G_N_ELEMENTS(operations); i++)
        for (size_t k = 0; k < 2 * G_N_ELEMENTS(faults); k++) {
            const struct trial t = {.op = &operations[i], .fault = &faults[k / 2], .target = (int)(k % 2)};
            if (!is_possible(&t))
                continue;
            char *name = g_strdup_printf("%s, request %d: %s", t.op->name, t.target + 1, t.fault->name);
            const struct CMUnitTest test = {name, test_trial, begin, scripted_end, g_memdup2(&t, sizeof t)};
            g_array_append_val(tests, test);
            g_ptr_array_add(memory, name);
            g_ptr_array_add(memory, test.initial_state);
        }
    return _cmocka_run_group_tests("operations", (struct CMUnitTest *)tests->data, tests->len, NULL, NULL);
}
