/* `log_dirs`, `offline_log_dirs` and `logs`: where a broker keeps its replicas. For a hosted broker they are links. A
 * live broker's lie on its machine, so each is a file with HOST:PATH, as ssh and rsync take it. */
#include <string.h>
#include "controller/broker/broker.h"
#include "controller/state/files.h"
#include "controller/state/hosted_broker.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

typedef struct DescribeLogDirsResponse_DescribeLogDirsResult dir_result;

/* The topic of the name T-P; NULL: it has another form. */
static const char *parse_log_name(struct query *q, int32_t *ret_partition)
{
    const char *dash = q->n == 1 ? strrchr(q->names[0], '-') : NULL;
    return dash && path_number(dash + 1, ret_partition)
                   ? arena_text(q->memory, q->names[0], (size_t)(dash - q->names[0]))
                   : NULL;
}

/* Lists the name, or makes its place the content if it is the one that is wanted. `host` NULL: a link. */
static void offer(struct query *q, const char *name, const char *host, const char *dir, bool is_log)
{
    if (q->n == 0)
        g_ptr_array_add(q->content.names, g_strdup(name));
    if (q->n != 1 || q->content.text || strcmp(name, q->names[0]) != 0)
        return;
    g_autofree char *path = g_strconcat(dir, is_log ? "/" : NULL, name, NULL);
    q->content.kind = host ? STATE_FILE : STATE_LINK;
    q->content.text = host ? g_strdup_printf(strchr(host, ':') ? "[%s]:%s\n" : "%s:%s\n", host, path) : g_strdup(path);
}

static void begin(struct query *q)
{
    if (q->n == 0)
        state_directory(&q->content, NULL, query_is_live(q) ? STATE_FILE : STATE_LINK);
}

/* ---- log dirs ---- */

static bool wants_online(const struct query *q)
{
    return strcmp(q->file, "log_dirs") == 0;
}

static void offer_hosted_dirs(void *query, const struct hosted_view *b)
{
    struct query *q = query;
    for (size_t k = 0; k < b->now.n_log_dirs; k++)
        if (b->online[k] == wants_online(q))
            offer(q, query_format(q, "%zu", k), NULL, b->now.log_dirs[k], false);
}

static int compare_dirs(const void *a, const void *b)
{
    return strcmp(((const dir_result *)a)->LogDir, ((const dir_result *)b)->LogDir);
}

/* They are numbered in the order of their paths. */
static void offer_live_dirs(struct query *q)
{
    Request *request = request_new(&DescribeLogDirsRequest_message, 0); /* of no topic */
    const struct DescribeLogDirsResponse *r = query_ask_broker(q, request);
    if (!r || !query_check_broker(q, log_dirs_error(r)))
        return;
    WIRE_SORT(r->Results, compare_dirs);
    for (int32_t k = 0; k < r->Results.n; k++)
        if ((r->Results.items[k].ErrorCode == KERR_NONE) == wants_online(q))
            offer(q, query_format(q, "%d", k), request->question.host, r->Results.items[k].LogDir, false);
}

void read_log_dirs(struct query *q)
{
    int32_t number;
    if (q->n > 1 || (q->n == 1 && !path_number(q->names[0], &number)))
        return;
    begin(q);
    if (query_is_live(q))
        offer_live_dirs(q);
    else
        inspect_hosted(q, offer_hosted_dirs);
}

/* ---- logs ---- */

struct hosted_logs {
    struct query *query;
    char *const *dirs;
};

static bool offer_hosted_log(void *arg, const struct replica_view *log)
{
    const struct hosted_logs *l = arg;
    g_autofree char *name = partition_name(log->topic->name, log->partition);
    if (log->dir >= 0)
        offer(l->query, name, NULL, l->dirs[log->dir], true);
    return true;
}

static void offer_hosted_logs(void *query, const struct hosted_view *b)
{
    struct hosted_logs l = {query, b->now.log_dirs};
    struct replica_view log;
    int32_t partition;
    const char *topic = parse_log_name(query, &partition);
    if (b->now.core && !topic)
        broker_each_replica(b->now.core, offer_hosted_log, &l);
    else if (b->now.core && broker_replica(b->now.core, topic, partition, &log))
        offer_hosted_log(&l, &log);
}

static void offer_live_dir(struct query *q, const char *host, const dir_result *d)
{
    WIRE_FOREACH (t, d->Topics) {
        WIRE_FOREACH (p, t->Partitions) {
            g_autofree char *name = partition_name(t->Name, p->PartitionIndex);
            if (!topic_name_why_bad(t->Name) && !p->IsFutureKey) /* a future log is on its way into this log dir */
                offer(q, name, host, d->LogDir, true);
        }
    }
}

static void offer_live_logs(struct query *q, const char *topic, int32_t partition)
{
    Request *request = request_new(&DescribeLogDirsRequest_message, 0);
    struct DescribeLogDirsRequest *body = request->body;
    if (topic) {
        wire_add(q->memory, body->Topics)->Topic = topic;
        *wire_add(q->memory, body->Topics.items->Partitions) = partition;
    } else {
        body->Topics.n = -1;
    }
    const struct DescribeLogDirsResponse *r = query_ask_broker(q, request);
    if (r && query_check_broker(q, log_dirs_error(r)))
        WIRE_FOREACH (d, r->Results)
            if (!log_dir_is_remote(d->LogDir))
                offer_live_dir(q, request->question.host, d);
}

void read_logs(struct query *q)
{
    int32_t partition = -1;
    const char *topic = parse_log_name(q, &partition);
    if (q->n > 0 && !topic)
        return;
    begin(q);
    if (query_is_live(q))
        offer_live_logs(q, topic, partition);
    else
        inspect_hosted(q, offer_hosted_logs);
    if (q->content.names)
        g_ptr_array_sort(q->content.names, text_compare);
}
