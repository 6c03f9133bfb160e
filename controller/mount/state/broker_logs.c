/* `log_dirs`, `offline_log_dirs` and `logs`: where a broker keeps its replicas. For a hosted broker they are links. A
 * live broker's lie on its machine, so each is a file with HOST:PATH, as ssh and rsync take it. */
#include <string.h>
#include "controller/brokers/broker/broker.h"
#include "controller/mount/state/files.h"
#include "controller/mount/state/hosted_broker.h"
#include "fs/base/relocation.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

typedef struct DescribeLogDirsResponse_DescribeLogDirsResult dir_result;

/* The topic of the name T-P; NULL: it has another form. */
static const char *parse_log_name(struct state_file *f, int32_t *ret_partition)
{
    const char *dash = f->n == 1 ? strrchr(f->names[0], '-') : NULL;
    return dash && path_number(dash + 1, ret_partition)
                   ? arena_text(f->query->memory, f->names[0], (size_t)(dash - f->names[0]))
                   : NULL;
}

/* `host` NULL: of a link. */
static char *place_text(const char *name, const char *host, const char *dir, bool is_log)
{
    g_autofree char *path = g_strconcat(dir, is_log ? "/" : NULL, name, NULL);
    if (!host)
        return relocated_path(path);
    return g_strdup_printf(strchr(host, ':') ? "[%s]:%s\n" : "%s:%s\n", host, path);
}

/* Keeps its place for a sweep, lists the name, or makes its place the content if it is the one that is wanted. */
static void offer(struct state_file *f, const char *name, const char *host, const char *dir, bool is_log)
{
    if (f->step.texts) {
        g_autofree char *place = place_text(name, host, dir, is_log);
        series_keep(&f->step, f->query, name, place);
        return;
    }
    if (f->n == 0)
        g_ptr_array_add(f->content.names, g_strdup(name));
    if (f->n != 1 || f->content.text || strcmp(name, f->names[0]) != 0)
        return;
    f->content.kind = host ? STATE_FILE : STATE_LINK;
    f->content.text = place_text(name, host, dir, is_log);
}

static void begin(struct state_file *f)
{
    if (f->n == 0)
        state_directory(&f->content, NULL, f->query->kind.remote_brokers ? STATE_FILE : STATE_LINK);
}

/* ---- log dirs ---- */

static bool wants_online(const struct state_file *f)
{
    return strcmp(f->file, "log_dirs") == 0;
}

static void offer_hosted_dirs(void *file, const struct hosted_view *b)
{
    struct state_file *f = file;
    for (size_t k = 0; k < b->now.n_log_dirs; k++)
        if (b->online[k] == wants_online(f))
            offer(f, query_format(f->query, "%zu", k), NULL, b->now.log_dirs[k], false);
}

static int compare_dirs(const void *a, const void *b)
{
    return strcmp(((const dir_result *)a)->LogDir, ((const dir_result *)b)->LogDir);
}

/* They are numbered in the order of their paths. */
static void offer_live_dirs(struct state_file *f)
{
    Request *request = broker_ask_log_dirs(f->query, f->broker);
    const struct DescribeLogDirsResponse *r = await_own_broker(f, request);
    if (!r || !check_own_broker(f, log_dirs_error(r)))
        return;
    WIRE_SORT(r->Results, compare_dirs);
    for (int32_t k = 0; k < r->Results.n; k++)
        if ((r->Results.items[k].ErrorCode == KERR_NONE) == wants_online(f))
            offer(f, query_format(f->query, "%d", k), request->question.host, r->Results.items[k].LogDir, false);
}

void read_log_dirs(struct state_file *f)
{
    int32_t number;
    if (f->n > 1 || (f->n == 1 && !path_number(f->names[0], &number)))
        return;
    begin(f);
    if (f->query->kind.remote_brokers)
        offer_live_dirs(f);
    else
        inspect_hosted(f, offer_hosted_dirs);
}

/* ---- logs ---- */

struct hosted_logs {
    struct state_file *file;
    char *const *dirs;
};

static bool offer_hosted_log(void *arg, const struct replica_view *log)
{
    const struct hosted_logs *l = arg;
    g_autofree char *name = partition_name(log->topic->name, log->partition);
    if (log->dir >= 0)
        offer(l->file, name, NULL, l->dirs[log->dir], true);
    return true;
}

static void offer_hosted_logs(void *file, const struct hosted_view *b)
{
    struct hosted_logs l = {file, b->now.log_dirs};
    struct replica_view log;
    int32_t partition;
    const char *topic = parse_log_name(file, &partition);
    if (b->now.core && !topic)
        broker_each_replica(b->now.core, offer_hosted_log, &l);
    else if (b->now.core && broker_replica(b->now.core, topic, partition, &log))
        offer_hosted_log(&l, &log);
}

static void offer_live_dir(struct state_file *f, const char *host, const dir_result *d)
{
    WIRE_FOREACH (t, d->Topics) {
        WIRE_FOREACH (p, t->Partitions) {
            g_autofree char *name = partition_name(t->Name, p->PartitionIndex);
            if (!topic_name_why_bad(t->Name) && !p->IsFutureKey) /* a future log is on its way into this log dir */
                offer(f, name, host, d->LogDir, true);
        }
    }
}

static void offer_live_logs(struct state_file *f, const char *topic, int32_t partition)
{
    Request *request = topic ? broker_ask_logs(f->query, f->broker, topic, &partition, 1)
                             : broker_ask_all_logs(f->query, f->broker);
    const struct DescribeLogDirsResponse *r = await_own_broker(f, request);
    if (r && check_own_broker(f, log_dirs_error(r)))
        WIRE_FOREACH (d, r->Results)
            if (!log_dir_is_remote(d->LogDir))
                offer_live_dir(f, request->question.host, d);
}

void read_logs(struct state_file *f)
{
    int32_t partition = -1;
    const char *topic = parse_log_name(f, &partition);
    if (f->n > 0 && !topic)
        return;
    begin(f);
    if (f->query->kind.remote_brokers)
        offer_live_logs(f, topic, partition);
    else
        inspect_hosted(f, offer_hosted_logs);
    if (f->content.names)
        g_ptr_array_sort(f->content.names, text_compare);
}

void sweep_logs(struct state_file *f)
{
    offer_live_logs(f, NULL, -1);
}
