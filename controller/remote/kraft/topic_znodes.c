#include "controller/remote/kraft/topic_znodes.h"

#include <stdlib.h>
#include "controller/kafka/json.h"

struct bytes *topic_assignment_data(const struct topic_image *topic, const GArray *partitions)
{
    struct topic_assignment *a = topic_assignment_new();
    uuid_to_text(topic->id.bytes, a->topic_id);
    for (guint n = 0; n < partitions->len; n++) {
        const struct partition_image *p = &g_array_index(partitions, struct partition_image, n);
        topic_assignment_add(
                a, p->id, broker_ids_ref(p->replicas), broker_ids_ref(p->adding), broker_ids_ref(p->removing));
    }
    struct bytes *data = topic_assignment_encode(a);
    topic_assignment_free(a);
    return data;
}

/* `controller_epoch` is 0: no record says who decided it. */
struct bytes *partition_state_data(const struct partition_image *p)
{
    return leader_and_isr_encode(&(struct leader_and_isr){
            .leader = p->leader,
            .leader_epoch = p->leader_epoch,
            .isr = p->isr,
            .leader_recovery_state = p->leader_recovery_state,
    });
}

/* ---- what ZooKeeper never had ---- */

#define DIRECTORIES "directories"
#define ELIGIBLE "eligibleLeaderReplicas"
#define LAST_KNOWN "lastKnownElr"

static void append_list(GString *out, const char *name, const struct broker_ids *ids)
{
    if (!ids)
        return;
    g_string_append_printf(out, ",\"%s\":", name);
    json_append_ids(out, ids);
}

struct bytes *topic_extra_data(const GArray *partitions)
{
    GString *out = g_string_sized_new(128 * (gsize)partitions->len + 2);
    for (guint n = 0; n < partitions->len; n++) {
        const struct partition_image *p = &g_array_index(partitions, struct partition_image, n);
        g_string_append(out, n == 0 ? "{\"" : ",\"");
        json_append_int(out, p->id);
        g_string_append(out, "\":{\"" DIRECTORIES "\":");
        g_string_append(out, p->directories);
        append_list(out, ELIGIBLE, p->eligible_leader_replicas);
        append_list(out, LAST_KNOWN, p->last_known_elr);
        g_string_append_c(out, '}');
    }
    g_string_append(out, partitions->len == 0 ? "{}" : "}");
    return json_take(out);
}

/* ---- the way back ---- */

static void clear_partition(gpointer item)
{
    struct partition_image *p = item;
    broker_ids_unref(p->replicas);
    broker_ids_unref(p->adding);
    broker_ids_unref(p->removing);
    broker_ids_unref(p->isr);
    broker_ids_unref(p->eligible_leader_replicas);
    broker_ids_unref(p->last_known_elr);
    g_free(p->directories);
}

GArray *partitions_new(void)
{
    GArray *partitions = g_array_new(FALSE, FALSE, sizeof(struct partition_image));
    g_array_set_clear_func(partitions, clear_partition);
    return partitions;
}

static void read_assignment(const struct bytes *data, GArray *partitions)
{
    struct topic_assignment *a;
    if (!topic_assignment_decode(data, &a, NULL))
        g_assert_not_reached();
    for (guint i = 0; i < a->partitions->len; i++) {
        const struct partition_assignment *from = &g_array_index(a->partitions, struct partition_assignment, i);
        const struct partition_image p = {
                .id = from->partition,
                .replicas = broker_ids_ref(from->replicas),
                .adding = broker_ids_ref(from->adding),
                .removing = broker_ids_ref(from->removing),
        };
        g_array_append_val(partitions, p);
    }
    topic_assignment_free(a);
}

static void read_states(GArray *states, GArray *partitions)
{
    for (guint i = 0; i < states->len; i++) {
        const struct node_below *node = &g_array_index(states, struct node_below, i);
        struct partition_image *p = partition_find(partitions, atoi(node->child));
        struct leader_and_isr state;
        if (!leader_and_isr_decode(node->data, &state, NULL))
            g_assert_not_reached();
        p->leader = state.leader;
        p->leader_epoch = state.leader_epoch;
        p->leader_recovery_state = state.leader_recovery_state;
        p->isr = state.isr;
        p->epoch = node->version;
    }
}

static void read_extra(const struct bytes *data, GArray *partitions)
{
    cJSON *root = json_parse(data->data, data->len, NULL);
    const cJSON *item;
    cJSON_ArrayForEach(item, root)
    {
        struct partition_image *p = partition_find(partitions, atoi(item->string));
        const cJSON *elr = cJSON_GetObjectItemCaseSensitive(item, ELIGIBLE),
                    *last_known = cJSON_GetObjectItemCaseSensitive(item, LAST_KNOWN);
        p->directories = cJSON_PrintUnformatted(cJSON_GetObjectItemCaseSensitive(item, DIRECTORIES));
        if (elr)
            json_broker_ids(elr, ELIGIBLE, &p->eligible_leader_replicas, NULL);
        if (last_known)
            json_broker_ids(last_known, LAST_KNOWN, &p->last_known_elr, NULL);
    }
    cJSON_Delete(root);
}

GArray *partitions_read(struct mirror *m, const char *topic)
{
    g_autofree char *path = g_strconcat("/brokers/topics/", topic, NULL);
    g_autofree char *below = g_strconcat(path, "/partitions", NULL),
                    *extra_path = g_strconcat("/kraft/topics/", topic, NULL);
    g_autoptr(GArray) states = mirror_below(m, below, "state");
    GArray *partitions = partitions_new();
    struct bytes *assignment = NULL, *extra = NULL;
    if (mirror_get(m, path, &assignment, NULL) != ZOK || mirror_get(m, extra_path, &extra, NULL) != ZOK)
        g_assert_not_reached();
    read_assignment(assignment, partitions);
    read_states(states, partitions);
    read_extra(extra, partitions);
    bytes_unref(assignment);
    bytes_unref(extra);
    return partitions;
}
