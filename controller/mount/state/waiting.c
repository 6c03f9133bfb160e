/* What a read of `settled` is waiting for, as one line without a newline. fs/ serves the file itself, and shows this
 * line on the reader's terminal. */
#include "controller/admin/reassign/mover/mover.h"
#include "controller/admin/moves/throttle.h"
#include "controller/mount/state/for_people.h"
#include "controller/mount/state/move_totals.h"

enum { BAR_WIDTH = 10 };

/* The barrier does not wait for the moves of other clients. */
static bool has_own_move(struct mover *mover, const GArray *moves)
{
    for (guint i = 0; i < moves->len; i++) {
        const struct reassignment_entry *e = &g_array_index(moves, struct reassignment_entry, i);
        if (mover_owns(mover, e->topic, e->partition, e->replicas))
            return true;
    }
    return false;
}

/* Returns NULL if this mount has no move. Only the topics that have moves are read. */
static const char *describe_moves(struct state_file *f)
{
    struct query *q = f->query;
    struct mover *mover = f->state->config.admin->mover;
    g_autoptr(GArray) unbegun = mover_queued_moves(mover), moves = throttle_running_moves(q->tree, q->kind.polled);
    if (!q->reader || (unbegun->len == 0 && !has_own_move(mover, moves)))
        return NULL;
    for (guint i = 0; i < unbegun->len; i++) {
        const struct reassignment_entry *e = &g_array_index(unbegun, struct reassignment_entry, i);
        reassignment_add(moves, e->topic, e->partition, e->replicas);
    }
    g_autoptr(GPtrArray) topics = throttle_topics_of(moves);
    topic_names names = {0};
    for (guint i = 0; i < topics->len; i++)
        *wire_add(q->memory, names) = query_format(q, "%s", (char *)topics->pdata[i]);
    struct inventory v;
    if (!q->reader->topics(q, &v, &names))
        return "moves, whose progress is unknown: see .state/status";
    read_moves_from_tree(q, &v);
    add_unbegun_moves(q, &v, unbegun);
    q->reader->logs(q, &v);
    const struct move_totals totals = total_moves(f, &v);
    return totals.unfinished > 0 ? query_format(q, "moves: %s", move_totals_text(q, &totals, BAR_WIDTH)) : NULL;
}

static const char *describe_other_work(struct query *q)
{
    g_autoptr(GPtrArray) deleted = mirror_children(q->tree, "/admin/delete_topics");
    if (deleted && deleted->len == 1)
        return query_format(q, "the deletion of %s", (char *)deleted->pdata[0]);
    if (deleted && deleted->len > 1)
        return query_format(q, "the deletion of %s", counted(q, deleted->len, "topic"));
    if (mirror_exists(q->tree, PREFERRED_ELECTION))
        return "the election of leaders";
    if (q->kind.polled)
        return "the brokers to describe the cluster";
    return q->kind.hosted_brokers ? "the controller, the brokers or their disks" : "the controller";
}

void read_awaited_work(struct state_file *f)
{
    struct query *q = f->query;
    query_keep_warnings(q);
    const char *work = query_health(q).up ? describe_moves(f) : "the cluster to respond: see .state/source";
    g_string_append(f->text, "waiting for ");
    append_ascii(f->text, work ? work : describe_other_work(q));
    query_take_failure(q);
}
