/* The brokers of the original, and a properties file for each. */
#include <stdlib.h>
#include <string.h>
#include "controller/program/clone/clone_core.h"
#include "controller/config/value.h"
#include "controller/kafka/znodes.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

/* Not Kafka's 9092: a broker of the original may run here. */
#define FIRST_PORT 19092

/* ---- which ---- */

static void add_ids(GHashTable *ids, const struct broker_ids *list)
{
    for (uint32_t i = 0; i < list->n; i++)
        if (list->id[i] >= 0)
            g_hash_table_add(ids, GINT_TO_POINTER(list->id[i]));
}

static void add_assigned(GHashTable *ids, struct mirror *tree)
{
    g_autoptr(GPtrArray) topics = mirror_children(tree, "/brokers/topics");
    for (guint t = 0; topics && t < topics->len; t++) {
        struct topic_assignment *a = topic_assignment_read(tree, topics->pdata[t], NULL);
        for (guint i = 0; a && i < a->partitions->len; i++)
            add_ids(ids, g_array_index(a->partitions, struct partition_assignment, i).replicas);
        topic_assignment_free(a);
    }
}

static void add_registered(GHashTable *ids, struct mirror *tree, const char *parent)
{
    g_autoptr(GPtrArray) names = mirror_children(tree, parent);
    int32_t id;
    for (guint i = 0; names && i < names->len; i++)
        if (path_number(names->pdata[i], &id))
            g_hash_table_add(ids, GINT_TO_POINTER(id));
}

/* ---- the file ---- */

static void append_pair(GString *out, const char *key, const char *value)
{
    g_string_append_printf(out, "%s=", key);
    if (g_ascii_isspace(*value))
        g_string_append_c(out, '\\');
    for (; *value; value++) {
        if (*value == '\n' || *value == '\r') {
            g_string_append(out, *value == '\n' ? "\\n" : "\\r");
            continue;
        }
        if (*value == '\\')
            g_string_append_c(out, '\\');
        g_string_append_c(out, *value);
    }
    g_string_append_c(out, '\n');
}

/* Settings that the clone's broker has of its own. */
static bool is_own(const char *key)
{
    static const char *const own[] = {"broker.id", "broker.id.generation.enable", "broker.rack", "log.dir", "log.dirs",
            "node.id", "process.roles", "reserved.broker.max.id"};
    for (size_t i = 0; i < G_N_ELEMENTS(own); i++)
        if (strcmp(key, own[i]) == 0)
            return true;
    return false;
}

static void append_settings(struct clone *c, GString *out, const struct broker_config *file)
{
    g_autoptr(GPtrArray) keys = text_sorted_keys(file->values);
    for (guint i = 0; i < keys->len; i++) {
        const char *key = keys->pdata[i], *value = g_hash_table_lookup(file->values, key);
        if (is_own(key) || (c->dialect.kraft && strcmp(key, "inter.broker.protocol.version") == 0)) /* unused there */
            continue;
        const char *why = clone_why_not(&c->dialect, key, value);
        if (!why && config_value_parse(config_def_broker(&c->dialect, key), value, NULL, NULL) < 0)
            why = "static settings that only another Kafka version accepts";
        if (why)
            clone_leave_out(c, why, file->file);
        else
            append_pair(out, key, value);
    }
}

/* Log dirs are relative to the file, and so go with the directory. */
static void append_log_dirs(const struct clone *c, GString *out, int32_t broker, const struct broker_config *file)
{
    int count = contents_count_log_dirs(c->contents, broker);
    if (count == 0 && file)
        count = (int)file->log_dirs->len;
    g_string_append(out, "log.dirs=");
    for (int dir = 0; dir < MAX(count, 1); dir++) {
        g_autofree char *name = clone_log_dir_name(broker, dir);
        if (dir > 0)
            g_string_append_c(out, ',');
        g_string_append(out, name);
    }
    g_string_append_c(out, '\n');
}

static char *make_properties(struct clone *c, const struct clone_broker *b, int port, const struct broker_config *file)
{
    GString *out = g_string_new(NULL);
    g_string_append_printf(out,
            "# Dynamic configuration is in the tree: config/brokers/%d\n"
            "broker.id=%d\nbroker.id.generation.enable=false\nlisteners=PLAINTEXT://localhost:%d\n",
            b->id, b->id, port);
    append_log_dirs(c, out, b->id, file);
    if (b->rack)
        append_pair(out, "broker.rack", b->rack);
    if (file)
        append_settings(c, out, file);
    else if (c->assumes_tiering)
        append_pair(out, "remote.log.storage.system.enable", "true");
    return g_string_free(out, FALSE);
}

/* ---- what is known of them ---- */

static const struct broker_config *find_file(const GPtrArray *files, int32_t id)
{
    for (guint i = 0; i < files->len; i++) {
        const struct broker_config *file = files->pdata[i];
        if (file->broker_id == id)
            return file;
    }
    return NULL;
}

