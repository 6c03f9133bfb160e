/* Leader epochs, and how they are raised. The tree keeps them. If somebody removes or rewrites a state, the next epoch
 * may be below what brokers have seen, and they refuse it, since an epoch has one leader. In Kafka the partition is
 * then stuck until its brokers are started again. Here they answer with the epoch that they have, and the controller
 * goes on above it, unless the mount has -o norepair. */
#include "controller/core/nodes.h"
#include "controller/core/request_batch.h"
#include "controller/core/state_machines.h"

static bool raise_epoch(struct controller *c, struct partition *p, int rc, struct leader_and_isr *l, void *arg)
{
    if (rc != ZOK) {
        g_autofree char *path = partition_state_path(p);
        complain(c, zerr_errno(rc), path, "the leader epoch could not be raised%s",
                rc == ZNONODE ? "; to recreate the missing state, elect a new controller (rm controller)" : "");
        return false;
    }
    l->leader_epoch = next_leader_epoch(p, l->leader_epoch);
    l->controller_epoch = c->epoch;
    return true;
}

static void raised(struct controller *c, struct partition *p, struct leader_and_isr *l, void *arg)
{
    partition_take_leadership(c, p, l);
    g_ptr_array_add(arg, p);
}

/* KafkaController.updateLeaderEpoch: followers and leader take notice of a changed replica list by a new epoch. The
 * bumped epoch goes into the cache, or UpdateMetadata would spread the old one (KAFKA-9212). */
void partitions_bump_leader_epoch(struct controller *c, GPtrArray *partitions)
{
    g_autoptr(GPtrArray) all = g_ptr_array_copy(partitions, NULL, NULL);
    g_ptr_array_set_size(partitions, 0);
    rewrite_partition_states(c, all, &(struct rewrite){raise_epoch, raised, partitions});
}

void partitions_renew(struct controller *c, GPtrArray *partitions)
{
    partitions_bump_leader_epoch(c, partitions);
    for (guint i = 0; i < partitions->len; i++) {
        struct partition *p = partitions->pdata[i];
        batch_leader_and_isr_all(c, p, p->replicas, false);
    }
}

/* ---- what brokers show ---- */

static bool is_behind(const struct partition *p)
{
    return p->has_leadership && p->shown_epoch >= p->leadership.leader_epoch && !deletion_decides(p->topic);
}

void leader_epoch_shown(struct controller *c, struct partition *p, int32_t broker, int32_t epoch, GPtrArray *behind)
{
    if (!p->has_leadership || epoch < p->leadership.leader_epoch) {
        return; /* raised meanwhile */
    }
    emit(c, "partition %s-%d broker %d has leader epoch %d", p->topic->ref->name, p->id, broker, epoch);
    if (!deletion_decides(p->topic) && !partition_is_repaired(c, REPAIR_LEADER_EPOCH, p)) {
        return;
    }
    p->shown_epoch = MAX(p->shown_epoch, epoch);
    if (p->leadership.leader_epoch == INT32_MAX) {
        g_autofree char *path = partition_state_path(p);
        complain(
                c, ERANGE, path, "cannot raise the leader epoch above that of broker %d: it is at its maximum", broker);
    } else if (is_behind(p)) {
        g_ptr_array_add(behind, p);
    }
}

/* Do the controller and the tree still have the state that was refused? If not, the leader has changed it itself. */
static bool is_unchanged(struct controller *c, const struct partition *p, const struct partition_state *s)
{
    struct leader_and_isr now;
    if (p->leadership.partition_epoch != s->partition_epoch || read_partition_state(c, p, &now) != ZOK) {
        return false;
    }
    leader_and_isr_clear(&now);
    return now.partition_epoch == s->partition_epoch;
}

/* Will this broker refuse the partition's state again, however often it is sent? */
static bool is_fenced(struct controller *c, const struct partition *p, const struct partition_state *s,
        enum kafka_error error, int32_t held)
{
    if (error != KERR_FENCED_LEADER_EPOCH && error != KERR_NOT_LEADER_OR_FOLLOWER) {
        return false;
    }
    if (held != p->leadership.leader_epoch) {
        return held > p->leadership.leader_epoch;
    }
    return s->leader_epoch == held && (error == KERR_NOT_LEADER_OR_FOLLOWER || is_unchanged(c, p, s));
}

void leader_epochs_fenced(struct controller *c, int32_t broker, const struct control_request *request,
        const struct control_response *response)
{
    g_autoptr(GPtrArray) behind = g_ptr_array_new();
    guint n = MIN(request->partition_states->len, response->leader_epochs->len);
    for (guint i = 0; i < n; i++) {
        const struct partition_state *s = request->partition_states->pdata[i];
        struct partition *p = context_partition(&c->ctx, s->topic->name, s->partition);
        enum kafka_error error = g_array_index(response->partition_errors, enum kafka_error, i);
        int32_t held = g_array_index(response->leader_epochs, int32_t, i);
        if (p && p->has_leadership && strcmp(p->topic->ref->id, s->topic->id) == 0 && is_fenced(c, p, s, error, held)) {
            leader_epoch_shown(c, p, broker, held, behind);
        }
    }
    partitions_renew(c, behind);
    batch_send(c);
}

void leader_epochs_retry(struct controller *c)
{
    g_autoptr(GPtrArray) behind = g_ptr_array_new();
    struct partition_iter it = partition_iter(&c->ctx);
    for (struct partition *p; (p = partition_iter_next(&it));) {
        if (is_behind(p) && p->leadership.leader_epoch < INT32_MAX) {
            g_ptr_array_add(behind, p);
        }
    }
    partitions_renew(c, behind);
    batch_send(c);
}
