/* The image as znodes. */
#include <stdio.h>
#include <string.h>
#include "controller/kafka/znodes.h"
#include "controller/remote/kraft/image.h"
#include "controller/remote/kraft/image_core.h"
#include "controller/remote/kraft/topic_znodes.h"
#include "fs/tree/path.h"

/* What is always there, as in ZooKeeper; parents first. */
static const char *const roots[] = {"/", "/admin", "/admin/delete_topics", "/brokers", "/brokers/ids",
        "/brokers/topics", "/cluster", "/config", "/config/brokers", "/config/changes", "/config/clients",
        "/config/ips", "/config/topics", "/config/users", "/consumers", "/isr_change_notification", "/kraft",
        "/kraft/brokers", "/kraft/controllers", "/kraft/topics", "/log_dir_event_notification"};

bool image_is_root(const char *path)
{
    for (size_t n = 0; n < G_N_ELEMENTS(roots); n++)
        if (strcmp(path, roots[n]) == 0)
            return true;
    return false;
}

/* Every topic has a configuration node in ZooKeeper. */
static struct bytes *config_data(struct image *i, const char *path)
{
    struct document *doc = g_hash_table_lookup(i->documents.by_path, path);
    if (doc)
        return bytes_ref(document_data(doc));
    g_autoptr(GHashTable) empty = g_hash_table_new(NULL, NULL);
    return config_entity_encode(empty);
}

static struct zstat stat_of(struct stamp created, struct stamp changed)
{
    return (struct zstat){.czxid = created.offset,
            .mzxid = changed.offset,
            .pzxid = created.offset,
            .ctime = created.time_ms,
            .mtime = changed.time_ms,
            .version = -1};
}

static struct zstat state_stat(const struct partition_image *p)
{
    struct zstat stat = stat_of(p->created, p->changed);
    stat.version = p->epoch;
    return stat;
}

/* ---- one node ---- */

/* `rest`: what follows the topic's name. */
static bool get_of_topic(
        struct image *i, struct topic_image *t, const char *rest, struct bytes **ret_data, struct zstat *ret_stat)
{
    int id, end = 0;
    const GArray *partitions = topic_partitions(&i->topics, t);
    if (rest[0] == '\0') {
        *ret_data = topic_assignment_data(t, partitions);
        *ret_stat = stat_of(t->created, t->changed);
        return true;
    }
    if (sscanf(rest, "/partitions/%d/state%n", &id, &end) != 1 || end == 0 || rest[end])
        return false;
    const struct partition_image *p = partition_find(partitions, id);
    if (p) {
        *ret_data = partition_state_data(p);
        *ret_stat = state_stat(p);
    }
    return p != NULL;
}

/* The topic of a path below `parent` (which ends with a slash). `*ret_rest`: what follows its name. */
static struct topic_image *topic_below(struct image *i, const char *path, const char *parent, const char **ret_rest)
{
    size_t len = strlen(parent);
    if (strncmp(path, parent, len) != 0)
        return NULL;
    *ret_rest = path + len + strcspn(path + len, "/");
    g_autofree char *name = g_strndup(path + len, (gsize)(*ret_rest - path - len));
    return g_hash_table_lookup(i->topics.by_name, name);
}

bool image_get(struct image *i, const char *path, struct bytes **ret_data, struct zstat *ret_stat)
{
    const char *rest;
    struct topic_image *t = topic_below(i, path, "/brokers/topics/", &rest);
    if (t)
        return get_of_topic(i, t, rest, ret_data, ret_stat);
    if ((t = topic_below(i, path, "/config/topics/", &rest)))
        *ret_data = config_data(i, path);
    else if ((t = topic_below(i, path, "/kraft/topics/", &rest)))
        *ret_data = topic_extra_data(topic_partitions(&i->topics, t));
    if (t)
        *ret_stat = stat_of(t->created, t->changed);
    struct document *doc =
            t || path_child_of(path, "/config/topics") ? NULL : g_hash_table_lookup(i->documents.by_path, path);
    if (doc) {
        *ret_data = bytes_ref(document_data(doc));
        *ret_stat = stat_of(doc->created, doc->changed);
        ret_stat->ephemeral_owner = doc->session;
    }
    return t || doc;
}

/* ---- all nodes ---- */

struct walk {
    struct image *image;
    node_visitor *visit;
    void *arg;
    GHashTable *children; /* char* -> how many children a node has */
};

