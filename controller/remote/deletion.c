/* `.state/topics/T/deletion` of a running cluster. The tree shows which brokers are gone; that a log dir has failed,
 * and which replicas are still on a disk, only brokers know. */
#include <errno.h>
#include <string.h>
#include "controller/kafka/znodes.h"
#include "controller/remote/remote_core.h"
#include "controller/client/survey.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

struct explanation {
    struct state_question tree; /* first: the question to whoever reads the tree */
    struct remote *remote;
    struct state_question *asker;
    char *topic;
    char *text; /* what the tree says */
    struct topic_assignment *assignment;
};

typedef struct DescribeLogDirsResponse_DescribeLogDirsResult dir_result;

/* ---- reading ---- */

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
static void read_broker(const struct explanation *x, const Request *i, GString *failed, GString *found, bool *gone)
{
    const struct DescribeLogDirsResponse *r = i->response;
    if (log_dirs_error(r) != KERR_NONE) {
        journal_error(x->remote->config.errors, error_meaning(log_dirs_error(r)).err, x->asker->path,
                "the log dirs of broker %d are not included: it returned %s", i->broker,
                kafka_error_name(log_dirs_error(r)));
        return;
    }
    g_autoptr(GString) dirs = g_string_new(NULL), missing = g_string_new(NULL), here = g_string_new(NULL);
    for (int32_t d = 0; d < r->Results.n; d++)
        if (r->Results.items[d].ErrorCode == KERR_KAFKA_STORAGE_ERROR)
            add_path(dirs, r->Results.items[d].LogDir);
    for (guint p = 0; p < x->assignment->partitions->len; p++) {
        const struct partition_assignment *a =
                &g_array_index(x->assignment->partitions, struct partition_assignment, p);
        if (!broker_ids_contain(a->replicas, i->broker))
            continue;
        bool on_disk = false;
        for (int32_t d = 0; d < r->Results.n; d++)
            on_disk |= has_log(&r->Results.items[d], x->topic, a->partition);
        g_autofree char *name = g_strdup_printf("%s-%d", x->topic, a->partition);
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

/* ---- answering ---- */

static void explanation_free(struct explanation *x)
{
    topic_assignment_free(x->assignment);
    g_free(x->topic);
    g_free(x->text);
    g_free(x);
}

static void surveyed(void *arg, struct survey *survey)
{
    struct explanation *x = arg;
    g_autoptr(GString) failed = g_string_new(NULL), found = g_string_new(NULL);
    const GPtrArray *items = survey_items(survey);
    bool gone = false, ineligible = g_str_has_prefix(x->text, "ineligible: ");
    for (guint i = 0; i < items->len; i++) {
        const Request *item = items->pdata[i];
        if (item->response)
            read_broker(x, item, failed, found, &gone);
    }
    g_autoptr(GString) text = g_string_new(x->text);
    if (failed->len > 0) {
        if (!ineligible)
            g_string_assign(text, "ineligible: ");
        g_string_append_printf(text, "%s%s", ineligible ? "; " : "", failed->str);
    } else if (found->len > 0 && !ineligible) {
        g_string_printf(text, "%s: still on disk: %s", gone ? "started" : x->text, found->str);
    }
    g_string_append_c(text, '\n');
    state_answer_bytes(x->asker, text->str, text->len);
    survey_free(survey);
    explanation_free(x);
}

static void ask_brokers(struct explanation *x)
{
    struct survey *survey = survey_new(x->remote->config.client, x->remote->config.mirror, surveyed, x);
    g_autoptr(GHashTable) requests = g_hash_table_new(NULL, NULL); /* by broker */
    for (guint p = 0; p < x->assignment->partitions->len; p++) {
        const struct partition_assignment *a =
                &g_array_index(x->assignment->partitions, struct partition_assignment, p);
        for (uint32_t i = 0; i < a->replicas->n; i++) {
            Request *r = g_hash_table_lookup(requests, GINT_TO_POINTER(a->replicas->id[i]));
            if (!r) {
                r = request_new(&DescribeLogDirsRequest_message, 0);
                struct DescribeLogDirsRequest *body = survey_add(survey, a->replicas->id[i], r);
                wire_add(r->memory, body->Topics)->Topic = x->topic;
                g_hash_table_insert(requests, GINT_TO_POINTER(a->replicas->id[i]), r);
            }
            *wire_add(r->memory, ((struct DescribeLogDirsRequest *)r->body)->Topics.items->Partitions) = a->partition;
        }
    }
    survey_ask(survey);
}

/* What the tree says. */
static void told(struct state_question *q, const struct state_answer *a)
{
    struct explanation *x = (struct explanation *)q;
    g_autofree char *path = path_join("/brokers/topics", x->topic);
    struct bytes *data = NULL;
    x->text = a->err == 0 ? g_strchomp(g_strndup(a->data, a->len)) : NULL;
    if (x->text && strcmp(x->text, "none") != 0 && mirror_get(x->remote->config.mirror, path, &data, NULL) == ZOK)
        topic_assignment_decode(data, &x->assignment, NULL);
    bytes_unref(data);
    if (x->assignment) {
        ask_brokers(x);
        return;
    }
    x->asker->answer(x->asker, a);
    explanation_free(x);
}

void topic_deletion_read(struct remote *r, struct state_question *q, const char *topic)
{
    struct explanation *x = g_new0(struct explanation, 1);
    x->tree = (struct state_question){.query = q->query, .path = q->path, .gen = q->gen, .answer = told};
    x->remote = r;
    x->asker = q;
    x->topic = g_strdup(topic);
    r->tree.ask(r->tree.ctx, &x->tree);
}
