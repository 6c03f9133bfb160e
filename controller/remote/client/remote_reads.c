/* Limits the remote reads that this process has open on a broker. Kafka has 110 places for them, which consumers of
 * Tiered Storage need too, and it rejects whatever does not fit. */
#include "controller/remote/client/peer_core.h"
#include "fs/base/clock.h"

/* A broker goes on with a search after its connection has closed, until remote.list.offsets.request.timeout.ms. */
enum { BROKER_TIMEOUT_MS = 30000 };

static int count_abandoned(const struct peer *p)
{
    return monotonic_ms() < p->abandoned_until_ms ? p->abandoned_reads : 0;
}

void remote_reads_abandon(struct peer *p, const struct sent *s)
{
    if (s->remote_reads == 0)
        return;
    p->abandoned_reads = count_abandoned(p) + s->remote_reads;
    p->abandoned_until_ms = monotonic_ms() + BROKER_TIMEOUT_MS;
}

bool remote_reads_fit(const struct peer *p, const struct client_question *q)
{
    if (q->remote_reads == 0)
        return true;
    int open = count_abandoned(p);
    for (const GList *l = p->sent.head; l; l = l->next)
        open += ((const struct sent *)l->data)->remote_reads;
    return open + q->remote_reads <= CLIENT_MAX_REMOTE_READS;
}

bool remote_reads_are_blocked(const struct peer *p, const struct client_question *q)
{
    return count_abandoned(p) + q->remote_reads > CLIENT_MAX_REMOTE_READS;
}
