#include "controller/mount/namespace/topic_actions.h"
#include <errno.h>
#include <inttypes.h>
#include "controller/admin/topics/topics.h"
#include "controller/admin/write.h"
#include "controller/config/document.h"
#include "controller/kafka/lookup.h"
#include "controller/admin/runner.h"
#include "controller/mount/namespace/config_text.h"
#include "controller/mount/namespace/topic_saved_move.h"
#include "controller/mount/namespace/values.h"
#include "controller/admin/plans/usable_brokers.h"
#include "fs/base/explain.h"
#include "fs/tree/path.h"

void plan_new_topic(const struct actions *a, const struct request *r, struct plan *ret)
{
    admin_create_topic(&a->admin, &(struct create_topic){.name = path_name(r->path)}, ret);
}

/* ---- counts ---- */

static void plan_counts(const struct actions *a, const struct request *r, const cJSON *doc, struct plan *ret)
{
    const char *topic = path_name(r->path);
    if (r->type != REQ_CREATE && !lookup_topic_is_bare(a->admin.mirror, topic)) {
        char *why_not_free = topic_why_name_is_not_free(&a->admin, topic);
        if (why_not_free) {
            plan_refuse_with(ret, EINVAL, why_not_free);
            return;
        }
        plan_refuse(ret, EINVAL,
                "partitions: a count is for a new topic only. To add partition N: mkdir -p "
                "brokers/topics/%s/partitions/N",
                topic);
        return;
    }
    g_autoptr(GArray) config = config_edits_new();
    const cJSON *factor = cJSON_GetObjectItemCaseSensitive(doc, "replication_factor");
    config_text_object(doc, config);
    const struct create_topic op = {.name = topic,
            .config = config,
            .scope = cJSON_GetObjectItemCaseSensitive(doc, "config") ? SCOPE_DOCUMENT : SCOPE_KEYS,
            .partitions = cJSON_GetObjectItemCaseSensitive(doc, "partitions")->valueint,
            .replication_factor = factor ? factor->valueint : 0};
    admin_create_topic(&a->admin, &op, ret);
}

/* ---- assignments ---- */

static void plan_first_value(
        const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret)
{
    g_autoptr(Bytes) value = NULL;
    char *why;
    int err = topic_value_first(&a->admin, path_name(r->path), doc, stored, &value, &why);
    if (err != 0)
        plan_refuse_with(ret, err, why);
    else
        admin_create_topic(&a->admin, &(struct create_topic){.name = path_name(r->path), .assignment = value}, ret);
}

/* The moves must be part of the transaction that sets the assignment, so they go through the znode. */
static void plan_moves(const struct actions *a, const GArray *moves, struct plan *ret)
{
    struct plan more = {0};
    if (a->admin.decisions.applies_live_rules && mirror_exists(a->admin.mirror, REASSIGN_PARTITIONS))
        plan_refuse(&more, EBUSY,
                "the copy would change replicas while a reassignment is in progress: use admin/reassign_partitions");
    else
        admin_reassign_at_once(&a->admin, moves, &more);
    admin_merge_plans(ret, &more);
}

static void plan_next_value(
        const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret)
{
    struct zstat stat;
    char *why;
    const char *topic = path_name(r->path);
    g_autoptr(TopicAssignment) old = topic_assignment_read(a->admin.mirror, topic, &stat); /* NULL: none to keep */
    g_autoptr(Bytes) unparsed = NULL, value = NULL;
    if (!old && mirror_get(a->admin.mirror, r->path, &unparsed, &stat) != ZOK) {
        plan_refuse(ret, ENOENT, "topic %s does not exist", topic);
        return;
    }
    if (unparsed == &bytes_denied) {
        plan_refuse(ret, EACCES, "this user may not read the current assignment");
        return;
    }
    /* A program that copies a topic may make the directories of its partitions first. They have been placed by then,
     * and now the copied assignment follows. Where it differs, it becomes a reassignment. */
    g_autoptr(GArray) moves = old && r->context == CONTEXT_COPY && !admin_kind(&a->admin).polled
                                      ? topic_value_take_moves(topic, old, doc)
                                      : reassignment_list_new();
    g_autoptr(Bytes) text = moves->len > 0 ? document_print(doc) : bytes_ref(stored);
    int err = old ? topic_value_next(&a->admin, topic, old, doc, text, &value, &why)
                  : topic_value_first(&a->admin, topic, doc, text, &value, &why);
    if (err != 0)
        plan_refuse_with(ret, err, why);
    else
        admin_add_partitions(&a->admin,
                &(struct add_partitions){.topic = topic, .assignment = value, .seen = r->seen ? r->seen : &stat}, ret);
    if (ret->type == PLAN_TXN && moves->len > 0)
        plan_moves(a, moves, ret);
}

