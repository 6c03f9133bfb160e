#include "controller/mount/namespace/deletion_marks.h"
#include <errno.h>
#include <stdint.h>
#include "controller/kafka/lookup.h"
#include "fs/tree/path.h"

#define DELETE_TOPICS "/admin/delete_topics"

const char *marked_topic(const char *path)
{
    return path ? path_child_of(path, DELETE_TOPICS) : NULL;
}

static void plan_removal(const struct actions *a, const struct request *r, struct plan *ret)
{
    plan_default(a->admin.mirror, r, ret);
    if (ret->type == PLAN_TXN && lookup_deletion_has_started(a->admin.mirror, marked_topic(r->path)))
        ret->reason = g_strdup("the deletion goes on without its marker. To keep the topic, run `sh .state/repair` "
                               "before you start a broker or elect a controller; the groups' offsets are already gone");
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
