#include "controller/remote/kraft/quorum.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>
#include "controller/remote/client/messages.h"
#include "controller/remote/kraft/log_files.h"
#include "controller/kafka/wire/messages.h"
#include "fs/base/clock.h"
#include "fs/tree/path.h"

/* Followers fetch what is new at once, so a leader who has not heard of it will soon. */
enum {
    PATIENCE_MS = 4,
    MAX_PATIENCE_MS = 1000,
    ELECTION_MS = 10000, /* that nobody says it for so long is no election any more */
};

struct quorum {
    struct quorum_config config;
    GPtrArray *brokers; /* char*, ids of those who can still be asked; the next is the last */
    char *broker;       /* who is asked, or answered last */
    char *refusal, *last_refusal;
    pthread_mutex_t lock; /* protects what is below */
    int64_t high_watermark;
    uint64_t asked, answered;
    int64_t patience_ms, next_ms;
    int64_t said_ms; /* when somebody said it last */
};

static void finish(struct quorum *q, int64_t offset)
{
    int64_t now = monotonic_ms();
    if (q->refusal && g_strcmp0(q->refusal, q->last_refusal) != 0)
        q->config.warn(q->config.ctx, q->refusal);
    g_free(q->last_refusal);
    q->last_refusal = g_steal_pointer(&q->refusal);
    pthread_mutex_lock(&q->lock);
    q->patience_ms = offset > q->high_watermark ? PATIENCE_MS : MIN(2 * q->patience_ms, MAX_PATIENCE_MS);
    q->next_ms = offset > q->high_watermark ? now : now + q->patience_ms;
    if (offset >= 0)
        q->said_ms = now;
    if (offset >= 0 || now >= q->said_ms + ELECTION_MS)
        q->high_watermark = offset;
    q->answered = q->asked;
    pthread_mutex_unlock(&q->lock);
    q->config.answered(q->config.ctx);
}

static void answered(Request *request);

static void ask_next(struct quorum *q)
{
    while (q->brokers->len > 0) {
        g_free(q->broker);
        q->broker = g_ptr_array_steal_index(q->brokers, q->brokers->len - 1);
        int32_t id;
        if (path_number(q->broker, &id)) {
            Request *r = describe_quorum_request();
            r->question.channel = CHANNEL_FORWARDED; /* without a leader it would hold up the reads of `.state` */
            r->done = answered;
            r->arg = q;
            request_send_to(r, q->config.client, q->config.mirror, id);
            return;
        }
    }
    finish(q, -1);
}

/* The high watermark is about the leader's log. A log without the leader's epoch may still end with what a deposed
 * leader wrote at the same offsets. The file has a version, a count, and `EPOCH OFFSET` lines. */
static bool has_epoch(const struct quorum *q, int32_t epoch)
{
    g_autofree char *text = NULL;
    if (log_files_read_text(q->config.dir, "leader-epoch-checkpoint", &text, NULL) < 0)
        return true;
    const char *last = strrchr(g_strchomp(text), '\n');
    return !last || !strchr(last, ' ') || g_ascii_strtoll(last + 1, NULL, 10) >= epoch;
}

static void answered(Request *request)
{
    g_autoptr(Request) done = request;
    struct quorum *q = done->arg;
    const struct DescribeQuorumResponse *r = done->response;
    int error = r ? r->ErrorCode : 0;
    if (r && error == 0 && r->Topics.n == 1 && r->Topics.items[0].Partitions.n == 1) {
        const struct DescribeQuorumResponse_PartitionData *p = &r->Topics.items[0].Partitions.items[0];
        error = p->ErrorCode;
        if (error == 0) {
            finish(q, has_epoch(q, p->LeaderEpoch) ? p->HighWatermark : -1);
            return;
        }
    }
    if (error != 0 || done->err == EACCES) {
        g_free(q->refusal);
        q->refusal = g_strdup_printf("cannot get the quorum's committed offset from broker %s: %s", q->broker,
                done->err == EACCES ? done->why : kafka_error_name(error));
    }
    ask_next(q);
}

int quorum_ask(struct quorum *q)
{
    int64_t now = monotonic_ms();
    pthread_mutex_lock(&q->lock);
    bool open = q->asked > q->answered, ask = !open && now >= q->next_ms;
    int wait_ms = open || ask ? -1 : (int)(q->next_ms - now);
    q->asked += ask;
    pthread_mutex_unlock(&q->lock);
    if (!ask)
        return wait_ms;
    g_clear_pointer(&q->brokers, g_ptr_array_unref);
    q->brokers = mirror_children(q->config.mirror, "/brokers/ids");
    for (guint i = 0; q->broker && i < q->brokers->len; i++)
        if (strcmp(q->brokers->pdata[i], q->broker) == 0) { /* who has answered is asked first */
            g_ptr_array_add(q->brokers, g_ptr_array_steal_index(q->brokers, i));
            break;
        }
    ask_next(q);
    return -1;
}

int64_t quorum_high_watermark(struct quorum *q)
{
    pthread_mutex_lock(&q->lock);
    int64_t offset = q->high_watermark;
    pthread_mutex_unlock(&q->lock);
    return offset;
}

void quorum_forget(struct quorum *q)
{
    pthread_mutex_lock(&q->lock);
    q->high_watermark = -1;
    pthread_mutex_unlock(&q->lock);
}

void quorum_count(struct quorum *q, uint64_t *ret_asked, uint64_t *ret_answered)
{
    pthread_mutex_lock(&q->lock);
    *ret_asked = q->asked;
    *ret_answered = q->answered;
    pthread_mutex_unlock(&q->lock);
}

struct quorum *quorum_new(const struct quorum_config *config)
{
    struct quorum *q = g_new0(struct quorum, 1);
    q->config = *config;
    q->high_watermark = -1;
    q->patience_ms = PATIENCE_MS;
    pthread_mutex_init(&q->lock, NULL);
    return q;
}

void quorum_free(struct quorum *q)
{
    if (!q)
        return;
    g_clear_pointer(&q->brokers, g_ptr_array_unref);
    pthread_mutex_destroy(&q->lock);
    g_free(q->broker);
    g_free(q->refusal);
    g_free(q->last_refusal);
    g_free(q);
}
