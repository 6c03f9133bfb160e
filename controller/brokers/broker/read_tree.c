/* What a broker reads in the tree. */
#include "controller/brokers/broker/broker_core.h"
#include "controller/kafka/lookup.h"
#include "controller/kafka/znodes.h"

static int64_t read_czxid(const struct broker *b, const char *parent, const char *name)
{
    g_autofree char *path = g_strconcat(parent, name, NULL);
    struct zstat stat;

    return b->env->get(b->env->ctx, path, NULL, &stat) == ZOK ? stat.czxid : -1;
}

int64_t read_topic_czxid(const struct broker *b, const char *topic)
{
    return read_czxid(b, "/brokers/topics/", topic);
}

int64_t read_broker_epoch(const struct broker *b, int32_t id)
{
    char name[16];

    g_snprintf(name, sizeof name, "%d", id);
    return read_czxid(b, "/brokers/ids/", name);
}

char *read_topic_id(const struct broker *b, const char *topic)
{
    g_autofree char *path = g_strconcat("/brokers/topics/", topic, NULL);
    struct bytes *data = NULL;
    struct topic_assignment *a = NULL;
    char *id = NULL;

    if (b->env->get(b->env->ctx, path, &data, NULL) == ZOK && data && topic_assignment_decode(data, &a, NULL)) {
        id = g_strdup(a->topic_id);
        topic_assignment_free(a);
    }
    bytes_unref(data);
    return id ? id : g_strdup("");
}

int32_t read_controller_epoch(const struct broker *b)
{
    struct bytes *data = NULL;
    int32_t epoch = 0;

    if (b->env->get(b->env->ctx, "/controller_epoch", &data, NULL) != ZOK || !data ||
            !controller_epoch_decode(data, &epoch, NULL))
        epoch = 0;
    bytes_unref(data);
    return epoch;
}

bool read_is_assigned(const struct broker *b, const char *topic, int32_t partition, int32_t broker)
{
    g_autofree char *path = g_strconcat("/brokers/topics/", topic, NULL);
    g_autoptr(Bytes) data = NULL;
    g_autoptr(TopicAssignment) a = NULL;
    b->env->get(b->env->ctx, path, &data, NULL);
    const struct partition_assignment *p =
            topic_assignment_decode(data, &a, NULL) ? topic_assignment_find(a, partition) : NULL;
    return p && broker_ids_contain(p->replicas, broker);
}
