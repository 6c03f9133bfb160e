/* The rules about the cluster as a whole, and about its nodes. */
#include <inttypes.h>
#include "controller/diagnosis/health/rules.h"
#include "controller/admin/readers/live.h"

enum { FULL_PERCENT = 90 };

static struct problem *add_for_node(struct judging *j, int32_t id, const char *detail)
{
    return add_problem(j, arena_format(j->memory, "%d", id), detail);
}

void judge_cluster_unreachable(struct judging *j)
{
    if (j->snapshot->unreachable)
        add_problem(j, NULL, j->snapshot->unreachable);
}

void judge_store_failed(struct judging *j)
{
    if (j->snapshot->store_failure)
        add_problem(j, NULL, j->snapshot->store_failure);
}

/* A leader that has lost its majority may still respond, but it can commit nothing. No voter has fetched yet from one
 * that has just been elected, so at least one must have begun and stopped. */
static bool has_lost_majority(const struct DescribeQuorumResponse_PartitionData *quorum)
{
    int64_t now_ms = quorum_find_voter(quorum, quorum->LeaderId)->LastFetchTimestamp;
    int32_t present = 0;
    bool one_has_stopped = false;
    WIRE_FOREACH (voter, quorum->CurrentVoters) {
        if (quorum_voter_is_absent(voter, now_ms))
            one_has_stopped |= voter->LastFetchTimestamp >= 0;
        else
            present++;
    }
    return one_has_stopped && present <= quorum->CurrentVoters.n / 2;
}

void judge_no_controller(struct judging *j)
{
    const struct snapshot *s = j->snapshot;
    if (s->no_controller)
        add_problem(j, NULL, s->no_controller)->file = s->kraft ? ".state/source" : NULL;
    else if (s->quorum && !quorum_find_voter(s->quorum, s->quorum->LeaderId))
        add_problem(j, NULL, "the quorum has no leader")->file = ".state/views/quorum";
    else if (s->quorum && has_lost_majority(s->quorum))
        add_problem(j, NULL, "the quorum has lost its majority")->file = ".state/views/quorum";
}

void judge_broker_unreachable(struct judging *j)
{
    WIRE_FOREACH (b, j->snapshot->brokers)
        if (!b->is_down && b->failure)
            add_for_node(j, b->id, b->failure);
}

void judge_log_dir_offline(struct judging *j)
{
    WIRE_FOREACH (b, j->snapshot->brokers)
        if (b->offline_dir)
            add_for_node(j, b->id, b->offline_dir);
}

void judge_broker_down(struct judging *j)
{
    WIRE_FOREACH (b, j->snapshot->brokers) {
        if (!b->is_down)
            continue;
        struct problem *p = add_for_node(j, b->id, b->failure);
        if (b->is_hosted)
            p->file = arena_format(j->memory, ".state/brokers/%d/state", b->id);
    }
}

void judge_broker_file_unused(struct judging *j)
{
    if (j->snapshot->unused_file)
        add_problem(j, NULL, j->snapshot->unused_file);
}

/* The leader's own timestamp is its current time. */
void judge_voter_absent(struct judging *j)
{
    const struct DescribeQuorumResponse_PartitionData *quorum = j->snapshot->quorum;
    const struct DescribeQuorumResponse_ReplicaState *leader =
            quorum ? quorum_find_voter(quorum, quorum->LeaderId) : NULL;
    if (!leader)
        return;
    if (leader->LastFetchTimestamp < 0 && quorum->CurrentVoters.n > 1)
        add_unchecked(j, NULL, "the cluster does not tell when the voters have last fetched");
    WIRE_FOREACH (voter, quorum->CurrentVoters)
        if (quorum_voter_is_absent(voter, leader->LastFetchTimestamp))
            add_for_node(j, voter->ReplicaId, NULL);
}

void judge_disk_full(struct judging *j)
{
    WIRE_FOREACH (b, j->snapshot->brokers) {
        if (b->disk_percent < FULL_PERCENT)
            continue;
        const char *detail = arena_format(j->memory, "%d %% full: %s", b->disk_percent, b->disk_path);
        add_for_node(j, b->id, detail)->count = b->disk_percent;
    }
}

void judge_certificate_expiring(struct judging *j)
{
    const struct snapshot *s = j->snapshot;
    WIRE_FOREACH (c, s->certificates) {
        const char *id = c->broker >= 0 ? arena_format(j->memory, "%d", c->broker) : NULL;
        const char *owner = id ? arena_format(j->memory, "broker %s", id) : "this client";
        g_autoptr(GString) date = g_string_new(NULL);
        append_time(date, c->not_after_ms, "");
        const char *detail = arena_format(j->memory, "that of %s %s at %s (%s)", owner,
                c->not_after_ms < s->now_ms ? "expired" : "expires", date->str, c->name);
        if (!id)
            detail = arena_format(j->memory, "%s; a mount reads a renewed one only when it starts", detail);
        if (!*c->name)
            add_unchecked(j, id, arena_format(j->memory, "a new handshake has failed: %s", c->unconfirmed));
        else if (c->unconfirmed)
            add_unchecked(j, id, arena_format(j->memory, "%s, unless it was renewed: %s", detail, c->unconfirmed));
        else
            add_problem(j, id, detail);
    }
}

void judge_config_refused(struct judging *j)
{
    WIRE_FOREACH (b, j->snapshot->brokers)
        if (b->refused)
            add_for_node(j, b->id, b->refused);
}

void judge_listener_unchecked(struct judging *j)
{
    WIRE_FOREACH (b, j->snapshot->brokers)
        if (b->unchecked)
            add_for_node(j, b->id, b->unchecked);
}

void judge_entity_pending(struct judging *j)
{
    WIRE_FOREACH (path, j->snapshot->pending_entities)
        add_problem(j, *path, "brokers apply it when they are notified");
}

void judge_metadata(struct judging *j)
{
    const struct snapshot *s = j->snapshot;
    if (s->metadata_faults == 1)
        add_problem(j, NULL, s->first_metadata_fault);
    else if (s->metadata_faults > 1)
        add_problem(j, NULL,
                arena_format(j->memory, "%s, and %" PRId64 " more", s->first_metadata_fault, s->metadata_faults - 1));
}
