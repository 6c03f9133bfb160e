#include "controller/remote/client/results.h"

#include <string.h>

/* A state that passes is EBUSY, because some readers take EAGAIN for "no data". */
static const struct error_meaning meanings[] = {
        {KERR_NONE, 0, EFFECT_REFUSED, NULL},
        {KERR_ELECTION_NOT_NEEDED, 0, EFFECT_REFUSED, NULL},
        {KERR_NO_REASSIGNMENT_IN_PROGRESS, 0, EFFECT_REFUSED, "the reassignment had already finished"},
        {KERR_CLUSTER_AUTHORIZATION_FAILED, EACCES, EFFECT_REFUSED,
                "this user needs the Describe permission on the cluster"},
        {KERR_GROUP_AUTHORIZATION_FAILED, EACCES, EFFECT_REFUSED,
                "this user needs the Describe permission on the group"},
        {KERR_TOPIC_AUTHORIZATION_FAILED, EACCES, EFFECT_REFUSED,
                "this user needs the Describe permission on each topic involved"},
        {KERR_THROTTLING_QUOTA_EXCEEDED, EAGAIN, EFFECT_NOT_YET, NULL},
        {KERR_NOT_CONTROLLER, EBUSY, EFFECT_NOT_YET, NULL},
        {KERR_COORDINATOR_LOAD_IN_PROGRESS, EBUSY, EFFECT_UNKNOWN, "the coordinator is still loading; try again"},
        {KERR_COORDINATOR_NOT_AVAILABLE, EBUSY, EFFECT_UNKNOWN, "the coordinator is not available; try again"},
        {KERR_NOT_COORDINATOR, EBUSY, EFFECT_UNKNOWN, "the coordinator has changed; try again"},
        {KERR_LEADER_NOT_AVAILABLE, EBUSY, EFFECT_UNKNOWN, "a leader is being elected; try again"},
        {KERR_NOT_LEADER_OR_FOLLOWER, EBUSY, EFFECT_UNKNOWN, "the leader has changed; try again"},
        {/* OFFSET_NOT_AVAILABLE */ 78, EBUSY, EFFECT_UNKNOWN, "the leader is new; try again"},
        {KERR_PREFERRED_LEADER_NOT_AVAILABLE, EBUSY, EFFECT_REFUSED, NULL},
        {KERR_REASSIGNMENT_IN_PROGRESS, EBUSY, EFFECT_REFUSED, NULL},
        {KERR_UNKNOWN_MEMBER_ID, EBUSY, EFFECT_REFUSED, NULL},
        {KERR_ILLEGAL_GENERATION, EBUSY, EFFECT_REFUSED, NULL},
        {KERR_REBALANCE_IN_PROGRESS, EBUSY, EFFECT_REFUSED, NULL},
        {KERR_NON_EMPTY_GROUP, EBUSY, EFFECT_REFUSED, NULL},
        {KERR_GROUP_SUBSCRIBED_TO_TOPIC, EBUSY, EFFECT_REFUSED, NULL},
        {KERR_OFFSET_OUT_OF_RANGE, ERANGE, EFFECT_REFUSED, NULL},
        {KERR_OFFSET_METADATA_TOO_LARGE, EFBIG, EFFECT_REFUSED, NULL},
        {KERR_INVALID_COMMIT_OFFSET_SIZE, EFBIG, EFFECT_REFUSED, NULL},
        {KERR_INVALID_GROUP_ID, EINVAL, EFFECT_REFUSED, NULL},
        {KERR_TOPIC_ALREADY_EXISTS, EEXIST, EFFECT_REFUSED, NULL},
        {KERR_INVALID_CONFIG, EINVAL, EFFECT_REFUSED, NULL},
        {KERR_INVALID_PARTITIONS, EINVAL, EFFECT_REFUSED, NULL},
        {KERR_INVALID_REPLICA_ASSIGNMENT, EINVAL, EFFECT_REFUSED, NULL},
        {KERR_INVALID_REPLICATION_FACTOR, EINVAL, EFFECT_REFUSED, NULL},
        {KERR_INVALID_REQUEST, EINVAL, EFFECT_REFUSED, NULL},
        {KERR_INVALID_TOPIC_EXCEPTION, EINVAL, EFFECT_REFUSED, NULL},
        {KERR_POLICY_VIOLATION, EINVAL, EFFECT_REFUSED, NULL},
        {KERR_GROUP_ID_NOT_FOUND, ENOENT, EFFECT_REFUSED,
                "the group was deleted or has changed its protocol; try again"},
        {KERR_BROKER_ID_NOT_REGISTERED, ENOENT, EFFECT_REFUSED, NULL},
        {KERR_RESOURCE_NOT_FOUND, ENOENT, EFFECT_REFUSED, NULL},
        {KERR_UNKNOWN_TOPIC_ID, ENOENT, EFFECT_REFUSED, NULL},
        {KERR_UNKNOWN_TOPIC_OR_PARTITION, ENOENT, EFFECT_REFUSED,
                "the topic is being created or deleted; see its deletion file in .state/topics"},
        {KERR_SECURITY_DISABLED, EOPNOTSUPP, EFFECT_REFUSED, NULL},
        {KERR_UNSUPPORTED_VERSION, EOPNOTSUPP, EFFECT_REFUSED, "the request is not supported"},
        {KERR_TOPIC_DELETION_DISABLED, EPERM, EFFECT_REFUSED, NULL},
        {KERR_REQUEST_TIMED_OUT, ETIMEDOUT, EFFECT_UNKNOWN, NULL},
};

