/* What follows when replicas are not online any more: their broker has gone, or a log dir has failed
 * (KafkaController.onReplicasBecomeOffline). */
#include "controller/core/deletion.h"
#include "controller/core/handlers.h"
#include "controller/core/request_batch.h"
#include "controller/core/state_machines.h"

/* Partitions of topics that are not being deleted, whose leader is not online. */
static void add_leaderless(struct controller *c, const GArray *replicas, GPtrArray *partitions)
{
    for (guint i = 0; i < replicas->len; i++) {
        struct partition *p = g_array_index(replicas, struct replica_of, i).p;
        bool led = p->has_leadership && replica_is_online(&c->ctx, p, p->leadership.leader);
        if (p->has_leadership && !led && p->status == PARTITION_ONLINE) {
            g_ptr_array_add(partitions, p);
        }
    }
    partitions_drop_repeated(partitions);
}

/* A leader that was taken out of the assignment by hand is not among the replicas of its broker. */
static void add_led_by_strangers(struct controller *c, GPtrArray *partitions)
{
    struct partition_iter it = partition_iter(&c->ctx);
    for (struct partition *p; (p = partition_iter_next(&it));) {
        int32_t leader = p->leadership.leader;
        if (p->has_leadership && p->status == PARTITION_ONLINE && !deletion_decides(p->topic) &&
                !broker_ids_contain(p->replicas, leader) && !replica_is_online(&c->ctx, p, leader)) {
            g_ptr_array_add(partitions, p);
        }
    }
}

void replicas_become_offline(struct controller *c, GArray *replicas)
{
    g_autoptr(GArray) normal = replicas_new();
    g_autoptr(GArray) deleting = replicas_new();
    g_autoptr(GPtrArray) leaderless = g_ptr_array_new();
    for (guint i = 0; i < replicas->len; i++) {
        const struct replica_of *r = &g_array_index(replicas, struct replica_of, i);
        g_array_append_val(deletion_decides(r->p->topic) ? deleting : normal, *r);
    }
    add_leaderless(c, normal, leaderless);
    add_led_by_strangers(c, leaderless);
    partitions_change_state(c, leaderless, PARTITION_OFFLINE);
    size_t elected = partitions_trigger_online(c, NULL);
    replicas_change_state(c, normal, REPLICA_OFFLINE);
    deletion_fail_replicas(c, deleting);
    if (normal->len == 0 && elected == 0) {
        batch_update_metadata_empty(c); /* nothing else tells the others who is alive (KAFKA-13225) */
        batch_send(c);
    }
}
