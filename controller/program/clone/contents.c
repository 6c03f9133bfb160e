#include <string.h>
#include "controller/program/clone/clone_core.h"
#include "controller/kafka/group_znodes.h"
#include "fs/tree/path.h"

struct node {
    char *path;
    struct bytes *data;
};

struct name_list {
    const char *what;
    GString *names;
};

struct contents {
    GArray *nodes;        /* struct node, parents first; without those that depend on the original's tree */
    GHashTable *parents;  /* the set of the paths of those that can have children */
    GHashTable *log_dirs; /* broker -> how many it has */
    GPtrArray *replicas;  /* char*: their directories, relative to the clone */
    GArray *lists;        /* struct name_list */
    GArray *left_out;     /* left_out.h */
    unsigned partitions, capacities, groups;
};

static void clear_node(void *node)
{
    struct node *n = node;
    g_free(n->path);
    bytes_unref(n->data);
}

static void clear_list(void *list)
{
    g_string_free(((struct name_list *)list)->names, TRUE);
}

struct contents *contents_new(void)
{
    struct contents *c = g_new(struct contents, 1);
    *c = (struct contents){.nodes = g_array_new(FALSE, FALSE, sizeof(struct node)),
            .parents = g_hash_table_new(g_str_hash, g_str_equal),
            .log_dirs = g_hash_table_new(NULL, NULL),
            .replicas = g_ptr_array_new_with_free_func(g_free),
            .lists = g_array_new(FALSE, FALSE, sizeof(struct name_list)),
            .left_out = left_out_new()};
    g_array_set_clear_func(c->nodes, clear_node);
    g_array_set_clear_func(c->lists, clear_list);
    return c;
}

void contents_free(struct contents *c)
{
    if (!c)
        return;
    g_hash_table_unref(c->parents);
    g_array_unref(c->nodes);
    g_hash_table_unref(c->log_dirs);
    g_ptr_array_unref(c->replicas);
    g_array_unref(c->lists);
    g_array_unref(c->left_out);
    g_free(c);
}

/* ---- filling ---- */

bool contents_replace(const char *path)
{
    return staged_is_path(path) || (path_is_under(path, CONSUMERS) && path_depth(path) > 1);
}

/* Takes both over. `data` NULL: a directory. */
static void add_node(struct contents *c, char *path, struct bytes *data)
{
    g_autofree char *parent = path_parent(path);
    if (!g_hash_table_contains(c->parents, parent) && contents_replace(parent))
        add_node(c, g_steal_pointer(&parent), NULL);
    g_array_append_vals(c->nodes, &(struct node){path, data}, 1);
    if (!data)
        g_hash_table_add(c->parents, path);
}

void contents_add_partition(struct contents *c, const char *topic, int32_t partition,
        const struct staged_offsets *offsets, const GArray *sizes)
{
    add_node(c, staged_path(STAGED_OFFSETS, topic, partition), staged_offsets_encode(offsets));
    add_node(c, staged_path(STAGED_SIZES, topic, partition), staged_sizes_encode(sizes));
    if (offsets->is_cloned && offsets->start < offsets->end)
        add_node(c, staged_path(STAGED_CLONED, topic, partition), bytes_from_string(""));
    c->partitions++;
}

void contents_add_log_dir(struct contents *c, int32_t broker, const struct staged_disk *disk)
{
    int dir = contents_count_log_dirs(c, broker);
    g_hash_table_insert(c->log_dirs, GINT_TO_POINTER(broker), GINT_TO_POINTER(dir + 1));
    if (!disk)
        return;
    add_node(c, staged_disk_path(broker, dir), staged_disk_encode(disk));
    c->capacities++;
}

char *clone_log_dir_name(int32_t broker, int dir)
{
    if (dir == 0)
        return g_strdup_printf("broker-%d", broker);
    return g_strdup_printf("broker-%d-%d", broker, dir + 1);
}

void contents_place_replica(struct contents *c, int32_t broker, int dir, const char *topic, int32_t partition)
{
    g_autofree char *log_dir = clone_log_dir_name(broker, dir);
    g_ptr_array_add(c->replicas, g_strdup_printf("%s/%s-%d", log_dir, topic, partition));
}

void contents_add_group(struct contents *c, const char *path)
{
    add_node(c, g_strdup(path), NULL);
    c->groups++;
}

void contents_add_to_group(struct contents *c, const char *path, struct bytes *value)
{
    add_node(c, g_strdup(path), value);
}

void contents_name(struct contents *c, const char *what, const char *name)
{
    for (guint i = 0; i < c->lists->len; i++) {
        const struct name_list *list = &g_array_index(c->lists, struct name_list, i);
        if (strcmp(list->what, what) == 0) {
            g_string_append_printf(list->names, ", %s", name);
            return;
        }
    }
    g_array_append_vals(c->lists, &(struct name_list){what, g_string_new(name)}, 1);
}

void contents_leave_out(struct contents *c, const char *what, const char *where)
{
    left_out_add(c->left_out, what, where);
}

/* ---- in the clone ---- */

int contents_count_log_dirs(const struct contents *c, int32_t broker)
{
    if (!c)
        return 0;
    return GPOINTER_TO_INT(g_hash_table_lookup(c->log_dirs, GINT_TO_POINTER(broker)));
}

const GPtrArray *contents_replicas(const struct contents *c)
{
    return c->replicas;
}

uint64_t contents_count_nodes(const struct contents *c)
{
    return c->nodes->len;
}

const char *contents_add_nodes(const struct contents *c, GString *path, node_taker *add, void *arg)
{
    for (guint i = 0; i < c->nodes->len; i++) {
        const struct node *n = &g_array_index(c->nodes, struct node, i);
        const char *wrong = add(arg, n->path, n->data, &(struct zstat){0});
        if (wrong) {
            g_string_assign(path, n->path);
            return wrong;
        }
    }
    return NULL;
}

static void append_count(GString *text, unsigned n, const char *noun)
{
    g_string_append_printf(text, "%u %s", n, noun);
    if (n != 1)
        g_string_append_c(text, 's');
}

void contents_report(const struct contents *c, GString *text)
{
    g_string_append(text, "copied: the offsets and sizes of ");
    append_count(text, c->partitions, "partition");
    g_string_append(text, ", the capacity of ");
    append_count(text, c->capacities, "log dir");
    g_string_append(text, ", and ");
    append_count(text, c->groups, "group");
    g_string_append_c(text, '\n');
    for (guint i = 0; i < c->lists->len; i++) {
        const struct name_list *list = &g_array_index(c->lists, struct name_list, i);
        g_string_append_printf(text, "%s: %s\n", list->what, list->names->str);
    }
    g_string_append(text, "left out: the messages themselves, so that replicas on live brokers are in sync at once\n");
    left_out_append(c->left_out, text);
}