struct error_meaning error_meaning(int code)
{
    for (size_t i = 0; i < G_N_ELEMENTS(meanings); i++)
        if (meanings[i].code == code)
            return meanings[i];
    return (struct error_meaning){code, EIO, EFFECT_UNKNOWN, NULL};
}

int request_check(Request *r, int code, const char *message)
{
    g_clear_pointer(&r->why, g_free);
    r->err = error_meaning(code).err;
    /* For a refusal, Kafka's message is often the whole request. */
    bool helps = message && *message && r->err != EACCES;
    if (r->err != 0)
        r->why = g_strdup_printf("%s failed with %s%s%s", r->question.request->name, kafka_error_name(code),
                helps ? ": " : "", helps ? message : "");
    return r->err;
}

/* ---- Kafka gives these fields the same names in all responses ---- */

static bool get_result(const struct wire_struct *type, const void *item, struct result *ret)
{
    int16_t code = 0;
    bool found = wire_get(type, item, "ErrorCode", WIRE_INT16, &code);
    ret->code = code;
    wire_get(type, item, "ErrorMessage", WIRE_STRING, (void *)&ret->message);
    if (!wire_get(type, item, "Name", WIRE_STRING, (void *)&ret->topic) &&
            !wire_get(type, item, "ResourceName", WIRE_STRING, (void *)&ret->topic))
        wire_get(type, item, "Topic", WIRE_STRING, (void *)&ret->topic);
    if (!wire_get(type, item, "PartitionIndex", WIRE_INT32, &ret->partition))
        wire_get(type, item, "PartitionId", WIRE_INT32, &ret->partition);
    return found;
}

static void add_results(const struct wire_struct *type, const void *parent, const char *topic, GArray *out)
{
    for (const struct wire_field *f = type->fields; f < type->fields + type->n_fields; f++) {
        WIRE_ARRAY(char) array = {0};
        if (f->array && f->type == WIRE_STRUCT)
            memcpy(&array, (const char *)parent + f->offset, sizeof array);
        for (int32_t i = 0; i < array.n; i++) {
            struct result result = {.topic = topic, .partition = -1, .item = array.items + f->of->size * (size_t)i};
            if (get_result(f->of, result.item, &result))
                g_array_append_val(out, result);
            add_results(f->of, result.item, result.topic, out);
        }
    }
}

GArray *request_results(const Request *r)
{
    const struct wire_struct *type = wire_find(&kafka_responses, r->question.request->number)->body;
    GArray *results = g_array_new(FALSE, FALSE, sizeof(struct result));
    struct result whole = {.partition = -1};
    if (get_result(type, r->response, &whole) && whole.code != KERR_NONE)
        g_array_append_val(results, whole);
    else
        add_results(type, r->response, NULL, results);
    return results;
}