static void emit(struct walk *w, const char *path, struct bytes *data, struct zstat stat, guint children)
{
    stat.version = MAX(stat.version, 0);
    stat.cversion = (int32_t)children; /* all of them were created, and none has gone */
    w->visit(w->arg, path, data, &stat);
    bytes_unref(data);
}

/* Adds a path with those above it to the tree. */
static void add_path(GHashTable *children, const char *path)
{
    for (g_autofree char *p = g_strdup(path); !g_hash_table_contains(children, p);) {
        char *parent = path_parent(p);
        g_hash_table_insert(children, g_steal_pointer(&p), NULL);
        p = parent;
    }
}

static void count_children(GHashTable *children, GList *paths)
{
    for (; paths; paths = paths->next) {
        g_autofree char *parent = path_parent(paths->data);
        guint n = GPOINTER_TO_UINT(g_hash_table_lookup(children, parent));
        if (strcmp(paths->data, "/") != 0)
            g_hash_table_insert(children, g_steal_pointer(&parent), GUINT_TO_POINTER(n + 1));
    }
}

/* Everything but what each topic has. */
static void walk_documents(struct walk *w, guint n_topics)
{
    struct image *i = w->image;
    GHashTableIter it;
    gpointer path;
    w->children = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    for (size_t n = G_N_ELEMENTS(roots); n-- > 0;)
        g_hash_table_insert(w->children, g_strdup(roots[n]), NULL);
    g_hash_table_iter_init(&it, i->documents.by_path);
    while (g_hash_table_iter_next(&it, &path, NULL))
        if (!path_child_of(path, "/config/topics"))
            add_path(w->children, path);
    g_autoptr(GList) paths = g_list_sort(g_hash_table_get_keys(w->children), (GCompareFunc)strcmp);
    count_children(w->children, paths);
    for (GList *p = paths; p; p = p->next) {
        struct bytes *data = NULL;
        struct zstat stat = {0};
        bool topics = strcmp(path_name(p->data), "topics") == 0 && image_is_root(p->data);
        image_get(i, p->data, &data, &stat);
        emit(w, p->data, data, stat, topics ? n_topics : GPOINTER_TO_UINT(g_hash_table_lookup(w->children, p->data)));
    }
    g_hash_table_unref(w->children);
}

static void walk_topic(struct walk *w, struct topic_image *t)
{
    const GArray *all = topic_partitions(&w->image->topics, t);
    struct zstat made = stat_of(t->created, t->created), changed = stat_of(t->created, t->changed);
    g_autofree char *path = g_strconcat("/brokers/topics/", t->name, NULL);
    g_autofree char *partitions = g_strconcat(path, "/partitions", NULL);
    g_autofree char *config = g_strconcat("/config/topics/", t->name, NULL);
    g_autofree char *extra = g_strconcat("/kraft/topics/", t->name, NULL);
    emit(w, path, topic_assignment_data(t, all), changed, all->len > 0);
    if (all->len > 0)
        emit(w, partitions, NULL, made, all->len);
    for (guint n = 0; n < all->len; n++) {
        const struct partition_image *p = &g_array_index(all, struct partition_image, n);
        g_autofree char *partition = g_strdup_printf("%s/%d", partitions, p->id);
        g_autofree char *state = g_strconcat(partition, "/state", NULL);
        emit(w, partition, NULL, stat_of(p->created, p->created), 1);
        emit(w, state, partition_state_data(p), state_stat(p), 0);
    }
    emit(w, config, config_data(w->image, config), made, 0);
    emit(w, extra, topic_extra_data(all), changed, 0);
}

static int compare_names(gconstpointer a, gconstpointer b)
{
    return strcmp(((const struct topic_image *)a)->name, ((const struct topic_image *)b)->name);
}

void image_walk(struct image *i, bool hand_over, node_visitor *visit, void *arg)
{
    struct walk w = {.image = i, .visit = visit, .arg = arg};
    g_autoptr(GList) topics = g_list_sort(g_hash_table_get_values(i->topics.by_id), compare_names);
    walk_documents(&w, g_hash_table_size(i->topics.by_id));
    for (GList *t = topics; t; t = t->next) {
        walk_topic(&w, t->data);
        if (hand_over)
            g_clear_pointer(&((struct topic_image *)t->data)->partitions, g_array_unref);
    }
}
