/* A replica comes to this broker, changes its role, and goes. */
#include "controller/brokers/broker/broker_core.h"

struct replica *replica_add(struct broker *b, struct topic_ref *topic, int32_t partition)
{
    bool first;
    struct replica *r = replica_manager_add(&b->rm, topic, partition, &first);

    if (first)
        b->env->topic_created(b->env->ctx, topic->name);
    return r;
}

void replica_change_role(struct broker *b, struct replica *r, enum replica_role role)
{
    isr_drop(b, r);
    fetch_set_out_of_sync(b, r, false);
    r->role = role;
}

void replica_remove(struct broker *b, struct replica *r)
{
    struct topic_ref *topic = topic_ref_ref(r->topic);

    replica_change_role(b, r, REPLICA_NONE);
    if (replica_manager_remove(&b->rm, r))
        b->env->topic_removed(b->env->ctx, topic->name);
    topic_ref_unref(topic);
}

char *replica_path(const struct broker *b, int dir, const char *topic, int32_t partition)
{
    return g_strdup_printf("%s/%s-%d", b->dirs[dir], topic, partition);
}
