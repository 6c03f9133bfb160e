/* `.state/topics/T/deletion`. The tree shows which brokers are gone. That a log dir of a live cluster has failed,
 * and which replicas are still on a disk, only its brokers know. */
#include <string.h>
#include "controller/mount/state/files.h"
#include "fs/base/text.h"

typedef struct DescribeLogDirsResponse_DescribeLogDirsResult dir_result;

static bool has_log(const dir_result *d, const char *topic, int32_t partition)
{
    for (int32_t t = 0; t < d->Topics.n; t++)
        for (int32_t p = 0; strcmp(d->Topics.items[t].Name, topic) == 0 && p < d->Topics.items[t].Partitions.n; p++)
            if (d->Topics.items[t].Partitions.items[p].PartitionIndex == partition)
                return true;
    return false;
}

static void add(GString *list, const char *separator, const char *text)
{
    g_string_append_printf(list, "%s%s", list->len > 0 ? separator : "", text);
}

static void add_path(GString *list, const char *path)
{
    g_string_append(list, list->len > 0 ? ", " : "");
    text_append_printable(list, path, strlen(path));
}

/* Adds to `failed` the log dirs that have, with the replicas that may lie there; to `found` those on a good disk. */
static void read_broker(struct state_file *f, const TopicAssignment *assignment, const Request *i, GString *failed,
        GString *found, bool *gone)
{
    const struct DescribeLogDirsResponse *r = i->response;
    if (log_dirs_error(r) != KERR_NONE) {
        query_log(f->query, 0, "the log dirs of broker %d are not included: it returned %s", i->broker,
                kafka_error_name(log_dirs_error(r)));
        return;
    }
    g_autoptr(GString) dirs = g_string_new(NULL), missing = g_string_new(NULL), here = g_string_new(NULL);
    for (int32_t d = 0; d < r->Results.n; d++)
        if (r->Results.items[d].ErrorCode == KERR_KAFKA_STORAGE_ERROR)
            add_path(dirs, r->Results.items[d].LogDir);
    for (guint p = 0; p < assignment->partitions->len; p++) {
        const struct partition_assignment *a = &g_array_index(assignment->partitions, struct partition_assignment, p);
        if (!broker_ids_contain(a->replicas, i->broker))
            continue;
        bool on_disk = false;
        for (int32_t d = 0; d < r->Results.n; d++)
            on_disk |= has_log(&r->Results.items[d], f->topic, a->partition);
        g_autofree char *name = g_strdup_printf("%s-%d", f->topic, a->partition);
        add(on_disk ? here : missing, ", ", name);
    }
    *gone |= missing->len > 0;
    if (here->len > 0) {
        g_autofree char *text = g_strdup_printf("broker %d has %s", i->broker, here->str);
        add(found, "; ", text);
    }
    if (dirs->len > 0 && missing->len > 0) {
        g_autofree char *text =
                g_strdup_printf("broker %d has a failed log dir: %s (it may hold %s), fix that and restart the broker",
                        i->broker, dirs->str, missing->str);
        add(failed, "; ", text);
    }
}

/* One request for each broker with a replica. */
static GPtrArray *ask_brokers(struct state_file *f, const TopicAssignment *assignment)
{
    GPtrArray *requests = g_ptr_array_new();
    g_autoptr(GHashTable) asked = g_hash_table_new(NULL, NULL);
    const struct partition_assignment *first = (const void *)assignment->partitions->data;
    guint n = assignment->partitions->len;
    g_autofree int32_t *partitions = g_new(int32_t, n);
    for (guint p = 0; p < n; p++)
        partitions[p] = first[p].partition;
    for (guint p = 0; p < n; p++) {
        for (uint32_t i = 0; i < first[p].replicas->n; i++) {
            int32_t broker = first[p].replicas->id[i];
            if (g_hash_table_add(asked, GINT_TO_POINTER(broker)))
                g_ptr_array_add(requests, broker_ask_logs(f->query, broker, f->topic, partitions, n));
        }
    }
    return requests;
}

static void add_what_brokers_know(struct state_file *f, const TopicAssignment *assignment)
{
    g_autoptr(GString) failed = g_string_new(NULL), found = g_string_new(NULL);
    g_autoptr(GPtrArray) requests = ask_brokers(f, assignment);
    g_autofree char *of_tree = g_strchomp(g_strdup(f->text->str));
    bool gone = false, ineligible = g_str_has_prefix(of_tree, "ineligible: ");
    for (guint i = 0; i < requests->len; i++) {
        Request *r = requests->pdata[i];
        if (query_wait(f->query, r))
            read_broker(f, assignment, r, failed, found, &gone);
        else if (lookup_is_registered(f->query->tree, r->broker))
            query_log(f->query, 0, "the log dirs of broker %d are not included: %s", r->broker, r->why);
    }
    if (failed->len > 0)
        g_string_printf(
                f->text, "%s%s%s\n", ineligible ? of_tree : "ineligible: ", ineligible ? "; " : "", failed->str);
    else if (found->len > 0 && !ineligible)
        g_string_printf(f->text, "%s: still on disk: %s\n", gone ? "started" : of_tree, found->str);
}

void read_deletion(struct state_file *f)
{
    if (!show_view(f, (struct view_request){.view = VIEW_DELETION}, f->text) || !f->query->kind.remote_brokers ||
            strcmp(f->text->str, "none\n") == 0)
        return;
    g_autoptr(TopicAssignment) assignment = topic_assignment_read(f->query->tree, f->topic, NULL);
    if (assignment)
        add_what_brokers_know(f, assignment);
}
