/* Partitions whose logs hold messages: those of an adopted cluster, or in log dirs that were refused. kafkafs copies no
 * messages. A replica that lacks some stays behind until the real cluster runs again, and must not become the one that
 * others follow. */
#include "controller/core/state_machines.h"

bool partition_has_messages(const struct controller *c, const struct partition *p)
{
    return full_logs_possible(c->env.full_logs, p->topic->ref->name, p->id, p->replicas);
}

bool partition_waits_for(const struct controller *c, const struct partition *p, int32_t broker)
{
    return broker != LEADER_NONE && partition_has_messages(c, p) && !full_logs_has_run(c->env.full_logs, broker);
}

/* Some of a kind, named by the first. */
struct held {
    const struct partition *first;
    size_t n;
};

static void add(struct held *h, const struct partition *p)
{
    h->first = h->n++ ? h->first : p;
}

void say_what_is_held(struct controller *c)
{
    struct held leaderless = {0}, moving = {0};
    struct partition_iter it = partition_iter(&c->ctx);
    for (const struct partition *p; (p = partition_iter_next(&it));) {
        if (!p->topic->deletion && p->has_leadership && partition_waits_for(c, p, p->leadership.leader)) {
            add(&leaderless, p);
        }
        if (p->reassigning && partition_has_messages(c, p)) {
            add(&moving, p);
        }
    }
    if (leaderless.n) {
        complain(c, 0, "/brokers/topics",
                "%zu partitions that hold messages (first: %s-%d) wait for leaders that have not started since the "
                "mount (broker %d); no other leader is elected, because messages could be lost",
                leaderless.n, leaderless.first->topic->ref->name, leaderless.first->id,
                leaderless.first->leadership.leader);
    }
    if (moving.n) {
        complain(c, 0, "/brokers/topics",
                "%zu reassignments (first: %s-%d) are paused, because kafkafs cannot copy messages; the real cluster "
                "will resume them",
                moving.n, moving.first->topic->ref->name, moving.first->id);
    }
}
