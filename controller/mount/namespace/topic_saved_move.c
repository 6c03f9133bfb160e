#include "controller/mount/namespace/topic_saved_move.h"

#include <errno.h>
#include "controller/admin/topics/topics.h"
#include "controller/kafka/lookup.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"

/* Returns the targets (struct reassignment_entry) of the saved moves that remove a replica. `present` may be NULL. */
static GArray *find_targets(
        const char *topic, const struct topic_assignment *saved, const struct topic_assignment *present)
{
    GArray *targets = reassignment_list_new();
    for (guint i = 0; i < saved->partitions->len; i++) {
        const struct partition_assignment *p = &g_array_index(saved->partitions, struct partition_assignment, i);
        const struct partition_assignment *now = present ? topic_assignment_find(present, p->partition) : NULL;
        if (now && partition_is_moving(now))
            continue;
        g_autoptr(BrokerIds) target = broker_ids_without(p->replicas, p->removing);
        if (target->n > 0 && target->n < p->replicas->n)
            reassignment_add(targets, topic, p->partition, target);
    }
    return targets;
}

/* Returns the command that drops the extra replicas. If the new topic `stays_moving`, `.state/plans` has no plan for
 * it. A hosted controller also ignores a plan that repeats a move's target, so a new controller must resume it. */
static char *fix_command(const struct admin *a, const GArray *targets, bool stays_moving)
{
    if (stays_moving && !admin_kind(a).remote_brokers)
        return g_strdup("rm controller");
    if (targets->len > REVIEW_MAX_PARTITIONS && !stays_moving) {
        const struct reassignment_entry *first = &g_array_index(targets, struct reassignment_entry, 0);
        g_autofree char *word = name_shell_word(first->topic);
        return g_strdup_printf("cp .state/plans/replicas/%s/%u admin/reassign_partitions", word, first->replicas->n);
    }
    g_autoptr(Bytes) json = reassignment_encode(targets, NULL);
    g_autofree char *quoted = g_shell_quote(json->data);
    return g_strdup_printf("echo %s > admin/reassign_partitions", quoted);
}

bool saved_move_warn(const struct admin *a, const char *topic, const struct bytes *assignment, struct plan *plan)
{
    g_autoptr(TopicAssignment) saved = NULL;
    if (!topic_assignment_decode(assignment, &saved, NULL))
        return false;
    g_autoptr(TopicAssignment) present = topic_assignment_read(a->mirror, topic, NULL);
    g_autoptr(GArray) targets = find_targets(topic, saved, present);
    if (targets->len == 0)
        return false;
    bool stays_moving = !present && !admin_kind(a).polled; /* A new znode keeps the saved move as it is. */
    g_autofree char *names = reassignment_names(targets), *command = fix_command(a, targets, stays_moving);
    plan_warn(plan,
            "this assignment was saved during a move, so it has both the old and the new replicas of %s. To drop the "
            "extra replicas: %s",
            names, command);
    return true;
}

void saved_move_explain_refusal(const struct admin *a, const char *topic, struct plan *plan)
{
    bool is_invalid = plan->type == PLAN_REFUSE && plan->err == EINVAL;
    if (is_invalid && admin_kind(a).polled && !lookup_topic_is_taken(a->mirror, topic))
        plan_refuse(plan, EINVAL,
                "%s (this assignment was saved during a move, so it has both old and new replicas: take those in "
                "\"removing_replicas\" out of \"partitions\")",
                plan->reason);
}
