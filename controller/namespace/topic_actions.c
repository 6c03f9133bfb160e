#include "controller/namespace/topic_actions.h"
#include <errno.h>
#include <inttypes.h>
#include "controller/admin/document.h"
#include "controller/namespace/values.h"
#include "fs/tree/path.h"

#define REASSIGNMENT "/admin/reassign_partitions"

static bool is_being_deleted(const struct actions *a, const char *topic)
{
    g_autofree char *marker = path_join("/admin/delete_topics", topic);
    return mirror_exists(a->mirror, marker);
}

/* AdminZkClient.validateTopicCreate; the name's form has been judged. */
static bool refuse_topic(const struct actions *a, const char *topic, struct plan *ret)
{
    if (is_being_deleted(a, topic)) {
        plan_refuse(ret, EEXIST, "a topic of this name is being deleted (admin/delete_topics/%s)", topic);
        return true;
    }
    g_autofree char *other = topic_index_colliding(a->topics.topics, topic);
    if (other)
        plan_refuse(ret, EEXIST, "the name collides with topic %s (`.` and `_` are the same in metric names)", other);
    return other != NULL;
}

void plan_new_topic(const struct actions *a, const struct request *r, struct plan *ret)
{
    if (!refuse_topic(a, path_name(r->path), ret))
        plan_default(a->mirror, r, ret);
}

/* ---- assignments ---- */

static void plan_first_value(
        const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret)
{
    struct bytes *value;
    char *why;
    if (refuse_topic(a, path_name(r->path), ret))
        return;
    int err = topic_value_first(&a->topics, path_name(r->path), doc, stored, &value, &why);
    if (err != 0) {
        plan_refuse_with(ret, err, why);
        return;
    }
    ret->result_op = txn_create(plan_txn(ret, false), r->path, value, 0);
}

/* Adds `moves` to what is asked for in admin/reassign_partitions. */
static void plan_moves(const struct actions *a, cJSON *moves, struct plan *ret)
{
    struct bytes *asked = NULL;
    struct zstat stat;
    bool exists = mirror_get(a->mirror, REASSIGNMENT, &asked, &stat) == ZOK;
    cJSON *doc = asked ? json_parse(asked->data, asked->len, NULL) : NULL;
    cJSON *partitions = cJSON_GetObjectItemCaseSensitive(doc, "partitions");
    if (!cJSON_IsArray(partitions)) {
        cJSON_Delete(doc);
        doc = cJSON_CreateObject();
        cJSON_AddNumberToObject(doc, "version", 1);
        partitions = cJSON_AddArrayToObject(doc, "partitions");
    }
    while (moves->child)
        cJSON_AddItemToArray(partitions, cJSON_DetachItemViaPointer(moves, moves->child));
    struct bytes *value = document_print(doc);
    if (exists)
        txn_expect(ret->txn, txn_set(ret->txn, REASSIGNMENT, value, -1), &stat);
    else
        txn_create(ret->txn, REASSIGNMENT, value, 0);
    cJSON_Delete(doc);
    bytes_unref(asked);
}

/* A program that copies a topic may make the directories of its partitions first. They have been placed by then, and
 * now the copied assignment follows. Where it differs, it becomes a reassignment. */
static cJSON *take_moves(const struct request *r, const struct topic_assignment *old, cJSON *doc, struct bytes **stored)
{
    cJSON *moves = r->copy ? topic_value_take_moves(path_name(r->path), old, doc) : NULL;
    *stored = moves ? document_print(doc) : bytes_ref(*stored);
    return moves;
}

static void plan_next_value(
        const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret)
{
    struct zstat stat;
    struct bytes *value;
    char *why;
    int err;
    const char *topic = path_name(r->path);
    struct topic_assignment *old = topic_assignment_read(a->mirror, topic, &stat); /* NULL: none to keep */
    cJSON *moves = NULL;
    if (old) {
        moves = take_moves(r, old, doc, &stored);
        err = topic_value_next(&a->topics, topic, old, doc, stored, &value, &why);
        bytes_unref(stored);
        topic_assignment_free(old);
    } else if (mirror_get(a->mirror, r->path, NULL, &stat) == ZOK) {
        err = topic_value_first(&a->topics, topic, doc, stored, &value, &why);
    } else {
        plan_refuse(ret, ENOENT, "there is no topic %s", topic);
        return;
    }
    if (err != 0) {
        plan_refuse_with(ret, err, why);
    } else {
        struct txn *txn = plan_txn(ret, /* plan_again= */ true);
        txn_expect(txn, txn_set(txn, r->path, value, -1), r->seen ? r->seen : &stat);
        if (moves)
            plan_moves(a, moves, ret);
    }
    cJSON_Delete(moves);
}

void plan_topic_value(
        const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret)
{
    if (r->type == REQ_CREATE)
        plan_first_value(a, r, doc, stored, ret);
    else
        plan_next_value(a, r, doc, stored, ret);
}

/* ---- partitions ---- */

static void free_registration(void *p)
{
    broker_registration_free(p);
}

/* Live brokers as placement wants them; `registrations` keeps their racks. */
static GArray *live_brokers(const struct actions *a, GPtrArray *registrations)
{
    GArray *brokers = g_array_new(FALSE, FALSE, sizeof(struct placement_broker));
    g_autoptr(GPtrArray) names = mirror_children(a->mirror, "/brokers/ids");
    for (guint i = 0; names && i < names->len; i++) {
        struct placement_broker b;
        g_autofree char *path = path_join("/brokers/ids", names->pdata[i]);
        struct bytes *data = NULL;
        struct broker_registration *registration;
        if (!path_number(names->pdata[i], &b.id) || mirror_get(a->mirror, path, &data, NULL) != ZOK)
            continue;
        if (broker_registration_decode(data, &registration, NULL)) {
            b.rack = registration->rack;
            g_ptr_array_add(registrations, registration);
            g_array_append_val(brokers, b);
        }
        bytes_unref(data);
    }
    return brokers;
}

