/* Reads what `.state/status` needs, with the readers of the tables and of the partition lists. */
#include <errno.h>
#include <string.h>
#include "controller/admin/reassign/mover/mover.h"
#include "controller/readers/live.h"
#include "controller/state/for_people.h"
#include "controller/state/health.h"

/* One fault, such as a missing controller, leaves several things unknown. They share a line. */
bool note_unchecked(struct query *q, struct health *h, const char *subject)
{
    const char *why = take_doubt(q);
    if (!why)
        return false;
    WIRE_FOREACH (u, h->unchecked)
        if (strstr(u->subject, subject))
            return true;
    WIRE_FOREACH (u, h->unchecked) {
        if (strcmp(u->why, why) == 0) {
            u->subject = query_format(q, "%s, %s", u->subject, subject);
            return true;
        }
    }
    *wire_add(q->memory, h->unchecked) = (struct unchecked){subject, why};
    return true;
}

/* ---- from the brokers ---- */

static int64_t count_listed(const struct inventory *v, enum controller_view list)
{
    int64_t n = 0;
    FOREACH_PARTITION (t, p, v)
        n += t->unknown.err == 0 && partition_is_listed(list, p);
    return n;
}

/* Everything that needs only the list of brokers is sent at once. So this takes three round trips, and one more if a
 * broker has not reported any log. */
static void read_from_brokers(struct query *q, struct health *h, struct health_reading *r)
{
    struct inventory *v = &r->topics;
    r->from_brokers = true;
    r->has_topics = r->leaders_known = live_topics(q, v, NULL);
    if (!r->has_topics) {
        note_unchecked(q, h, "brokers, partitions, disks, moves");
        return;
    }
    g_autoptr(GPtrArray) logs = live_logs_send(q, v);
    Request *moves = live_moves_send(q, v);
    Request *quorum = q->facts.kraft ? quorum_send(q, v->metadata_broker) : NULL;
    live_second_opinion(q, v);
    live_logs_read(q, v, logs);
    live_check_complete(q, v);
    WIRE_FOREACH (t, v->topics)
        check_described(q, t);
    note_unchecked(q, h, "some partitions");

    bool tells_isr = check_tells_isr(q);
    note_unchecked(q, h, "in-sync replicas");
    if (tells_isr)
        live_min_isr(q, v, -1);
    note_unchecked(q, h, "min.insync.replicas");
    /* The list of moves can add partitions whose leader is unknown, so these two are counted before it. */
    r->unavailable = count_listed(v, VIEW_UNAVAILABLE);
    r->under_min_isr = tells_isr ? count_listed(v, VIEW_UNDER_MIN_ISR) : 0;

    r->moves_known = live_moves_read(q, v, moves);
    note_unchecked(q, h, "moves");
    r->under_replicated = tells_isr ? count_listed(v, VIEW_UNDER_REPLICATED) : 0;
    r->quorum = quorum ? quorum_read(q, quorum) : NULL;
    r->quorum_is_silent = q->failure.err == ETIMEDOUT;
    note_unchecked(q, h, "quorum");
    r->logs = *v;
}

/* ---- from the tree ---- */

/* Returns UNKNOWN if the list cannot be read. */
static int64_t count_lines(struct state_file *f, struct health *h, enum controller_view list, const char *subject)
{
    const char *text = read_other_file(f, read_partition_list, (int)list);
    int64_t n = 0;
    note_unchecked(f->query, h, subject);
    for (const char *c = text; c && *c; c++)
        n += *c == '\n';
    return text ? n : UNKNOWN;
}

static bool has_move(const struct topic_info *t)
{
    WIRE_FOREACH (p, t->partitions)
        if (partition_is_on_the_move(p))
            return true;
    return false;
}

/* Measuring every log would take far longer than all the rest, so only those of the topics that move are read. */
static void read_disks(struct query *q, struct health_reading *r)
{
    r->logs = (struct inventory){.all_disks = true};
    WIRE_FOREACH (t, r->topics.topics)
        if (has_move(t))
            *wire_add(q->memory, r->logs.topics) = *t;
    q->reader->logs(q, &r->logs);
}

static void read_from_tree(struct state_file *f, struct health *h, struct health_reading *r, const GArray *unbegun)
{
    struct query *q = f->query;
    r->has_topics = tree_topics(q, &r->topics, NULL);
    add_brokers(q, &r->topics);
    WIRE_FOREACH (t, r->topics.topics)
        query_fail_with(q, t->unknown);
    note_unchecked(q, h, "some partitions");
    r->unavailable = count_lines(f, h, VIEW_UNAVAILABLE, "leaders");
    r->leaders_known = r->unavailable != UNKNOWN;
    r->under_replicated = count_lines(f, h, VIEW_UNDER_REPLICATED, "in-sync replicas");
    r->under_min_isr = count_lines(f, h, VIEW_UNDER_MIN_ISR, "min.insync.replicas");
    int64_t moving = count_lines(f, h, VIEW_REASSIGNING, "moves");
    if (moving > 0)
        read_moves_from_tree(q, &r->topics);
    r->moves_known = !note_unchecked(q, h, "moves") && moving != UNKNOWN;
    add_unbegun_moves(q, &r->topics, unbegun);
    if (!q->reader) {
        query_fail(q, ENODATA, "this is a saved tree, and no running cluster");
        note_unchecked(q, h, "the present state");
        return;
    }
    read_disks(q, r);
    r->quorum = q->facts.remote_brokers && q->facts.kraft ? quorum_describe(q) : NULL;
    note_unchecked(q, h, "quorum");
}

/* The waiting moves are read first, or one could begin unseen between the two readings. */
void read_health(struct state_file *f, struct health *h, struct health_reading *ret)
{
    g_autoptr(GArray) unbegun = mover_unbegun(f->state->config.admin->mover);
    *ret = (struct health_reading){0};
    if (!partitions_need_brokers(f)) {
        read_from_tree(f, h, ret, unbegun);
        return;
    }
    read_from_brokers(f->query, h, ret);
    if (ret->has_topics)
        add_unbegun_moves(f->query, &ret->topics, unbegun);
}
