#include "controller/mount/namespace/polled_rules.h"

#include <errno.h>
#include "controller/config/likely_name.h"
#include "controller/kafka/lookup.h"
#include "controller/admin/write_polls.h"
#include "controller/mount/namespace/admin_actions.h"
#include "controller/mount/namespace/paths.h"
#include "controller/mount/namespace/topic_actions.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"
#include "fs/tree/path.h"

static bool is_empty(struct mirror *m, const char *path)
{
    g_autoptr(Bytes) data = lookup_data(m, path);
    g_autoptr(GPtrArray) children = mirror_children(m, path);
    return !data && (!children || children->len == 0);
}

static void refuse_with_advice(const struct admin *a, const char *path, struct plan *plan)
{
    g_autofree char *name = path_component(path, 2), *word = name_shell_word(name ? name : "NAME");
    enum admin_area area = path_row_of(path)->area;
    if (write_removes_topic(a, path))
        plan_refuse(plan, EPERM, "removing its files does not delete a topic. " DELETE_TOPIC_ADVICE "%s", word);
    else if (area == AREA_INSIDE_TOPIC) /* Give no advice on deleting the whole topic here. */
        plan_refuse(plan, EPERM, "kafka:// cannot change this node. To move replicas, write admin/reassign_partitions");
    else if (area == AREA_TOPIC)
        plan_refuse(plan, EPERM,
                "kafka:// cannot change this node. To move replicas, write admin/reassign_partitions. To delete the "
                "topic with its data: mkdir admin/delete_topics/%s",
                word);
    else
        plan_refuse(plan, EPERM,
                "kafka:// changes only topics, topic and broker configs, quotas, ACLs, reassignments and preferred "
                "leaders: use %s",
                area == AREA_CONFIG ? "kafka-configs.sh" : "Kafka's own tools");
}

bool polled_rules_read_needs(const struct admin *a, const struct request *r, struct plan *ret)
{
    const char *path = r->new_path ? r->new_path : r->path;
    const struct path_row *row = path_row_of(path);
    /* Any other write is refused without a request, on a thread that must not wait. */
    bool reaches_operation = row->area != AREA_NONE || (row->flags & PATH_PLANNED);
    return !reaches_operation || admin_read_needs(a, path, ret);
}

bool polled_rules_begin(const struct actions *actions, const struct request *r, struct plan *ret)
{
    const struct admin *a = &actions->admin;
    if (!admin_kind(a).polled)
        return false;
    const char *path = r->new_path ? r->new_path : r->path;
    const struct path_row *row = path_row_of(path);
    if (r->path && r->new_path) {
        plan_refuse(ret, EPERM,
                "kafka:// does not support renaming. Copy configs with cp, move replicas with "
                "admin/reassign_partitions, cancel moves with rm, and remove ACLs with kafka-acls.sh");
        ret->of_source = true;
        return true;
    }
    if (row->flags & PATH_NOT_KAFKAS) {
        if (r->type == REQ_TOUCH)
            ret->type = PLAN_NOTHING;
        else
            refuse_with_advice(a, path, ret);
        return true;
    }
    if (row->area == AREA_NONE)
        return false;
    bool removes = r->type == REQ_UNLINK || (r->type == REQ_SET && !r->value);
    if (removes && (row->flags & PATH_ENTITY) && plan_entity_removal(a, r, ret))
        return true;
    if (r->type == REQ_TOUCH) { /* touch reads the node from the cluster again. */
        if (admin_reread(a, path_depth(path) < 3 ? "/" : path, ret))
            ret->type = PLAN_NOTHING;
        return true;
    }
    /* Reads a topic again before a write to it; other admin operations do that themselves. EACCES is ignored, because
     * Kafka lets a user create a topic that the user may not describe. */
    bool is_of_topic = row->area == AREA_TOPIC || row->area == AREA_INSIDE_TOPIC;
    bool builds_topic = is_of_topic && r->type != REQ_UNLINK && r->type != REQ_RMDIR;
    if (builds_topic && !admin_reread(a, path, ret) && ret->err == EACCES)
        plan_clear(ret);
    return ret->err != 0;
}

void polled_rules_apply(const struct admin *a, struct plan *plan)
{
    if (plan->txn->n_ops == 0)
        return;
    const struct op *op = &plan->txn->ops[0];
    g_autofree char *encoded = config_encoded_path(&a->dialect, op->path);
    bool is_local = op->type == OP_CREATE ? !op->data : op->type == OP_DELETE && is_empty(a->mirror, op->path);
    const struct path_row *row = path_row_of(op->path);
    if (row->area == AREA_NOTIFICATION) {
        txn_free(plan->txn);
        plan_txn(plan, /* plan_again= */ false);
    } else if (encoded) {
        plan_refuse_with(plan, EINVAL, likely_name_encoding_advice(a->mirror, encoded, /* as_file= */ false));
    } else if (plan->txn->n_ops > 1 || !is_local || !row->has_local_directory) {
        refuse_with_advice(a, op->path, plan);
    }
}