/* The rack of a broker that is registered; NULL: none, or it is not. */
static char *registered_rack(const struct bytes *data)
{
    struct broker_registration *r;
    if (!broker_registration_decode(data, &r, NULL))
        return NULL;
    char *rack = g_steal_pointer(&r->rack);
    broker_registration_free(r);
    return rack;
}

/* A KRaft cluster remembers its dead brokers. */
static bool find_kraft_rack(struct mirror *tree, int32_t id, char **ret)
{
    g_autofree char *path = g_strdup_printf("/kraft/brokers/%d", id);
    struct bytes *data = NULL;
    if (mirror_get(tree, path, &data, NULL) != ZOK)
        return false;
    cJSON *doc = data ? json_parse(data->data, data->len, NULL) : NULL;
    *ret = g_strdup(cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(doc, "rack")));
    cJSON_Delete(doc);
    bytes_unref(data);
    return true;
}

/* Fills in `dead` and `rack`. False: nobody knows the rack. */
static bool look_up(struct mirror *tree, struct clone_broker *b, const struct broker_config *file)
{
    g_autofree char *path = g_strdup_printf("/brokers/ids/%d", b->id);
    struct bytes *data = NULL;
    b->dead = mirror_get(tree, path, &data, NULL) != ZOK;
    if (!b->dead)
        b->rack = registered_rack(data);
    else if (file)
        b->rack = g_strdup(file->rack);
    bytes_unref(data);
    return !b->dead || file || find_kraft_rack(tree, b->id, &b->rack);
}

static bool has_tiered_topic(struct mirror *tree)
{
    g_autoptr(GPtrArray) topics = mirror_children(tree, "/config/topics");
    bool found = false;
    for (guint i = 0; !found && topics && i < topics->len; i++) {
        g_autofree char *path = path_join("/config/topics", topics->pdata[i]);
        g_autoptr(GHashTable) config = NULL;
        struct bytes *data = NULL;
        if (mirror_get(tree, path, &data, NULL) == ZOK && config_entity_decode(data, &config, NULL)) {
            const char *value = g_hash_table_lookup(config, "remote.storage.enable");
            found = value && g_ascii_strcasecmp(value, "true") == 0;
        }
        bytes_unref(data);
    }
    return found;
}

static void assume(struct clone *c, const char *what, const GString *brokers)
{
    if (brokers->len == 0)
        return;
    bool many = strchr(brokers->str + 1, ' ');
    g_ptr_array_add(c->assumed, g_strdup_printf("for broker%s%s: %s", many ? "s" : "", brokers->str, what));
}

void clone_find_brokers(struct clone *c, const GPtrArray *files, const GArray *starting)
{
    g_autoptr(GHashTable) ids = g_hash_table_new(NULL, NULL), alive = g_hash_table_new(NULL, NULL);
    g_autoptr(GString) no_file = g_string_new(NULL), no_dirs = g_string_new(NULL), no_rack = g_string_new(NULL);
    c->assumes_tiering = !dialect_has_znodes(&c->dialect) && has_tiered_topic(c->original);
    add_registered(ids, c->original, "/brokers/ids");
    add_registered(ids, c->original, "/kraft/brokers");
    add_assigned(ids, c->original);
    for (guint i = 0; starting && i < starting->len; i++) {
        g_hash_table_add(ids, GINT_TO_POINTER(g_array_index(starting, int32_t, i)));
        g_hash_table_add(alive, GINT_TO_POINTER(g_array_index(starting, int32_t, i)));
    }
    g_autoptr(GArray) sorted = ids_sorted_keys(ids);
    g_array_set_size(c->brokers, sorted->len);
    for (guint i = 0; i < sorted->len; i++) {
        struct clone_broker *b = &g_array_index(c->brokers, struct clone_broker, i);
        b->id = g_array_index(sorted, int32_t, i);
        const struct broker_config *file = find_file(files, b->id);
        if (!look_up(c->original, b, file))
            g_string_append_printf(no_rack, " %d", b->id);
        b->dead &= !g_hash_table_contains(alive, GINT_TO_POINTER(b->id));
        if (!file)
            g_string_append_printf(no_file, " %d", b->id);
        if (!file && contents_count_log_dirs(c->contents, b->id) == 0)
            g_string_append_printf(no_dirs, " %d", b->id);
        b->properties = make_properties(c, b, FIRST_PORT + (int)i, file);
    }
    if (g_string_equal(no_file, no_dirs)) {
        assume(c, "Kafka's defaults for static settings, and one log dir", no_file);
    } else {
        assume(c, "Kafka's defaults for static settings", no_file);
        assume(c, "one log dir", no_dirs);
    }
    if (c->assumes_tiering)
        assume(c, "Tiered Storage, because a topic uses it", no_file);
    assume(c, "no rack (the metadata has only the racks of live brokers)", no_rack);
}
