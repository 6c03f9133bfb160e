#include "controller/core/change_words.h"
#include <string.h>
#include "controller/core/context.h"
#include "controller/kafka/lookup.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

/* One change, with what was there before (NULL: nothing, or nothing that can be read), and the line that it gives. */
struct telling {
    const struct change *change;
    const struct bytes *old;
    GString *out;
    struct mirror *before;
};

/* "1 -> 2", or the new one alone if there was none, or the same. */
static void put_step(GString *out, const char *what, const char *old, const char *now)
{
    g_string_append(out, what);
    if (old && strcmp(old, now) != 0)
        g_string_append_printf(out, "%s -> ", old);
    g_string_append(out, now);
}

static char *broker_name(int32_t id)
{
    return id < 0 ? g_strdup("none") : g_strdup_printf("%d", id);
}

static char *isr_text(const struct broker_ids *isr)
{
    return isr->n == 0 ? g_strdup("none") : broker_ids_text(isr);
}

static void tell_partition(const struct telling *t)
{
    struct leader_and_isr now = {0}, old = {0};
    if (t->change->type == NODE_DELETED || !leader_and_isr_decode(t->change->data, &now, NULL))
        return;
    bool known = leader_and_isr_decode(t->old, &old, NULL);
    g_autofree char *topic = path_component(t->change->path, 2), *partition = path_component(t->change->path, 4);
    g_autofree char *leader = broker_name(now.leader), *old_leader = known ? broker_name(old.leader) : NULL;
    g_autofree char *isr = isr_text(now.isr), *old_isr = known ? isr_text(old.isr) : NULL;
    bool same_leader = known && old.leader == now.leader;
    if (!same_leader || strcmp(old_isr, isr) != 0) {
        g_string_append_printf(t->out, "%s-%s: ", topic, partition);
        put_step(t->out, "leader ", old_leader, leader);
        put_step(t->out, ", in sync ", same_leader ? old_isr : NULL, isr);
    }
    leader_and_isr_clear(&now);
    leader_and_isr_clear(&old);
}

static void tell_broker(const struct telling *t)
{
    const char *id = path_name(t->change->path);
    if (t->change->type != NODE_DATA_CHANGED)
        g_string_append_printf(t->out, "broker %s is %s", id, t->change->type == NODE_CREATED ? "there" : "gone");
    else
        g_string_append_printf(t->out, "broker %s has registered anew", id);
}

static void tell_controller(const struct telling *t)
{
    int32_t id;
    if (t->change->type == NODE_DELETED)
        g_string_append(t->out, "there is no controller");
    else if (controller_znode_decode(t->change->data, &id, NULL))
        g_string_append_printf(t->out, "broker %d is the controller", id);
}

/* -1: there are none to be counted. */
static int count_partitions(const struct bytes *data)
{
    struct topic_assignment *a;
    if (!topic_assignment_decode(data, &a, NULL))
        return -1;
    int n = (int)a->partitions->len;
    topic_assignment_free(a);
    return n;
}

/* Is a replica being added or removed anywhere? */
static bool is_reassigning(const struct bytes *data)
{
    struct topic_assignment *a;
    bool found = false;
    if (!topic_assignment_decode(data, &a, NULL))
        return false;
    for (guint i = 0; i < a->partitions->len && !found; i++) {
        const struct partition_assignment *p = &g_array_index(a->partitions, struct partition_assignment, i);
        found = p->adding->n > 0 || p->removing->n > 0;
    }
    topic_assignment_free(a);
    return found;
}

static void tell_topic(const struct telling *t)
{
    const char *topic = path_name(t->change->path);
    bool was_bare = lookup_topic_is_bare(t->before, topic);
    if (t->change->type == NODE_DELETED) {
        if (!was_bare)
            g_string_append_printf(t->out, "%s: the topic is gone", topic);
        return;
    }
    int now = count_partitions(t->change->data), old = count_partitions(t->old);
    bool moves = is_reassigning(t->change->data), moved = is_reassigning(t->old);
    bool is_new = t->change->type == NODE_CREATED || was_bare;
    if (is_new && (!t->change->data || now == 0)) /* A directory becomes a topic with its first partition. */
        return;
    if (is_new)
        g_string_append_printf(t->out, "%s: a new topic, partitions: %d", topic, MAX(now, 0));
    else if (now >= 0 && now != old)
        g_string_append_printf(t->out, "%s: partitions: %d -> %d", topic, MAX(old, 0), now);
    else if (moves != moved)
        g_string_append_printf(t->out, "%s: reassignment %s", topic, moves ? "begins" : "has ended");
    else if (moves)
        g_string_append_printf(t->out, "%s: reassignment goes on", topic);
}

