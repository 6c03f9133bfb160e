/* The topics, one by one, as Kafka's readers find them (kafka.zk.TopicZNode). */
#include "controller/diagnosis/check/topic.h"

#include <string.h>
#include "controller/config/java_text.h"
#include "controller/config/value.h"
#include "controller/kafka/lookup.h"
#include "fs/tree/path.h"

#define TOPICS "/brokers/topics"

const char *const assignment_maps[] = {"partitions", "adding_replicas", "removing_replicas", NULL};

bool assignment_map_is_good(const cJSON *item)
{
    return !item || cJSON_IsObject(item);
}

/* The lists of one map by their partitions; linear, however many there are. */
static GHashTable *lists_of(const struct document *d, size_t map)
{
    GHashTable *lists = g_hash_table_new(g_str_hash, g_str_equal);
    const cJSON *list;
    cJSON_ArrayForEach(list, document_get(d, assignment_maps[map]))
    {
        g_hash_table_insert(lists, list->string, (gpointer)list);
    }
    return lists;
}

const char *assignment_bad_list(const struct document *d)
{
    g_autoptr(GHashTable) partitions = lists_of(d, 0);
    for (size_t i = 0; assignment_maps[i]; i++) {
        const cJSON *list;
        cJSON_ArrayForEach(list, document_get(d, assignment_maps[i]))
        {
            if (g_hash_table_contains(partitions, list->string) && !json_is_ids(list))
                return list->string;
        }
    }
    return NULL;
}

bool read_int(const char *text, int32_t *ret)
{
    int64_t value;
    if (strspn(text, "+-0123456789") != strlen(text) || !java_parse_long(text, &value) || value < INT32_MIN ||
            value > INT32_MAX)
        return false;
    *ret = (int32_t)value;
    return true;
}

/* ---- assignments ---- */

static gint compare_partitions(gconstpointer a, gconstpointer b)
{
    int32_t x = ((const struct partition_assignment *)a)->partition;
    int32_t y = ((const struct partition_assignment *)b)->partition;
    return (x > y) - (x < y);
}

static bool is_readable(const struct document *d)
{
    const cJSON *id = document_get(d, "topic_id");
    char canonical[23];
    return d->shape == SHAPE_OBJECT && !document_fault(d, assignment_maps, assignment_map_is_good) &&
           !assignment_bad_list(d) && (!id || (cJSON_IsString(id) && uuid_canonical(id->valuestring, canonical)));
}

/* A form that Kafka reads, though it never writes it. NULL: it throws. */
static struct topic_assignment *read_foreign_form(const struct document *d)
{
    const cJSON *id = document_get(d, "topic_id"), *list;
    if (!is_readable(d))
        return NULL;
    g_autoptr(GHashTable) adding = lists_of(d, 1), removing = lists_of(d, 2);
    struct topic_assignment *a = topic_assignment_new();
    if (id)
        uuid_canonical(id->valuestring, a->topic_id);
    cJSON_ArrayForEach(list, document_get(d, assignment_maps[0]))
    {
        struct partition_assignment p = {
                .replicas = json_read_ids(list),
                .adding = json_read_ids(g_hash_table_lookup(adding, list->string)),
                .removing = json_read_ids(g_hash_table_lookup(removing, list->string)),
        };
        bool good = read_int(list->string, &p.partition);
        g_array_append_val(a->partitions, p);
        if (!good)
            return topic_assignment_free(a);
    }
    g_array_sort(a->partitions, compare_partitions);
    return a;
}

/* No partition has so many replicas; rules compare lists with each other, and somebody may want that to take for ever.
 */
static void cut_lists(struct topic_assignment *a)
{
    for (guint i = 0; i < a->partitions->len; i++) {
        struct partition_assignment *p = &g_array_index(a->partitions, struct partition_assignment, i);
        cut_ids(&p->replicas);
        cut_ids(&p->adding);
        cut_ids(&p->removing);
    }
}

static void read_assignment(struct topic *t, const struct bytes *data)
{
    char id[23];
    t->readable = topic_assignment_decode(data, &t->assignment, NULL);
    if (t->readable && uuid_canonical(t->assignment->topic_id, id))
        g_strlcpy(t->assignment->topic_id, id, sizeof(id));
    else
        document_read(&t->doc, data);
    if (!t->readable) {
        t->assignment = read_foreign_form(&t->doc);
        t->readable = t->assignment || t->doc.shape == SHAPE_NO_JSON;
    }
    if (!t->assignment)
        t->assignment = topic_assignment_new();
    cut_lists(t->assignment);
}

