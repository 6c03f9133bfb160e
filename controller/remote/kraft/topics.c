#include "controller/remote/kraft/topics.h"

#include <string.h>
#include "controller/kafka/znodes.h"
#include "controller/remote/kraft/record_json.h"
#include "controller/remote/kraft/topic_znodes.h"

#define NO_LEADER_CHANGE (-2)

guint uuid_hash(gconstpointer id)
{
    guint hash;
    memcpy(&hash, id, sizeof hash);
    return hash;
}

gboolean uuid_equal(gconstpointer a, gconstpointer b)
{
    return memcmp(a, b, sizeof(struct wire_uuid)) == 0;
}

static void free_topic(gpointer p)
{
    struct topic_image *topic = p;
    g_clear_pointer(&topic->partitions, g_array_unref);
    g_free(topic);
}

void topics_init(struct topics *t, struct documents *documents)
{
    t->by_id = g_hash_table_new_full(uuid_hash, uuid_equal, NULL, free_topic);
    t->by_name = g_hash_table_new(g_str_hash, g_str_equal);
    t->open = g_hash_table_new(NULL, NULL);
    t->documents = documents;
}

void topics_clear(struct topics *t)
{
    g_clear_pointer(&t->open, g_hash_table_unref);
    g_clear_pointer(&t->by_name, g_hash_table_unref);
    g_clear_pointer(&t->by_id, g_hash_table_unref);
}

void topics_close(struct topics *t, struct mirror *mirror)
{
    GHashTableIter it;
    gpointer topic;
    g_hash_table_iter_init(&it, t->open);
    while (g_hash_table_iter_next(&it, &topic, NULL))
        g_clear_pointer(&((struct topic_image *)topic)->partitions, g_array_unref);
    g_hash_table_remove_all(t->open);
    t->mirror = mirror;
}

static struct topic_image *find_topic(const struct topics *t, const struct wire_uuid *id)
{
    return g_hash_table_lookup(t->by_id, id);
}

/* The znodes that are made of all partitions together. */
static void touch_topic(struct topics *t, const struct topic_image *topic)
{
    if (!t->documents->touched)
        return;
    documents_touch(t->documents, g_strconcat("/brokers/topics/", topic->name, NULL));
    documents_touch(t->documents, g_strconcat("/config/topics/", topic->name, NULL));
    documents_touch(t->documents, g_strconcat("/kraft/topics/", topic->name, NULL));
}

static void touch_partition(struct topics *t, const struct topic_image *topic, int32_t partition)
{
    if (t->documents->touched)
        documents_touch(
                t->documents, g_strdup_printf("/brokers/topics/%s/partitions/%d/state", topic->name, partition));
}

const char *topics_add(struct topics *t, const struct TopicRecord *r, struct stamp at)
{
    if (topic_name_why_bad(r->Name))
        return topic_name_why_bad(r->Name);
    struct topic_image *topic = find_topic(t, &r->TopicId);
    if (topic || g_hash_table_contains(t->by_name, r->Name))
        return topic && strcmp(topic->name, r->Name) == 0 ? NULL /* said twice */ : "another topic has this name or id";
    topic = g_malloc0(sizeof *topic + strlen(r->Name) + 1);
    topic->id = r->TopicId;
    topic->created = topic->changed = at;
    topic->partitions = partitions_new();
    strcpy(topic->name, r->Name);
    g_hash_table_insert(t->by_id, &topic->id, topic);
    g_hash_table_insert(t->by_name, topic->name, topic);
    g_hash_table_add(t->open, topic);
    touch_topic(t, topic);
    return NULL;
}

const char *topics_remove(struct topics *t, const struct RemoveTopicRecord *r)
{
    struct topic_image *topic = find_topic(t, &r->TopicId);
    if (!topic)
        return "there is no such topic";
    const GArray *partitions = topic_partitions(t, topic);
    for (guint i = 0; i < partitions->len; i++)
        touch_partition(t, topic, g_array_index(partitions, struct partition_image, i).id);
    touch_topic(t, topic);
    g_autofree char *config = g_strconcat("/config/topics/", topic->name, NULL);
    document_remove(t->documents, config);
    g_hash_table_remove(t->open, topic);
    g_hash_table_remove(t->by_name, topic->name);
    g_hash_table_remove(t->by_id, &topic->id);
    return NULL;
}

/* ---- partitions ---- */

GArray *topic_partitions(struct topics *t, struct topic_image *topic)
{
    if (!topic->partitions) {
        topic->partitions = partitions_read(t->mirror, topic->name);
        g_hash_table_add(t->open, topic);
    }
    return topic->partitions;
}

