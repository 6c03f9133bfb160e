/* The rules about topics and their partitions. Each gives at most one problem for a topic. */
#include <inttypes.h>
#include <string.h>
#include "controller/diagnosis/health/rules.h"
#include "fs/base/units.h"

/* A deletion that has not ended after this long is waiting for something, even if the tree does not show what. */
enum { SLOW_DELETION_MS = 60000 };

static void add_with_status(struct judging *j, const char *topic, const char *detail)
{
    add_problem(j, topic, detail)->file = arena_format(j->memory, ".state/topics/%s/status", topic);
}

static bool is_down(const struct snapshot *s, int32_t broker)
{
    const struct broker_health *b = snapshot_broker(s, broker);
    return !b || b->is_down;
}

/* ---- partitions ---- */

typedef bool partition_test(const struct snapshot *s, const struct topic_info *t, const struct partition_info *p);

/* If followers run and still fall behind, the fault can be the leader's. An offline partition keeps its last leader in
 * the ISR, so a broker that is down is lacking in any case. */
static struct common_brokers find_suspects(struct judging *j, const struct partition_info *p)
{
    struct common_brokers found = {.leader = -1};
    WIRE_FOREACH (r, p->replicas) {
        bool broker_is_down = is_down(j->snapshot, r->broker);
        if (!broker_is_down && (r->in_sync || r->adding))
            continue;
        *wire_add(j->memory, found.lacking) = r->broker;
        if (!broker_is_down && !snapshot_broker(j->snapshot, r->broker)->offline_dir)
            found.leader = p->leader;
    }
    WIRE_SORT(found.lacking, id_compare);
    return found;
}

/* Adds one problem for the topic's partitions that pass the test. Returns NULL if none does. */
static struct problem *add_partitions(struct judging *j, const struct topic_info *t, partition_test *test)
{
    struct problem *problem = NULL;
    WIRE_FOREACH (p, t->partitions) {
        if (!test(j->snapshot, t, p))
            continue;
        const struct common_brokers suspects = find_suspects(j, p);
        if (problem) {
            problem->count++;
            common_brokers_narrow(j->memory, &problem->common, &suspects);
        } else {
            problem = add_problem(j, t->name, NULL);
            problem->first_partition = arena_format(j->memory, "%s-%d", t->name, p->id);
            problem->common = suspects;
        }
    }
    return problem;
}

static void add_for_each_topic(struct judging *j, partition_test *test)
{
    WIRE_FOREACH (t, j->snapshot->topics.topics)
        add_partitions(j, t, test);
}

static bool is_offline(const struct snapshot *s, const struct topic_info *t, const struct partition_info *p)
{
    return partition_faults(t, p) & FAULT_UNAVAILABLE;
}

void judge_partition_offline(struct judging *j)
{
    add_for_each_topic(j, is_offline);
}

static bool is_under_replicated(const struct snapshot *s, const struct topic_info *t, const struct partition_info *p)
{
    return !s->hides_isr && (partition_faults(t, p) & FAULT_UNDER_REPLICATED);
}

void judge_partition_under_replicated(struct judging *j)
{
    WIRE_FOREACH (t, j->snapshot->topics.topics) {
        struct problem *problem = add_partitions(j, t, is_under_replicated);
        if (problem && !j->snapshot->moves_known)
            problem->detail = ", unless a move is adding replicas";
    }
}

static bool is_under_min_isr(const struct snapshot *s, const struct topic_info *t, const struct partition_info *p)
{
    bool tells_isr = !s->hides_isr && p->replicas.n > 0;
    return tells_isr && (partition_faults(t, p) & FAULT_UNDER_MIN_ISR);
}

/* A leader that caps the minimum also counts the replicas that a move is adding. */
static bool refuses_writes(const struct snapshot *s, const struct topic_info *t, const struct partition_info *p)
{
    if (!is_under_min_isr(s, t, p))
        return false;
    WIRE_FOREACH (r, p->replicas)
        if (!r->in_sync && !r->waits)
            return true;
    const struct broker_health *leader = snapshot_broker(s, p->leader);
    return !leader || !leader->caps_min_isr;
}

void judge_partition_under_min_isr(struct judging *j)
{
    WIRE_FOREACH (t, j->snapshot->topics.topics) {
        if (add_partitions(j, t, refuses_writes))
            continue;
        struct problem *capped = add_partitions(j, t, is_under_min_isr);
        if (!capped)
            continue;
        capped->level = PROBLEM_NOTE;
        capped->detail = "; Kafka caps the minimum at the replication factor";
    }
}

