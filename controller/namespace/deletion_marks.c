#include "controller/namespace/deletion_marks.h"
#include <errno.h>
#include <stdint.h>
#include "controller/kafka/lookup.h"
#include "controller/kafka/repairs.h"
#include "fs/tree/path.h"

#define DELETE_TOPICS "/admin/delete_topics"

const char *marked_topic(const char *path)
{
    return path ? path_child_of(path, DELETE_TOPICS) : NULL;
}

/* The mark of a deletion that has begun is put back in the transaction that removes it, so that nobody ever sees the
 * tree without it. */
static void plan_removal(const struct actions *a, const struct request *r, struct plan *ret)
{
    struct bytes *data = NULL;
    struct zstat stat;
    if (mirror_get(a->admin.mirror, r->path, &data, &stat) != ZOK) {
        plan_default(a->admin.mirror, r, ret);
        return;
    }
    struct txn *txn = plan_txn(ret, /* plan_again= */ true);
    txn_expect(txn, txn_delete(txn, r->path, -1), &stat);
    bool has_started = lookup_deletion_has_started(a->admin.mirror, marked_topic(r->path));
    if (has_started && a->norepair) {
        ret->reason = g_strdup("the deletion goes on until the next controller election (rm controller), which the "
                               "topic survives; " RESCUE_RISK);
    } else if (has_started) {
        txn_create(txn, r->path, bytes_ref(data), 0);
        txn_set(txn, r->path, bytes_ref(data), 0);
        ret->reason = g_strdup(repair_warning(REPAIR_MARKER));
    }
    bytes_unref(data);
}

bool refuse_mark_rename(const struct actions *a, const struct request *r, struct plan *ret)
{
    if (marked_topic(r->path) && lookup_deletion_has_started(a->admin.mirror, marked_topic(r->path))) {
        plan_refuse(ret, EBUSY, "the deletion has already started, so its marker cannot be removed");
        ret->of_source = true;
        return true;
    }
    if (marked_topic(r->new_path) && mirror_exists(a->admin.mirror, r->new_path)) {
        plan_refuse(ret, EEXIST, "the topic is already marked for deletion");
        return true;
    }
    return false;
}

/* The controller looks again at what holds the deletion up. */
static void retry(void *ctx, const char *path, gen_t gen, void (*answer)(void *arg, int err), void *arg)
{
    const struct controller_port *controller = &((struct actions *)ctx)->controller;
    controller->retry_deletion(controller->ctx, marked_topic(path), gen);
    answer(arg, 0);
}

bool plan_mark(const struct actions *a, const struct request *r, struct plan *ret)
{
    switch (r->type) {
    case REQ_TOUCH:
        ret->type = PLAN_COMMAND;
        ret->command = retry;
        return true;
    case REQ_SET: /* nobody reads what is in it */
        ret->type = PLAN_NOTHING;
        return true;
    case REQ_UNLINK:
    case REQ_RMDIR:
        plan_removal(a, r, ret);
        return true;
    default:
        return false;
    }
}

void plan_new_mark(const struct actions *a, const struct request *r, struct plan *ret)
{
    const char *topic = marked_topic(r->path);
    admin_delete_topics(
            &a->admin, &(struct delete_topics){.names = &topic, .n = 1, .marker = (struct bytes *)r->value}, ret);
}

/* Marks the topics of the list. Topics that are marked already stay marked, in the list or not. */
bool plan_marks(const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret)
{
    const cJSON *topic;
    g_autoptr(GPtrArray) names = g_ptr_array_new();
    cJSON_ArrayForEach(topic, cJSON_GetObjectItemCaseSensitive(doc, "topics"))
    {
        if (!lookup_topic_is_marked(a->admin.mirror, topic->valuestring))
            g_ptr_array_add(names, topic->valuestring);
    }
    if (names->len == 0)
        ret->type = PLAN_NOTHING;
    else
        admin_delete_topics(
                &a->admin, &(struct delete_topics){.names = (const char *const *)names->pdata, .n = names->len}, ret);
    ret->plan_again = true;
    ret->result_op = SIZE_MAX;
    return true;
}
