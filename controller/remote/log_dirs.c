/* `log_dirs`, `offline_log_dirs`, `logs`: where the broker keeps its replicas. They lie on its machine, so each place
 * is a file with HOST:PATH, as ssh and rsync take it. Log dirs are numbered in the order of their paths. */
#include <string.h>
#include "controller/kafka/znodes.h"
#include "controller/remote/remote_core.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

typedef struct DescribeLogDirsResponse_DescribeLogDirsResult dir_result;
typedef struct DescribeLogDirsResponse_DescribeLogDirsTopic topic_result;

static bool ask_dirs(struct inquiry *i, struct state_content *ret)
{
    int32_t number;
    if (i->n > 1 || (i->n == 1 && !path_number(i->path[0], &number)))
        return false;
    i->request = request_new(&DescribeLogDirsRequest_message, 0); /* of no topic: an empty list */
    return true;
}

/* Of all logs, or the one that is named. */
static bool ask_logs(struct inquiry *i, struct state_content *ret)
{
    const char *dash = i->n == 1 ? strrchr(i->path[0], '-') : NULL;
    int32_t partition;
    if (i->n > 1 || (i->n == 1 && (!dash || !path_number(dash + 1, &partition))))
        return false;
    i->request = request_new(&DescribeLogDirsRequest_message, 0);
    struct DescribeLogDirsRequest *body = i->request->body;
    if (i->n == 0) {
        body->Topics.n = -1;
    } else {
        struct DescribeLogDirsRequest_DescribableLogDirTopic *t = wire_add(i->request->memory, body->Topics);
        t->Topic = arena_text(i->request->memory, i->path[0], (size_t)(dash - i->path[0]));
        *(int32_t *)wire_array_add(i->request->memory, &t->Partitions, sizeof(int32_t)) = partition;
    }
    return true;
}

static char *place(const struct inquiry *i, const char *dir, const char *log)
{
    const char *host = i->request->question.host;
    bool v6 = strchr(host, ':');
    return g_strdup_printf("%s%s%s:%s%s%s\n", v6 ? "[" : "", host, v6 ? "]" : "", dir, *log ? "/" : "", log);
}

static int compare_dirs(const void *a, const void *b)
{
    return strcmp(((const dir_result *)a)->LogDir, ((const dir_result *)b)->LogDir);
}

static int read_dirs(
        const struct inquiry *i, const struct DescribeLogDirsResponse *r, bool online, struct state_content *ret)
{
    GPtrArray *names = state_names_new();
    int32_t wanted = -1;
    if (r->Results.n > 1)
        qsort(r->Results.items, (size_t)r->Results.n, sizeof *r->Results.items, compare_dirs);
    if (i->n == 1)
        path_number(i->path[0], &wanted);
    for (int32_t k = 0; k < r->Results.n; k++) {
        const dir_result *d = &r->Results.items[k];
        if ((d->ErrorCode == KERR_NONE) != online)
            continue;
        g_ptr_array_add(names, g_strdup_printf("%d", k));
        if (k == wanted)
            state_file(ret, place(i, d->LogDir, ""));
    }
    if (i->n == 0) {
        state_directory(ret, names, STATE_FILE);
        return 0;
    }
    g_ptr_array_unref(names);
    return ret->text ? 0 : KERR_UNKNOWN_TOPIC_OR_PARTITION;
}

static int read_online(const struct inquiry *i, const void *response, struct state_content *ret)
{
    const struct DescribeLogDirsResponse *r = response;
    return log_dirs_error(r) != KERR_NONE ? log_dirs_error(r) : read_dirs(i, r, true, ret);
}

static int read_offline(const struct inquiry *i, const void *response, struct state_content *ret)
{
    const struct DescribeLogDirsResponse *r = response;
    return log_dirs_error(r) != KERR_NONE ? log_dirs_error(r) : read_dirs(i, r, false, ret);
}

static void add_logs(const struct inquiry *i, const dir_result *d, GPtrArray *names, struct state_content *ret)
{
    for (int32_t t = 0; t < d->Topics.n; t++) {
        const topic_result *topic = &d->Topics.items[t];
        if (topic_name_why_bad(topic->Name)) /* it can be no file's */
            continue;
        for (int32_t p = 0; p < topic->Partitions.n; p++) {
            if (topic->Partitions.items[p].IsFutureKey) /* on its way into this log dir */
                continue;
            char *name = g_strdup_printf("%s-%d", topic->Name, topic->Partitions.items[p].PartitionIndex);
            if (i->n == 1 && !ret->text && strcmp(name, i->path[0]) == 0)
                state_file(ret, place(i, d->LogDir, name));
            g_ptr_array_add(names, name);
        }
    }
}

static int read_logs(const struct inquiry *i, const void *response, struct state_content *ret)
{
    const struct DescribeLogDirsResponse *r = response;
    if (log_dirs_error(r) != KERR_NONE)
        return log_dirs_error(r);
    GPtrArray *names = state_names_new();
    for (int32_t k = 0; k < r->Results.n; k++)
        add_logs(i, &r->Results.items[k], names, ret);
    if (i->n == 0) {
        g_ptr_array_sort(names, text_compare);
        state_directory(ret, names, STATE_FILE);
        return 0;
    }
    g_ptr_array_unref(names);
    return ret->text ? 0 : KERR_UNKNOWN_TOPIC_OR_PARTITION;
}

const struct subject log_dirs_subject = {"log_dirs", ask_dirs, read_online};
const struct subject offline_log_dirs_subject = {"offline_log_dirs", ask_dirs, read_offline};
const struct subject logs_subject = {"logs", ask_logs, read_logs};