static bool has_stuck_move(const struct snapshot *s, const struct topic_info *t, const struct partition_info *p)
{
    bool lacks_leader = p->leader < 0 && t->unknown.err == 0 && !p->is_undescribed;
    WIRE_FOREACH (r, p->replicas)
        if (r->adding && (lacks_leader || is_down(s, r->broker)))
            return true;
    return false;
}

void judge_move_stuck(struct judging *j)
{
    add_for_each_topic(j, has_stuck_move);
}

static bool has_paused_move(const struct snapshot *s, const struct topic_info *t, const struct partition_info *p)
{
    return s->adopts && p->moving && p->adopted && !has_stuck_move(s, t, p);
}

void judge_move_paused(struct judging *j)
{
    add_for_each_topic(j, has_paused_move);
}

void judge_offsets_topic_one_replica(struct judging *j)
{
    const struct topic_info *t = inventory_topic(&j->snapshot->topics, OFFSETS_TOPIC);
    if (!t || t->unknown.err != 0 || j->snapshot->brokers.n < 2)
        return;
    WIRE_FOREACH (p, t->partitions) {
        if (p->replicas.n == 1) {
            add_problem(j, t->name,
                    arena_format(j->memory, "some groups stop whenever broker %d does", p->replicas.items->broker));
            return;
        }
    }
}

void judge_replica_missing(struct judging *j)
{
    struct problem *problem = NULL;
    WIRE_FOREACH (m, j->snapshot->missing) {
        if (problem && strcmp(problem->subject, m->topic) == 0)
            problem->count++;
        else
            problem = add_problem(j, m->topic,
                    arena_format(j->memory, "broker %d lacks %s-%d; a restart creates it empty", m->broker, m->topic,
                            m->partition));
    }
}

/* ---- deletions ---- */

/* Returns a broker of the topic that holds deletions, or NULL. */
static const struct broker_health *find_paused(const struct snapshot *s, const char *topic)
{
    const struct topic_info *t = inventory_topic(&s->topics, topic);
    if (!t)
        return NULL;
    WIRE_FOREACH (p, t->partitions) {
        WIRE_FOREACH (r, p->replicas) {
            const struct broker_health *b = snapshot_broker(s, r->broker);
            if (b && b->deletion_paused)
                return b;
        }
    }
    return NULL;
}

void judge_deletion_stuck(struct judging *j)
{
    const struct snapshot *s = j->snapshot;
    WIRE_FOREACH (d, s->deletions) {
        if (d->ineligible) {
            add_with_status(j, d->topic, arena_format(j->memory, "%s waits, because %s", d->topic, d->ineligible));
        } else if (s->now_ms - d->marked_ms > SLOW_DELETION_MS && !find_paused(s, d->topic)) {
            g_autofree char *age = units_age(s->now_ms - d->marked_ms);
            add_with_status(j, d->topic, arena_format(j->memory, "%s was marked for deletion %s", d->topic, age));
        }
    }
}

void judge_deletion_paused(struct judging *j)
{
    WIRE_FOREACH (d, j->snapshot->deletions) {
        const struct broker_health *b = find_paused(j->snapshot, d->topic);
        if (b && !d->ineligible)
            add_with_status(j, d->topic, arena_format(j->memory, "%s, on broker %d", d->topic, b->id));
    }
}

/* ---- configs ---- */

/* It takes a broker's rate and a topic's list of throttled replicas to slow anything down. */
void judge_throttle_unused(struct judging *j)
{
    const struct snapshot *s = j->snapshot;
    if (!s->rates.file && !s->rates.unread)
        return;
    WIRE_FOREACH (t, s->topics.topics) {
        if (!t->throttled || t->is_deleting || topic_is_on_the_move(t))
            continue;
        if (!s->rates.file)
            add_unchecked(j, t->name, s->rates.unread);
        else if (!s->moves_known)
            add_unchecked(j, t->name, "it is throttled, and the moves are unknown");
        else
            add_problem(j, t->name, NULL)->file = arena_format(j->memory, "config/topics/%s", t->name);
    }
}

void judge_config_pending(struct judging *j)
{
    WIRE_FOREACH (topic, j->snapshot->pending_configs)
        add_with_status(j, *topic, "brokers apply it when they are notified");
}
