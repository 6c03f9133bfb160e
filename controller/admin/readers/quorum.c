/* Describes the KRaft quorum, and checks whether it would keep a majority without one node. */
#include <errno.h>
#include "controller/admin/readers/live.h"
#include "fs/base/clock.h"

typedef struct DescribeQuorumResponse_PartitionData Quorum;
typedef struct DescribeQuorumResponse_ReplicaState Node;

Request *quorum_send(struct query *q, int32_t broker)
{
    Request *r = describe_quorum_request();
    r->question.channel = CHANNEL_FORWARDED;
    r->question.timeout_ms = CLIENT_SILENCE_MS; /* a broker waits for a quorum leader, and must not count as silent */
    return query_send(q, broker, r);
}

const Quorum *quorum_read(struct query *q, Request *r)
{
    const struct DescribeQuorumResponse *response = query_response(q, r);
    if (!response || !query_check(q, r, response->ErrorCode, "the", "quorum"))
        return NULL;
    const Quorum *quorum = response->Topics.n == 1 && response->Topics.items->Partitions.n == 1
                                   ? response->Topics.items->Partitions.items
                                   : NULL;
    if (!query_check(q, r, quorum ? quorum->ErrorCode : KERR_UNKNOWN_SERVER_ERROR, "the", "quorum") || !quorum)
        return NULL;
    if (quorum->CurrentVoters.n <= 0) {
        query_fail(q, EPROTO, "broker %d described a quorum without voters", r->broker);
        return NULL;
    }
    WIRE_SORT(quorum->CurrentVoters, id_compare);
    WIRE_SORT(quorum->Observers, id_compare);
    return quorum;
}

const Quorum *quorum_describe(struct query *q)
{
    if (!query_ask_any(q, metadata_request(), -1))
        return NULL;
    return quorum_read(q, quorum_send(q, q->responder));
}

const Node *quorum_find_voter(const Quorum *quorum, int32_t id)
{
    return WIRE_SEARCH(quorum->CurrentVoters, &id, id_compare);
}

/* ---- which voters respond now ---- */

/* A follower's fetch waits at the leader for up to 500 ms. The leader updates LastFetchTimestamp again when that wait
 * ends, even if the follower has died meanwhile. So only a timestamp that is more than FETCH_WAIT_MS after the start of
 * the check proves that the follower has sent a new fetch. */
enum { FETCH_WAIT_MS = 600, RECENT_MS = 3000, PATIENCE_MS = 2000, POLL_MS = 100 };

bool quorum_voter_is_absent(const Node *voter, int64_t now_ms)
{
    return now_ms >= 0 && voter->LastFetchTimestamp < now_ms - RECENT_MS;
}

enum presence { PRESENT, ABSENT, UNDECIDED };

/* `began_ms` is the start of the check on the leader's clock. A controller that is not also a broker is rarely
 * reachable, so it is judged by the time of its last fetch from the leader. */
static enum presence presence_of(const struct inventory *v, const Quorum *quorum, const Node *voter, int64_t began_ms)
{
    const struct broker_info *broker = inventory_broker(v, voter->ReplicaId);
    if (voter->ReplicaId == quorum->LeaderId)
        return PRESENT;
    if (quorum_voter_is_absent(voter, began_ms))
        return ABSENT;
    if (broker)
        return broker->responds ? PRESENT : ABSENT;
    return began_ms < 0 ? ABSENT : voter->LastFetchTimestamp > began_ms + FETCH_WAIT_MS ? PRESENT : UNDECIDED;
}

static void look(struct query *q, struct quorum_watch *w)
{
    w->latest = quorum_describe(q);
    w->failure = q->failure;
}

static void begin_watch(struct query *q, struct quorum_watch *w)
{
    w->deadline_ms = monotonic_ms() + PATIENCE_MS;
    look(q, w);
    const Node *leader = w->latest ? quorum_find_voter(w->latest, w->latest->LeaderId) : NULL;
    w->began_ms = leader ? leader->LastFetchTimestamp : UNKNOWN; /* the leader's own timestamp is its current time */
}

void quorum_check_without(struct query *q, struct quorum_watch *w, const struct inventory *v, int32_t broker)
{
    if (w->deadline_ms == 0)
        begin_watch(q, w);
    query_fail_with(q, w->failure);
    for (; w->latest; look(q, w)) {
        const Quorum *quorum = w->latest;
        int32_t counts[UNDECIDED + 1] = {0}, majority = quorum->CurrentVoters.n / 2 + 1;
        WIRE_FOREACH (voter, quorum->CurrentVoters)
            if (voter->ReplicaId != broker)
                counts[presence_of(v, quorum, voter, w->began_ms)]++;
        if (counts[PRESENT] >= majority)
            return;
        if (counts[PRESENT] + counts[UNDECIDED] < majority || monotonic_ms() >= w->deadline_ms) {
            /* A quorum of one or two voters can never spare one, so the caller must not be told to try again. */
            int32_t other_voters = counts[PRESENT] + counts[ABSENT] + counts[UNDECIDED];
            int err = other_voters < majority ? EOPNOTSUPP : EBUSY;
            query_fail(q, err, "the quorum would have %d of its %d voters, and needs %d", counts[PRESENT],
                    quorum->CurrentVoters.n, majority);
            return;
        }
        g_usleep(POLL_MS * G_TIME_SPAN_MILLISECOND); /* Kafka has no event for a follower's fetch */
    }
}