/* ---- states ---- */

static gint compare_states(gconstpointer a, gconstpointer b)
{
    int32_t x = ((const struct state_node *)a)->partition, y = ((const struct state_node *)b)->partition;
    return (x > y) - (x < y);
}

static void state_clear(gpointer item)
{
    bytes_unref(((struct state_node *)item)->data);
}

static void read_states(const struct check *c, struct topic *t, const char *path)
{
    g_autofree char *partitions = path_join(path, "partitions");
    g_autoptr(GArray) below = mirror_below(c->tree, partitions, "state");
    t->states = g_array_new(FALSE, FALSE, sizeof(struct state_node));
    g_array_set_clear_func(t->states, state_clear);
    for (guint i = 0; i < below->len; i++) {
        const struct node_below *b = &g_array_index(below, struct node_below, i);
        struct state_node node = {.data = bytes_ref(b->data)};
        if (read_int(b->child, &node.partition))
            g_array_append_val(t->states, node);
        else
            bytes_unref(node.data);
    }
    g_array_sort(t->states, compare_states);
    t->n_nodes = t->states->len;
}

/* ---- one by one ---- */

static void add_hosts(struct check *c, const struct topic *t)
{
    for (guint i = 0; i < t->assignment->partitions->len; i++) {
        const struct partition_assignment *p =
                &g_array_index(t->assignment->partitions, struct partition_assignment, i);
        for (uint32_t r = 0; r < p->replicas->n; r++)
            g_hash_table_add(c->hosts, GINT_TO_POINTER(p->replicas->id[r]));
        c->unlisted = c->unlisted || (c->dialect.admin_api && p->replicas->n == 0);
        c->reassigning = c->reassigning || p->adding->n > 0 || p->removing->n > 0;
    }
    c->partitions += t->assignment->partitions->len;
    if (t->assignment->partitions->len > 0 || !lookup_topic_is_bare(c->tree, t->name))
        c->topics++;
}

static void check_topic(struct check *c, const char *name, GHashTable *ids)
{
    g_autofree char *path = path_join(TOPICS, name);
    struct topic t = {.name = name, .deleted = g_hash_table_contains(c->deleted, name)};
    struct bytes *data = NULL;
    if (!check_get(c, path, &data, &t.stat))
        return; /* it has gone meanwhile */
    read_assignment(&t, data);
    read_states(c, &t, path);
    add_hosts(c, &t);
    check_assignment(c, path, &t, ids);
    /* The other rules would advise starting the stopped brokers, which would then delete their replicas. */
    bool is_unmarked = !t.deleted && check_unmarked_deletion(c, path, &t);
    if (!is_unmarked)
        check_replicas(c, path, &t);
    if (!t.deleted && !is_unmarked)
        check_partitions(c, path, &t);
    check_roles(c, path, &t, /* only_directories= */ t.deleted || is_unmarked);
    if (!t.deleted && !is_unmarked)
        check_missing_directories(c, path, &t);
    check_waiting_work(c, path, &t);
    document_clear(&t.doc);
    topic_assignment_free(t.assignment);
    g_array_unref(t.states);
    bytes_unref(data);
}

static void free_owner(gpointer value)
{
    g_free(((struct id_owner *)value)->path);
    g_free(value);
}

/* Topics from before Kafka 2.8 have none, and get one when a newer controller is elected. */
static bool has_topic_id(const struct check *c, const char *name)
{
    static const char key[] = "\"topic_id\"";
    g_autofree char *path = path_join(TOPICS, name);
    struct bytes *data = NULL;
    check_get(c, path, &data, NULL);
    bool found = data && memmem(data->data, data->len, key, strlen(key));
    bytes_unref(data);
    return found;
}

void check_topics(struct check *c)
{
    g_autoptr(GPtrArray) names = check_children(c, TOPICS);
    for (guint i = 0; !c->has_topic_ids && i < names->len; i++)
        c->has_topic_ids = has_topic_id(c, names->pdata[i]);
    g_autoptr(GHashTable) ids = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_owner);
    for (guint i = 0; i < names->len; i++)
        check_topic(c, names->pdata[i], ids);
}