static void tell_deletion(const struct telling *t)
{
    if (t->change->type == NODE_CREATED)
        g_string_append_printf(t->out, "%s: to be deleted", path_name(t->change->path));
}

/* The controller rewrites a plan when it starts the moves, and whenever one has ended. */
static bool asks_for_more(const struct telling *t)
{
    g_autoptr(GArray) now = NULL, old = NULL;
    g_autoptr(GHashTable) targets = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    if (!reassignment_decode(t->change->data, &now, NULL, NULL) || !reassignment_decode(t->old, &old, NULL, NULL) ||
            now->len > old->len)
        return true;
    for (guint i = 0; i < old->len + now->len; i++) {
        bool is_old = i < old->len;
        const struct reassignment_entry *e =
                &g_array_index(is_old ? old : now, struct reassignment_entry, is_old ? i : i - old->len);
        char *name = g_strdup_printf("%s-%d", e->topic, e->partition);
        const struct broker_ids *before = g_hash_table_lookup(targets, name);
        g_hash_table_replace(targets, name, e->replicas);
        if (!is_old && (!before || !e->replicas || !broker_ids_equal(before, e->replicas)))
            return true;
    }
    return false;
}

static void tell_request(const struct telling *t)
{
    bool done = t->change->type == NODE_DELETED;
    if (done || asks_for_more(t))
        g_string_append_printf(t->out, "%s: %s", path_name(t->change->path), done ? "done" : "asked for");
}

/* Names of the keys alone: some values are secrets. */
static void tell_config(const struct telling *t)
{
    g_autoptr(GHashTable) now = NULL, old = NULL;
    g_autoptr(GPtrArray) keys = g_ptr_array_new();
    GHashTableIter it;
    gpointer key, value;
    config_entity_decode(t->change->type == NODE_DELETED ? NULL : t->change->data, &now, NULL);
    config_entity_decode(t->old, &old, NULL);
    if (now)
        g_hash_table_iter_init(&it, now);
    while (now && g_hash_table_iter_next(&it, &key, &value))
        if (!old || g_strcmp0(g_hash_table_lookup(old, key), value) != 0)
            g_ptr_array_add(keys, key);
    if (old)
        g_hash_table_iter_init(&it, old);
    while (old && g_hash_table_iter_next(&it, &key, NULL))
        if (!now || !g_hash_table_contains(now, key))
            g_ptr_array_add(keys, key);
    g_ptr_array_sort(keys, text_compare);
    if (keys->len > 0)
        g_string_append_printf(t->out, "configuration of %s: ", t->change->path + strlen("/config/"));
    for (guint i = 0; i < keys->len; i++)
        g_string_append_printf(t->out, "%s%s", i > 0 ? ", " : "", (const char *)keys->pdata[i]);
}

/* The entries of an ACL as words -> themselves. */
static GHashTable *read_acl(const struct bytes *data)
{
    GHashTable *entries = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    cJSON *doc = data ? json_parse_as_kafka(data->data, data->len) : NULL;
    const cJSON *entry;
    cJSON_ArrayForEach(entry, cJSON_GetObjectItemCaseSensitive(doc, "acls"))
    {
#define TEXT(key) (cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(entry, key)) ?: "?")
        const char *host = TEXT("host");
        g_hash_table_add(
                entries, g_strdup_printf("%s %s %s%s%s", TEXT("principal"), TEXT("permissionType"), TEXT("operation"),
                                 strcmp(host, "*") == 0 ? "" : " from ", strcmp(host, "*") == 0 ? "" : host));
#undef TEXT
    }
    cJSON_Delete(doc);
    return entries;
}

/* Those of `a` that `b` has not. */
static void put_entries(GString *out, const char *sign, GHashTable *a, GHashTable *b)
{
    g_autoptr(GList) sorted = g_list_sort(g_hash_table_get_keys(a), (GCompareFunc)strcmp);
    for (const GList *e = sorted; e; e = e->next)
        if (!g_hash_table_contains(b, e->data))
            g_string_append_printf(out, "%s%s %s", out->str[out->len - 1] == ':' ? " " : ", ", sign, (char *)e->data);
}

static void tell_acl(const struct telling *t)
{
    g_autoptr(GHashTable) now = read_acl(t->change->type == NODE_DELETED ? NULL : t->change->data);
    g_autoptr(GHashTable) old = read_acl(t->old);
    g_autofree char *parent = path_parent(t->change->path);
    bool prefixed = g_str_has_prefix(parent, "/kafka-acl-extended/");
    g_string_append_printf(
            t->out, "ACL of %s %s%s:", path_name(parent), path_name(t->change->path), prefixed ? "..." : "");
    gsize start = t->out->len;
    put_entries(t->out, "+", now, old);
    put_entries(t->out, "-", old, now);
    if (t->out->len == start)
        g_string_truncate(t->out, 0);
}

