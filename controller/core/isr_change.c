/* Partition states that others have written: by leaders before 2.7, which say so under /isr_change_notification
 * (KafkaController.processIsrChangeNotification), and by hand. */
#include "controller/core/deletion.h"
#include "controller/core/handlers.h"
#include "controller/core/nodes.h"
#include "controller/core/reassignment.h"
#include "controller/core/request_batch.h"
#include "controller/core/state_machines.h"

#define ISR_NOTIFICATIONS "/isr_change_notification"

/* The partitions that a notification names. */
static void add_named(struct controller *c, const char *path, GPtrArray *partitions)
{
    struct bytes *data = NULL;
    GArray *entries = NULL;
    g_autofree char *why = NULL;
    if (c->env.get(c->env.ctx, path, &data, NULL) != ZOK) {
        return;
    }
    if (!partition_list_decode(data, &entries, &why)) {
        complain(c, EINVAL, path, "%s", why);
    }
    bytes_unref(data);
    for (guint i = 0; entries && i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        struct partition *p = context_partition(&c->ctx, e->topic, e->partition);
        if (p) {
            g_ptr_array_add(partitions, p);
        }
    }
    if (entries) {
        g_array_unref(entries);
    }
}

/* Takes the state as the tree has it into the cache. */
static void refresh(struct controller *c, struct partition *p)
{
    struct leader_and_isr l;
    if (p->has_leadership && read_valid_partition_state(c, p, &l) == ZOK) {
        partition_take_leadership(c, p, &l);
    }
}

void isr_change_notification(struct controller *c)
{
    g_autoptr(GPtrArray) names = c->env.children(c->env.ctx, ISR_NOTIFICATIONS);
    g_autoptr(GPtrArray) partitions = g_ptr_array_new();
    if (!names || names->len == 0) {
        return;
    }
    for (guint i = 0; i < names->len; i++) {
        g_autofree char *path = g_strconcat(ISR_NOTIFICATIONS "/", names->pdata[i], NULL);
        add_named(c, path, partitions);
    }
    partitions_drop_repeated(partitions);
    for (guint i = 0; i < partitions->len; i++) {
        struct partition *p = partitions->pdata[i];
        refresh(c, p);
        batch_update_metadata(c, p);
    }
    batch_send(c);
    reassignment_check(c, partitions);
    fenced_delete_children(c, ISR_NOTIFICATIONS, names);
}

/* ---- the state's node itself was written, or removed, by another hand ---- */

/* Takes a state that a leader or a copy has written, and tells the brokers if its leader or epoch is new. */
static void adopt(struct controller *c, struct partition *p, struct leader_and_isr *now)
{
    bool leader_changed = !p->has_leadership || now->leader != p->leadership.leader ||
                          now->leader_epoch != p->leadership.leader_epoch;
    partition_take_leadership(c, p, now);
    if (deletion_decides(p->topic) || !leader_changed) {
        return;
    }
    if (replica_is_online(&c->ctx, p, p->leadership.leader)) {
        batch_leader_and_isr_all(c, p, p->replicas, false);
        partition_set_status(&c->ctx, p, PARTITION_ONLINE);
    } else {
        partition_change_state(c, p, PARTITION_OFFLINE);
    }
    batch_update_metadata(c, p);
}

/* Before 2.7, a leader writes its in-sync set itself. */
static bool is_by_leader(const struct controller *c, const struct partition *p, const struct leader_and_isr *now)
{
    return !broker_config_ibp_at_least(c->config, 2, 7, 2) && p->has_leadership &&
           now->leader == p->leadership.leader && now->leader_epoch == p->leadership.leader_epoch;
}

/* Kafka's controller does not watch the states. It finds an edit when it next changes that state, or is replaced. */
static bool is_to_adopt(struct controller *c, const struct partition *p, const struct leader_and_isr *now)
{
    if (p->has_leadership && p->leadership.partition_epoch == now->partition_epoch) {
        return false; /* known already */
    }
    return is_by_leader(c, p, now) || state_is_copied(now);
}

void partition_state_change(struct controller *c, GHashTable *names)
{
    g_autoptr(GPtrArray) sorted = text_sorted_keys(names);
    g_autoptr(GPtrArray) touched = g_ptr_array_new();
    for (guint i = 0; i < sorted->len; i++) {
        struct partition *p = context_partition_named(&c->ctx, sorted->pdata[i]);
        struct leader_and_isr now;
        if (!p) {
            continue;
        }
        if (read_valid_partition_state(c, p, &now) != ZOK) {
            if (p->reassigning) {
                deletion_resume_topic(c, p->topic->ref->name); /* it may have waited for this reassignment */
            }
            continue;
        }
        if (!is_to_adopt(c, p, &now)) {
            leader_and_isr_clear(&now);
            continue;
        }
        adopt(c, p, &now);
        g_ptr_array_add(touched, p);
    }
    isr_cleanup(c, touched);
    batch_send(c);
    if (touched->len) {
        partitions_trigger_online(c, NULL);
        reassignment_check(c, touched);
    }
}