static void plan_assignment(
        const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret)
{
    const char *topic = path_name(r->path);
    bool has_saved_move = saved_move_warn(&a->admin, topic, stored, ret);
    if (r->type == REQ_CREATE)
        plan_first_value(a, r, doc, stored, ret);
    else
        plan_next_value(a, r, doc, stored, ret);
    if (has_saved_move)
        saved_move_explain_refusal(&a->admin, topic, ret);
}

bool plan_topic_value(
        const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret)
{
    if (topic_has_counts(doc))
        plan_counts(a, r, doc, ret);
    else
        plan_assignment(a, r, doc, stored, ret);
    return true;
}

/* ---- partitions ---- */

static int place_partition(const struct actions *a, const char *topic, const struct topic_assignment *old,
        struct broker_ids **ret, char **ret_why)
{
    const struct partition_assignment *zero = topic_assignment_find(old, 0);
    g_autofree char *why = NULL;
    int64_t factor = 1;
    int err = zero ? 0 : admin_default_replication_factor(&a->admin, &factor, &why);
    if (err != 0)
        return explain(err, ret_why,
                "%s. To name the replicas yourself: echo '{\"version\":1,\"partitions\":{\"0\":[BROKERS]}}' > "
                "brokers/topics/%s/.data",
                why, topic);
    g_autoptr(GArray) brokers = usable_brokers(a->admin.mirror, zero ? MAX(zero->replicas->n, 1) : factor);
    return topic_value_place(
            &a->admin, old, factor, (struct placement_broker *)brokers->data, brokers->len, ret, ret_why);
}

/* Refuses any number but the next one. */
static bool refuse_number(const struct topic_assignment *old, const char *topic, int32_t number, struct plan *ret)
{
    if (topic_assignment_find(old, number)) {
        plan_refuse(ret, EEXIST, "topic %s already has partition %" PRId32, topic, number);
        return true;
    }
    guint next = old->partitions->len;
    if ((guint)number != next) {
        plan_refuse(ret, EINVAL,
                "cannot create partition %" PRId32 " out of order: the next partition of topic %s is %u", number, topic,
                next);
        return true;
    }
    return false;
}

static void let_cluster_place(const struct actions *a, const struct request *r, const char *topic,
        const struct topic_assignment *old, struct plan *ret)
{
    int32_t count = (int32_t)old->partitions->len + 1;
    if (count == 1)
        admin_create_topic(&a->admin, &(struct create_topic){.name = topic, .partitions = 1}, ret);
    else
        admin_add_partitions(&a->admin, &(struct add_partitions){.topic = topic, .count = count}, ret);
    if (count > 1 && ret->type == PLAN_TXN) /* in case the broker does not show it yet */
        ret->result_op = txn_create(ret->txn, r->path, NULL, 0);
    /* Too few live brokers are EAGAIN from mkdir on every source. */
    g_autoptr(BrokerIds) replicas = NULL;
    g_autofree char *why = NULL;
    if (ret->type == PLAN_REFUSE && ret->err == EINVAL && place_partition(a, topic, old, &replicas, &why) == EAGAIN)
        ret->err = EAGAIN;
}