/* The level of a feature; 0: there is none, which is the same to Kafka. */
static int feature_level(const cJSON *features, const char *name)
{
    int64_t level = 0;
    const cJSON *feature = cJSON_GetObjectItemCaseSensitive(features, name);
    json_integer(cJSON_GetObjectItemCaseSensitive(feature, "max_version_level"), 0, INT16_MAX, &level);
    return (int)level;
}

static void tell_features(const struct telling *t)
{
    const struct bytes *values[] = {t->old, t->change->type == NODE_DELETED ? NULL : t->change->data};
    cJSON *docs[2];
    const cJSON *features[2], *feature;
    for (size_t i = 0; i < 2; i++) {
        docs[i] = values[i] ? json_parse_as_kafka(values[i]->data, values[i]->len) : NULL;
        features[i] = cJSON_GetObjectItemCaseSensitive(docs[i], "features");
    }
    for (size_t i = 0; i < 2; i++) {
        cJSON_ArrayForEach(feature, features[i])
        {
            int old = feature_level(features[0], feature->string), now = feature_level(features[1], feature->string);
            if (old != now && (i == 1 || now == 0)) /* one that is in both is told once */
                g_string_append_printf(
                        t->out, "%s%s: %d -> %d", t->out->len > 0 ? ", " : "feature ", feature->string, old, now);
        }
    }
    cJSON_Delete(docs[0]);
    cJSON_Delete(docs[1]);
}

static const struct {
    const char *pattern;
    void (*tell)(const struct telling *t);
} tellers[] = {
        {"/brokers/topics/*/partitions/*/state", tell_partition},
        {"/brokers/topics/*", tell_topic},
        {"/brokers/ids/*", tell_broker},
        {"/controller", tell_controller},
        {"/admin/delete_topics/*", tell_deletion},
        {"/admin/reassign_partitions", tell_request},
        {"/admin/preferred_replica_election", tell_request},
        {"/config/topics/*", tell_config},
        {"/config/brokers/*", tell_config},
        {"/config/clients/*", tell_config},
        {"/config/users/*", tell_config},
        {"/config/users/*/clients/*", tell_config},
        {"/config/ips/*", tell_config},
        {"/config/groups/*", tell_config},
        {"/config/client-metrics/*", tell_config},
        {"/feature", tell_features},
        {"/kafka-acl/*/*", tell_acl},
        {"/kafka-acl-extended/*/*/*", tell_acl},
};

static void tell(struct mirror *before, const struct change *change, GString *out)
{
    for (size_t i = 0; i < G_N_ELEMENTS(tellers); i++) {
        if (!path_matches(change->path, tellers[i].pattern))
            continue;
        struct bytes *old = NULL;
        mirror_get(before, change->path, &old, NULL);
        tellers[i].tell(&(struct telling){change, old, out, before});
        bytes_unref(old);
        return;
    }
}

/* A node that becomes readable or unreadable has not changed in the cluster, and neither have those below it. */
static GHashTable *find_unread(struct mirror *before, const struct commit *commit)
{
    GHashTable *paths = g_hash_table_new(g_str_hash, g_str_equal);
    for (size_t i = 0; i < commit->n_changes; i++) {
        const struct change *c = &commit->changes[i];
        struct bytes *old = NULL;
        if (c->type == NODE_DATA_CHANGED && mirror_get(before, c->path, &old, NULL) == ZOK &&
                (bytes_error(old) || bytes_error(c->data)))
            g_hash_table_add(paths, (char *)c->path);
        bytes_unref(old);
    }
    return paths;
}

static bool is_at_or_below(GHashTable *tops, const char *path)
{
    g_autofree char *parent = path[1] && g_hash_table_size(tops) > 0 ? path_parent(path) : NULL;
    return parent && (g_hash_table_contains(tops, path) || is_at_or_below(tops, parent));
}

void change_words(
        struct mirror *before, const struct commit *commit, void (*line)(void *ctx, const char *text), void *ctx)
{
    g_autoptr(GString) out = g_string_new(NULL);
    g_autoptr(GHashTable) unread = find_unread(before, commit);
    for (size_t i = 0; i < commit->n_changes; i++) {
        if (!is_at_or_below(unread, commit->changes[i].path))
            tell(before, &commit->changes[i], out);
        if (out->len > 0)
            line(ctx, out->str);
        g_string_truncate(out, 0);
    }
}