/* Where the partition is, or has to be inserted. */
static guint find_place(const GArray *partitions, int32_t id)
{
    guint low = 0, high = partitions->len;
    while (low < high) {
        guint middle = low + (high - low) / 2;
        if (g_array_index(partitions, struct partition_image, middle).id < id)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct partition_image *partition_find(const GArray *partitions, int32_t id)
{
    guint place = find_place(partitions, id);
    struct partition_image *p =
            place < partitions->len ? &g_array_index(partitions, struct partition_image, place) : NULL;
    return p && p->id == id ? p : NULL;
}

/* Gives `*to` what the record says, if it does: null means that it stays as it was. */
#define SET_IDS(to, from) set_ids(to, (from).items, (from).n)

static bool set_ids(struct broker_ids **to, const int32_t *ids, int32_t n)
{
    if (n < 0)
        return false;
    broker_ids_unref(*to);
    *to = n > 0 ? broker_ids_new(ids, (size_t)n) : NULL;
    return true;
}

static bool set_directories(char **to, const struct wire_uuid *ids, int32_t n)
{
    if (n < 0)
        return false;
    GString *text = g_string_sized_new(26 * (gsize)n + 2);
    for (int32_t i = 0; i < n; i++) {
        g_string_append_c(text, i == 0 ? '[' : ',');
        append_uuid(text, &ids[i]);
    }
    g_string_append(text, n == 0 ? "[]" : "]");
    g_free(*to);
    *to = g_string_free(text, FALSE);
    return true;
}

/* `lists`: more has changed than leader and in-sync set. */
static void note_change(
        struct topics *t, struct topic_image *topic, struct partition_image *p, bool lists, struct stamp at)
{
    p->changed = at;
    touch_partition(t, topic, p->id);
    if (lists) {
        topic->changed = at;
        touch_topic(t, topic);
    }
}

const char *topics_set_partition(struct topics *t, const struct PartitionRecord *r, struct stamp at)
{
    struct topic_image *topic = find_topic(t, &r->TopicId);
    if (!topic)
        return "there is no such topic";
    if (r->PartitionId < 0)
        return "the partition number is negative";
    GArray *partitions = topic_partitions(t, topic);
    struct partition_image *p = partition_find(partitions, r->PartitionId);
    if (!p) {
        const struct partition_image new = {.id = r->PartitionId, .created = at};
        guint place = find_place(partitions, new.id);
        g_array_insert_val(partitions, place, new);
        p = &g_array_index(partitions, struct partition_image, place);
    }
    p->leader = r->Leader;
    p->leader_epoch = r->LeaderEpoch;
    p->leader_recovery_state = r->LeaderRecoveryState;
    p->epoch = r->PartitionEpoch;
    SET_IDS(&p->replicas, r->Replicas);
    SET_IDS(&p->adding, r->AddingReplicas);
    SET_IDS(&p->removing, r->RemovingReplicas);
    SET_IDS(&p->isr, r->Isr);
    SET_IDS(&p->eligible_leader_replicas, r->EligibleLeaderReplicas);
    SET_IDS(&p->last_known_elr, r->LastKnownElr);
    set_directories(&p->directories, r->Directories.items, MAX(r->Directories.n, 0));
    note_change(t, topic, p, true, at);
    return NULL;
}

/* PartitionRegistration.merge() */
const char *topics_change_partition(struct topics *t, const struct PartitionChangeRecord *r, struct stamp at)
{
    struct topic_image *topic = find_topic(t, &r->TopicId);
    struct partition_image *p = topic ? partition_find(topic_partitions(t, topic), r->PartitionId) : NULL;
    if (!p)
        return "there is no such partition";
    SET_IDS(&p->isr, r->Isr);
    bool lists = SET_IDS(&p->replicas, r->Replicas);
    lists |= SET_IDS(&p->removing, r->RemovingReplicas);
    lists |= SET_IDS(&p->adding, r->AddingReplicas);
    lists |= SET_IDS(&p->eligible_leader_replicas, r->EligibleLeaderReplicas);
    lists |= SET_IDS(&p->last_known_elr, r->LastKnownElr);
    lists |= set_directories(&p->directories, r->Directories.items, r->Directories.n);
    if (r->Leader != NO_LEADER_CHANGE) {
        p->leader = r->Leader;
        p->leader_epoch++;
    }
    if (r->LeaderRecoveryState >= 0)
        p->leader_recovery_state = r->LeaderRecoveryState;
    p->epoch++;
    note_change(t, topic, p, lists, at);
    return NULL;
}

static void clear_elr(struct topics *t, struct topic_image *topic, struct stamp at)
{
    GArray *partitions = topic_partitions(t, topic);
    for (guint i = 0; i < partitions->len; i++) {
        struct partition_image *p = &g_array_index(partitions, struct partition_image, i);
        if (p->eligible_leader_replicas || p->last_known_elr) {
            p->eligible_leader_replicas = broker_ids_unref(p->eligible_leader_replicas);
            p->last_known_elr = broker_ids_unref(p->last_known_elr);
            p->epoch++;
            note_change(t, topic, p, true, at);
        }
    }
}

const char *topics_clear_elr(struct topics *t, const struct ClearElrRecord *r, struct stamp at)
{
    struct topic_image *topic = g_hash_table_lookup(t->by_name, r->TopicName);
    GHashTableIter it;
    g_hash_table_iter_init(&it, t->by_id);
    if (topic)
        clear_elr(t, topic, at);
    else if (r->TopicName[0] != '\0')
        return "there is no such topic";
    else
        while (g_hash_table_iter_next(&it, NULL, (gpointer *)&topic))
            clear_elr(t, topic, at);
    return NULL;
}
