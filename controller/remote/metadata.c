/* `metadata`: what the broker's metadata cache holds of each partition. */
#include "controller/kafka/broker_metadata.h"
#include "controller/kafka/znodes.h"
#include "controller/remote/remote_core.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

static bool ask_metadata(struct inquiry *i, struct state_content *ret)
{
    int32_t partition;
    if (i->n > 2 || (i->n == 2 && !path_number(i->path[1], &partition)))
        return false;
    i->request = metadata_request();
    if (i->n == 0)
        ((struct MetadataRequest *)i->request->body)->Topics.n = -1; /* all */
    else
        metadata_add_topic(i->request, i->remote->config.mirror, i->path[0]);
    return true;
}

static struct broker_ids *ids_of(const int32_t *ids, int32_t n)
{
    return broker_ids_new(ids, (size_t)MAX(n, 0));
}

/* Two epochs that the controller has told the broker, it tells nobody. */
static char *partition_line(const struct MetadataResponseTopic *t, const struct MetadataResponsePartition *p)
{
    char id[23];
    uuid_to_text(t->TopicId.bytes, id);
    bool has_id = false;
    for (size_t i = 0; i < sizeof t->TopicId.bytes; i++)
        has_id |= t->TopicId.bytes[i] != 0;
    struct topic_ref *topic = topic_ref_new(t->Name, has_id ? id : "");
    struct partition_state *s = partition_state_new(topic, p->PartitionIndex);
    s->controller_epoch = s->partition_epoch = -1;
    s->leader = p->LeaderId;
    s->leader_epoch = p->LeaderEpoch;
    s->isr = ids_of(p->IsrNodes.items, p->IsrNodes.n);
    s->replicas = ids_of(p->ReplicaNodes.items, p->ReplicaNodes.n);
    s->offline_replicas = ids_of(p->OfflineReplicas.items, p->OfflineReplicas.n);
    g_autofree char *json = partition_state_json(topic, s);
    partition_state_unref(s);
    topic_ref_unref(topic);
    return g_strconcat(json, "\n", NULL);
}

static int compare_numbers(const void *a, const void *b)
{
    int32_t x = ((const struct MetadataResponsePartition *)a)->PartitionIndex;
    int32_t y = ((const struct MetadataResponsePartition *)b)->PartitionIndex;
    return (x > y) - (x < y);
}

static int read_topic(const struct inquiry *i, const struct MetadataResponseTopic *t, struct state_content *ret)
{
    int32_t partition = -1;
    if (i->n == 1) {
        GPtrArray *names = state_names_new();
        if (t->Partitions.n > 1)
            qsort(t->Partitions.items, (size_t)t->Partitions.n, sizeof *t->Partitions.items, compare_numbers);
        for (int32_t k = 0; k < t->Partitions.n; k++)
            g_ptr_array_add(names, g_strdup_printf("%d", t->Partitions.items[k].PartitionIndex));
        state_directory(ret, names, STATE_FILE);
        return 0;
    }
    path_number(i->path[1], &partition);
    for (int32_t k = 0; k < t->Partitions.n; k++)
        if (t->Partitions.items[k].PartitionIndex == partition)
            return state_file(ret, partition_line(t, &t->Partitions.items[k])) ? 0 : KERR_UNKNOWN_TOPIC_OR_PARTITION;
    return KERR_UNKNOWN_TOPIC_OR_PARTITION;
}

static int read_metadata(const struct inquiry *i, const void *response, struct state_content *ret)
{
    const struct MetadataResponse *r = response;
    if (i->n > 0) {
        if (r->Topics.n != 1 || !r->Topics.items[0].Name)
            return KERR_UNKNOWN_TOPIC_OR_PARTITION;
        int error = r->Topics.items[0].ErrorCode;
        return error != KERR_NONE ? error : read_topic(i, &r->Topics.items[0], ret);
    }
    GPtrArray *names = state_names_new();
    for (int32_t k = 0; k < r->Topics.n; k++)
        if (r->Topics.items[k].Name && !topic_name_why_bad(r->Topics.items[k].Name)) /* else it can be no file's */
            g_ptr_array_add(names, g_strdup(r->Topics.items[k].Name));
    g_ptr_array_sort(names, text_compare);
    state_directory(ret, names, STATE_DIRECTORY);
    return 0;
}

const struct subject metadata_subject = {"metadata", ask_metadata, read_metadata};
