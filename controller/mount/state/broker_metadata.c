/* `metadata`: what the broker's metadata cache holds of each partition. */
#include "controller/brokers/broker/broker.h"
#include "controller/kafka/broker_metadata.h"
#include "controller/mount/state/files.h"
#include "controller/mount/state/hosted_broker.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

static void read_hosted(void *file, const struct hosted_view *b)
{
    struct state_file *f = file;
    const struct metadata_cache *c = b->now.core ? broker_metadata(b->now.core) : NULL;
    g_autoptr(GArray) ids = c && f->n == 1 ? metadata_cache_partitions(c, f->names[0]) : NULL;
    g_autofree char *json = c && f->n == 2 ? metadata_cache_json(c, f->names[0], f->partition) : NULL;
    if (f->n == 0)
        state_directory(&f->content, c ? metadata_cache_topics(c) : NULL, STATE_DIRECTORY);
    else if (json)
        state_file(&f->content, g_strconcat(json, "\n", NULL));
    else if (ids)
        state_directory(&f->content, NULL, STATE_FILE);
    for (guint i = 0; ids && i < ids->len; i++)
        g_ptr_array_add(f->content.names, g_strdup_printf("%d", g_array_index(ids, int32_t, i)));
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

static void show_topic(struct state_file *f, const struct MetadataResponseTopic *t)
{
    if (f->n == 1)
        state_directory(&f->content, NULL, STATE_FILE);
    WIRE_SORT(t->Partitions, compare_numbers);
    WIRE_FOREACH (p, t->Partitions) {
        if (f->n == 1)
            g_ptr_array_add(f->content.names, g_strdup_printf("%d", p->PartitionIndex));
        else if (p->PartitionIndex == f->partition && !f->content.text)
            state_file(&f->content, partition_line(t, p));
    }
}

static void read_live(struct state_file *f)
{
    const char *topic = f->n > 0 ? f->names[0] : NULL;
    const struct MetadataResponse *r = await_own_broker(f, broker_ask_topic(f->query, f->broker, topic));
    if (r && f->n > 0 && r->Topics.n != 1) {
        query_fail(f->query, EPROTO, "broker %d did not describe topic %s", f->broker, f->names[0]);
    } else if (r && f->n == 0) {
        state_directory(&f->content, NULL, STATE_DIRECTORY);
        WIRE_FOREACH (t, r->Topics)
            if (t->Name && !topic_name_why_bad(t->Name)) /* else it can be no file's */
                g_ptr_array_add(f->content.names, g_strdup(t->Name));
        g_ptr_array_sort(f->content.names, text_compare);
    } else if (r && r->Topics.items->Name && check_own_broker(f, r->Topics.items->ErrorCode)) {
        show_topic(f, r->Topics.items);
    }
}

void read_metadata(struct state_file *f)
{
    if (f->n > 2 || (f->n == 2 && !path_number(f->names[1], &f->partition)))
        return;
    if (f->query->kind.remote_brokers)
        read_live(f);
    else
        inspect_hosted(f, read_hosted);
}
