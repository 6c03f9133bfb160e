#include "tests/unit/diagnosis/check/check_tree.h"

#include <string.h>
#include "fs/tree/path.h"

struct node {
    char *data; /* NULL: null */
    bool session, added;
};

static char **read_lines(void)
{
    g_autofree char *text = NULL;
    g_assert(g_file_get_contents(CHECK_RULES, &text, NULL, NULL));
    return g_strsplit(text, "\n", -1);
}

GPtrArray *check_tree_rules(void)
{
    GPtrArray *rules = g_ptr_array_new_with_free_func(g_free);
    g_auto(GStrv) lines = read_lines();
    for (char **line = lines; *line; line++)
        if (g_str_has_prefix(*line, "= "))
            g_ptr_array_add(rules, g_strdup(*line + 2));
    return rules;
}

static void free_node(gpointer value)
{
    g_free(((struct node *)value)->data);
    g_free(value);
}

static gboolean is_below(gpointer path, gpointer value, gpointer top)
{
    return path_is_under(path, top);
}

static void put(GHashTable *nodes, const char *path, const char *data, bool added)
{
    g_autofree char *parent = path_parent(path);
    if (strcmp(parent, "/") != 0 && !g_hash_table_contains(nodes, parent))
        put(nodes, parent, NULL, added);
    const struct node *old = g_hash_table_lookup(nodes, path);
    struct node *n = g_new0(struct node, 1);
    *n = (struct node){.data = g_strdup(data), .added = added && !old};
    g_hash_table_replace(nodes, g_strdup(path), n);
}

/* `PATH DATA`, `PATH ""`, `PATH`, `PATH!`, `-PATH` */
static void change(GHashTable *nodes, const char *line, bool added)
{
    const char *space = strchr(line, ' '), *data = space && strcmp(space, " \"\"") == 0 ? "" : space ? space + 1 : NULL;
    g_autofree char *written = g_strndup(line, space ? (size_t)(space - line) : strlen(line));
    g_autofree char *path = g_strcompress(written);
    if (*path == '-') {
        g_hash_table_foreach_remove(nodes, is_below, path + 1);
        return;
    }
    bool session = g_str_has_suffix(path, "!");
    if (session)
        path[strlen(path) - 1] = '\0';
    put(nodes, path, data, added);
    ((struct node *)g_hash_table_lookup(nodes, path))->session = session;
}

/* Parents first. */
static gint compare_paths(gconstpointer a, gconstpointer b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* A path as the text has it; what is in these trees needs no more. */
static void append_escaped(GString *out, const char *text, const char *also)
{
    for (; *text; text++)
        if (strchr(also, *text))
            g_string_append_printf(out, "\\x%02x", (unsigned char)*text);
        else
            g_string_append_c(out, *text);
}

/* The parents of the sound tree have made the children that it has; what was added later they do not count. */
static guint count_children(GHashTable *nodes, const char *path)
{
    GHashTableIter it;
    gpointer child, value;
    guint n = 0;
    g_hash_table_iter_init(&it, nodes);
    while (g_hash_table_iter_next(&it, &child, &value))
        n += path_child_of(child, path) && !((struct node *)value)->added;
    return n;
}

static char *print(GHashTable *nodes)
{
    GString *out = g_string_new("/ cversion=1 data=\n");
    g_autoptr(GPtrArray) paths = g_ptr_array_new();
    GHashTableIter it;
    gpointer path;
    g_hash_table_iter_init(&it, nodes);
    while (g_hash_table_iter_next(&it, &path, NULL))
        g_ptr_array_add(paths, path);
    g_ptr_array_sort(paths, compare_paths);
    for (guint i = 0; i < paths->len; i++) {
        const struct node *n = g_hash_table_lookup(nodes, paths->pdata[i]);
        append_escaped(out, paths->pdata[i], " \\");
        g_string_append_printf(out, " czxid=%d cversion=%u", n->added ? 2 : 1, count_children(nodes, paths->pdata[i]));
        g_string_append(out, n->session ? " ephemeralOwner=1" : "");
        if (n->data) {
            g_string_append(out, " data=");
            append_escaped(out, n->data, "\\");
        }
        g_string_append_c(out, '\n');
    }
    return g_string_free(out, FALSE);
}

char *check_tree(const char *rule, bool nearly)
{
    g_autoptr(GHashTable) nodes = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_node);
    g_auto(GStrv) lines = read_lines();
    bool sound = true, this_rule = false, second = false;
    for (char **line = lines; *line; line++) {
        if (g_str_has_prefix(*line, "= ")) {
            sound = second = false;
            this_rule = rule && strcmp(*line + 2, rule) == 0;
        } else if (strcmp(*line, "~") == 0) {
            second = true;
        } else if (strchr("#", **line) == NULL && (sound || (this_rule && second == nearly))) {
            change(nodes, *line, !sound);
        }
    }
    return print(nodes);
}