static void plan_grown(const struct actions *a, const struct request *r, const char *topic_path,
        const struct bytes *stored, const struct zstat *seen, struct topic_assignment *old, struct plan *ret)
{
    struct broker_ids *replicas;
    char *why;
    if (admin_kind(&a->admin).polled) {
        let_cluster_place(a, r, path_name(topic_path), old, ret);
        return;
    }
    int err = place_partition(a, path_name(topic_path), old, &replicas, &why);
    if (err != 0) {
        plan_refuse_with(ret, err, why);
        return;
    }
    struct bytes *grown = topic_value_grown(stored, old, replicas);
    broker_ids_unref(replicas);
    admin_add_partitions(&a->admin,
            &(struct add_partitions){.topic = path_name(topic_path), .assignment = grown, .seen = seen}, ret);
    bytes_unref(grown);
    if (ret->type == PLAN_TXN)
        ret->result_op = txn_create(ret->txn, r->path, NULL, 0);
}

/* Are there directories whose partition is not in the assignment yet? */
static bool others_wait(const struct actions *a, const struct request *r, const struct topic_assignment *old)
{
    g_autofree char *partitions = path_parent(r->path);
    mirror_rdlock(a->admin.mirror);
    struct znode *n = mirror_find(a->admin.mirror, partitions);
    bool wait = n && znode_num_children(n) > old->partitions->len;
    mirror_unlock(a->admin.mirror);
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
    /* A polled cluster cannot move a placed partition together with the assignment, so a copy places none. */
    if (admin_kind(&a->admin).polled ? r->mode == 0777 : next && !waiting && !owners && !cannot_be_placed)
        return false;
    /* Python's copytree asks for the same mode as mkdir(1), but does not name the partition on its command line. */
    if ((a->admin.guard || r->is_named) && r->mode == 0777 && !topic_assignment_find(old, number))
        return false;
    plan_clear(ret);
    plan_default(a->admin.mirror, r, ret);
    if (!waiting && r->mode == 0777 && !topic_assignment_find(old, number))
        ret->reason = g_strdup("this partition number is out of order, so the partition is not created until the "
                               "topic's .data assigns it");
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
    if (mirror_get(a->admin.mirror, topic_path, &stored, &stat) != ZOK)
        plan_refuse(ret, ENOENT, "topic %s does not exist", topic);
    else if (stored == &bytes_denied)
        plan_refuse(ret, EACCES, "this user may not read the current assignment");
    else if (!stored || stored->len == 0)
        old = topic_assignment_new();
    else if (!topic_assignment_decode(stored, &old, &why))
        plan_refuse(ret, EINVAL, "the assignment of topic %s cannot be read: %s", topic, why);

    if (old && lookup_topic_is_marked(a->admin.mirror, topic))
        plan_refuse(ret, EBUSY, "topic %s is being deleted%s", topic, topic_deletion_advice(&a->admin));
    else if (old && path_number(path_name(r->path), &number)) {
        bool made = r->context == CONTEXT_COPY && plan_copied_directory(a, r, old, number, ret);
        if (r->context != CONTEXT_COPY && !a->admin.decisions.applies_live_rules &&
                topic_assignment_find(old, number)) {
            plan_default(a->admin.mirror, r, ret); /* A repair restores the znode of an assigned partition. */
            made = true;
        }
        if (!made && !refuse_number(old, topic, number, ret))
            plan_grown(a, r, topic_path, stored, &stat, old, ret);
        if (!made && r->context == CONTEXT_COPY && ret->type == PLAN_REFUSE) /* there are no brokers to place it on */
            plan_copied_directory(a, r, old, number, ret);
    }
    bytes_unref(stored);
    topic_assignment_free(old);
}

bool refuse_partition_state(const struct request *r, struct plan *ret)
{
    if (r->type == REQ_MKDIR)
        plan_refuse(ret, EPERM, "a partition's state is a file");
    return r->type == REQ_MKDIR;
}

bool write_removes_topic(const struct admin *a, const char *path)
{
    const struct request *r = a->write->request;
    size_t depth = path_depth(path);
    if (!r || !path_is_under(path, "/brokers/topics") || depth < path_depth("/brokers/topics/T"))
        return false;
    if (r->recursion > 0)
        return depth <= r->recursion + path_depth("/brokers/topics/T/partitions");
    bool removes = r->type == REQ_UNLINK || r->type == REQ_RMDIR || (r->type == REQ_SET && !r->value);
    return removes && depth == path_depth("/brokers/topics/T");
}