static int place_partition(
        const struct actions *a, const struct topic_assignment *old, struct broker_ids **ret, char **ret_why)
{
    g_autoptr(GPtrArray) registrations = g_ptr_array_new_with_free_func(free_registration);
    g_autoptr(GArray) brokers = live_brokers(a, registrations);
    int64_t factor = a->brokers.default_int(a->brokers.ctx, "default.replication.factor", 1);
    if (factor < 0 && !topic_assignment_find(old, 0)) {
        *ret_why =
                g_strdup("default.replication.factor is not known yet: no broker has told it; try again, or name the "
                         "replicas: echo '{\"version\":1,\"partitions\":{\"0\":[1,2]}}' > brokers/topics/TOPIC");
        return EAGAIN;
    }
    return topic_value_place(
            &a->topics, old, factor, (struct placement_broker *)brokers->data, brokers->len, ret, ret_why);
}

/* Refuses any number but the next one. */
static bool refuse_number(const struct topic_assignment *old, const char *topic, int32_t number, struct plan *ret)
{
    if (topic_assignment_find(old, number)) {
        plan_refuse(ret, EEXIST, "topic %s has partition %" PRId32 " already", topic, number);
        return true;
    }
    guint next = old->partitions->len;
    if ((guint)number != next) {
        plan_refuse(ret, EINVAL, "partition %" PRId32 " is out of turn: the next one of topic %s is %u", number, topic,
                next);
        return true;
    }
    return false;
}

static void plan_grown(const struct actions *a, const struct request *r, const char *topic_path,
        const struct bytes *stored, const struct zstat *seen, struct topic_assignment *old, struct plan *ret)
{
    struct broker_ids *replicas;
    char *why;
    int err = place_partition(a, old, &replicas, &why);
    if (err != 0) {
        plan_refuse_with(ret, err, why);
        return;
    }
    struct bytes *grown = topic_value_grown(stored, old, replicas);
    broker_ids_unref(replicas);
    if (grown->len > ZNODE_MAX_DATA) {
        bytes_unref(grown);
        plan_refuse(ret, EFBIG, "the assignment would have more than %d bytes", ZNODE_MAX_DATA);
        return;
    }
    struct txn *txn = plan_txn(ret, /* plan_again= */ true);
    txn_expect(txn, txn_set(txn, topic_path, grown, -1), seen);
    ret->result_op = txn_create(txn, r->path, NULL, 0);
}

/* Are there directories whose partition is not in the assignment yet? */
static bool others_wait(const struct actions *a, const struct request *r, const struct topic_assignment *old)
{
    g_autofree char *partitions = path_parent(r->path);
    mirror_rdlock(a->mirror);
    struct znode *n = mirror_find(a->mirror, partitions);
    bool wait = n && znode_num_children(n) > old->partitions->len;
    mirror_unlock(a->mirror);
    return wait;
}

/* A program that copies a topic makes the directories of partitions in any order, before the assignment or after it.
 * A directory out of turn is only made, and waits for the assignment. The next partition in turn is also placed, as
 * mkdir(1) wants it, unless the mode shows a copy: mkdir(1) asks for all rights, a copy for those of the owner until it
 * is complete, or for those of the original. */
static bool plan_copied_directory(const struct actions *a, const struct request *r, const struct topic_assignment *old,
        int32_t number, struct plan *ret)
{
    bool waiting = others_wait(a, r, old), next = (guint)number == old->partitions->len;
    bool owners = (r->mode & 0077) == 0,
         cannot_be_placed = ret->type == PLAN_REFUSE && ret->err != 0 && r->mode != 0777;
    if (next && !waiting && !owners && !cannot_be_placed)
        return false;
    plan_clear(ret);
    plan_default(a->mirror, r, ret);
    if (!waiting && r->mode == 0777 && !topic_assignment_find(old, number))
        ret->reason = g_strdup("it is out of turn, and waits for an assignment in the .data of its topic");
    return true;
}

void plan_new_partition(const struct actions *a, const struct request *r, struct plan *ret)
{
    g_autofree char *topic = path_component(r->path, 2), *topic_path = path_join("/brokers/topics", topic);
    struct bytes *stored = NULL;
    struct zstat stat;
    struct topic_assignment *old = NULL;
    int32_t number;
    g_autofree char *why = NULL;
    if (mirror_get(a->mirror, topic_path, &stored, &stat) != ZOK)
        plan_refuse(ret, ENOENT, "there is no topic %s", topic);
    else if (!stored || stored->len == 0)
        old = topic_assignment_new();
    else if (!topic_assignment_decode(stored, &old, &why))
        plan_refuse(ret, EINVAL, "the assignment of topic %s cannot be read: %s", topic, why);

    if (old && is_being_deleted(a, topic))
        plan_refuse(ret, EBUSY, "topic %s is being deleted", topic);
    else if (old && path_number(path_name(r->path), &number)) {
        bool made = r->copy && plan_copied_directory(a, r, old, number, ret);
        if (!made && !refuse_number(old, topic, number, ret))
            plan_grown(a, r, topic_path, stored, &stat, old, ret);
        if (!made && r->copy && ret->type == PLAN_REFUSE) /* there are no brokers to place it on */
            plan_copied_directory(a, r, old, number, ret);
    }
    bytes_unref(stored);
    topic_assignment_free(old);
}
