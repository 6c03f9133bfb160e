/* Values that Kafka reads and kafkafs does not, such as JSON with a repeated key, or with text after its end. The other
 * rules read a value as Kafka does, so they find nothing wrong with these. */
#include "controller/diagnosis/check/rule.h"

#include "controller/diagnosis/check/survey.h"
#include "controller/kafka/json.h"
#include "controller/kafka/lookup.h"
#include "fs/tree/path.h"

typedef bool decode_fn(const struct bytes *data, char **ret_why);

struct value {
    const struct bytes *data;
    decode_fn *decode;
};

static bool decode_topic(const struct bytes *data, char **ret_why)
{
    struct topic_assignment *assignment = NULL;
    bool is_read = topic_assignment_decode(data, &assignment, ret_why);
    topic_assignment_free(assignment);
    return is_read;
}

static bool decode_state(const struct bytes *data, char **ret_why)
{
    struct leader_and_isr state = {0};
    bool is_read = leader_and_isr_decode(data, &state, ret_why);
    leader_and_isr_clear(&state);
    return is_read;
}

static bool decode_document(const struct bytes *data, char **ret_why)
{
    g_autoptr(cJSON) root = json_document_by(json_parse_with_nul, data, ret_why);
    return root;
}

static bool is_foreign(struct look *l)
{
    const struct value *v = l->thing;
    g_autofree char *why = NULL;
    v->decode(v->data, &why);
    return fact(l, "why", "%s", why);
}

static bool is_foreign_and_hosted(struct look *l)
{
    return l->check->survey->is_hosted && is_foreign(l);
}

#define FOREIGN "Kafka reads this value, but kafkafs does not ({why}); "
#define REWRITE "# correct that in {file}; of two equal keys, Kafka uses the last. A guarded mount needs -o raw\n"

static const struct rule rules[] = {
        {"value-foreign-form", CHECK_ERROR, COST_CONTROLLER, is_foreign_and_hosted,
                FOREIGN "the hosted cluster ignores it", .cures = {REWRITE}},
        {"value-foreign-form", CHECK_NOTE, COST_NOTHING, is_foreign,
                FOREIGN "the files of .state and a clone can lack it", .cures = {REWRITE}},
};

/* `reported` has the paths that other rules have found to be broken for Kafka too. */
static void check_value(struct check *c, GHashTable *reported, const char *path, const struct value *v)
{
    if (!v->data || v->decode(v->data, NULL) || g_hash_table_contains(reported, path))
        return;
    g_autoptr(cJSON) root = json_parse_as_kafka(v->data->data, v->data->len);
    struct look l;
    look_init(&l, c, path, v);
    if (cJSON_IsObject(root))
        LOOK_AT(&l, rules);
    look_clear(&l);
}

/* Checks the znode, and those that are up to `depth` levels below it. */
static void check_below(struct check *c, GHashTable *reported, const char *path, int depth, decode_fn *decode)
{
    g_autoptr(Bytes) data = NULL;
    mirror_get(c->tree, path, &data, NULL);
    check_value(c, reported, path, &(struct value){data, decode});
    g_autoptr(GPtrArray) names = depth > 0 ? mirror_children(c->tree, path) : NULL;
    for (guint i = 0; names && i < names->len; i++) {
        g_autofree char *child = path_join(path, names->pdata[i]);
        check_below(c, reported, child, depth - 1, decode);
    }
}

void check_foreign_forms(struct check *c)
{
    static const struct {
        const char *path;
        int depth;
    } documents[] = {{"/admin", 1}, {"/brokers/ids", 1}, {"/cluster/id", 0}, {"/config/brokers", 1},
            {"/config/clients", 1}, {"/config/ips", 1}, {"/config/topics", 1}, {"/config/users", 3}, {"/controller", 0},
            {"/feature", 0}, {"/latest_producer_id_block", 0}};
    g_autoptr(GHashTable) reported = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; i < c->findings->len; i++) {
        const struct finding *f = c->findings->pdata[i];
        if (f->level != CHECK_NOTE)
            g_hash_table_add(reported, f->path);
    }
    for (size_t i = 0; i < G_N_ELEMENTS(documents); i++)
        check_below(c, reported, documents[i].path, documents[i].depth, decode_document);
    g_autoptr(GPtrArray) topics = check_children(c, "/brokers/topics");
    g_autoptr(GString) path = g_string_new(NULL);
    for (guint t = 0; t < topics->len; t++) {
        g_autofree char *topic = path_join("/brokers/topics", topics->pdata[t]);
        g_autofree char *partitions = path_join(topic, "partitions");
        g_autoptr(GArray) states = mirror_below(c->tree, partitions, "state");
        check_below(c, reported, topic, 0, decode_topic);
        for (guint i = 0; i < states->len; i++) {
            const struct node_below *state = &g_array_index(states, struct node_below, i);
            g_string_printf(path, "%s/%s/state", partitions, state->child);
            check_value(c, reported, path->str, &(struct value){state->data, decode_state});
        }
    }
}
