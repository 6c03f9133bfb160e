#include "controller/config/files.h"
#include <string.h>
#include "controller/config/entity.h"
#include "controller/config/manager_core.h"
#include "controller/config/node_name.h"
#include "controller/config/sanitizer.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"

static const char *const kinds[] = {"topics", "clients", "users", "brokers", "ips"};

static GPtrArray *kind_names(void)
{
    GPtrArray *names = state_names_new();

    for (size_t i = 0; i < G_N_ELEMENTS(kinds); i++)
        g_ptr_array_add(names, g_strdup(kinds[i]));
    return names;
}

static bool is_kind(const char *name)
{
    for (size_t i = 0; i < G_N_ELEMENTS(kinds); i++)
        if (strcmp(kinds[i], name) == 0)
            return true;
    return false;
}

/* Takes the name over. "u/" says that there is something below "u", and replaces it. */
static void add_once(GHashTable *names, char *name)
{
    size_t len = strlen(name);
    bool below = len > 0 && name[len - 1] == '/';

    if (below)
        name[len - 1] = '\0';
    if (below || !g_hash_table_contains(names, name))
        g_hash_table_replace(names, name, GINT_TO_POINTER(below));
    else
        g_free(name);
}

static GPtrArray *to_names(GHashTable *set)
{
    GPtrArray *names = state_names_new();
    GHashTableIter it;
    gpointer name, below;
    char buf[NAME_MAX_BYTES + 1];

    g_hash_table_iter_init(&it, set);
    while (g_hash_table_iter_next(&it, &name, &below))
        g_ptr_array_add(names, g_strconcat(name_encode(name, buf), below ? "/" : "", NULL));
    g_ptr_array_sort(names, text_compare);
    return names;
}

static GHashTable *name_set_new(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
}

/* Adds the next components below `prefix` among the entities ("u", "u/clients/c"). True: `prefix` is one itself. */
static bool add_below(struct config_manager *m, const char *kind, const char *prefix, GHashTable *names)
{
    g_autoptr(GPtrArray) all = config_manager_entities(m, kind);
    size_t len = strlen(prefix);
    bool leaf = false;

    for (guint i = 0; all && i < all->len; i++) {
        const char *entity = g_ptr_array_index(all, i);
        leaf |= len > 0 && strcmp(entity, prefix) == 0;
        if (strncmp(entity, prefix, len) != 0 || (len > 0 && entity[len] != '/'))
            continue;
        const char *rest = entity + len + (len > 0);
        size_t n = strcspn(rest, "/");
        add_once(names, g_strndup(rest, n + (rest[n] == '/')));
    }
    return leaf;
}

/* The user or client id whose file has this shortened name; NULL: there is none. */
static char *full_name(struct config_manager *m, const char *file)
{
    static const char *const named[] = {"users", "clients"};
    char buf[NAME_MAX_BYTES + 1];

    for (size_t k = 0; k < G_N_ELEMENTS(named); k++) {
        g_autoptr(GPtrArray) all = config_manager_entities(m, named[k]);
        for (guint i = 0; i < all->len; i++) {
            g_auto(GStrv) nodes = g_strsplit(all->pdata[i], "/", -1);
            for (char **node = nodes; *node; node++)
                if (strcmp(name_encode(*node, buf), file) == 0)
                    return g_strdup(*node);
        }
    }
    return NULL;
}

/* The name in the tree for a file name; NULL: there is none. */
static char *node_of(struct config_manager *m, const char *file)
{
    char buf[NAME_MAX_BYTES + 1];

    if (name_is_shortened(file))
        return full_name(m, file);
    const char *node = strlen(file) <= NAME_MAX_BYTES ? name_decode(file, buf) : NULL;
    return g_strdup(node ? node : file);
}

/* The same for `n` names, joined with slashes. */
static char *entity_of(struct config_manager *m, char **files, guint n)
{
    g_auto(GStrv) nodes = g_new0(char *, n + 1);

    for (guint i = 0; i < n; i++)
        if (!(nodes[i] = node_of(m, files[i])))
            return NULL;
    return g_strjoinv("/", nodes);
}

static char *config_text(struct config_manager *m, bool source, const char *kind, const char *entity)
{
    return source ? config_manager_source(m, kind, entity) : config_manager_effective(m, kind, entity);
}

/* A user with pairs of its own is a directory; what is set for the user alone is the file `.data` in it, as in the
 * tree. */
static bool read_config(struct config_manager *m, bool source, char **path, guint n, struct state_content *a)
{
    if (n == 0)
        return state_directory(a, kind_names(), STATE_DIRECTORY);
    if (!is_kind(path[0]))
        return false;
    if (!m)
        return n == 1 && state_directory(a, NULL, STATE_FILE);
    bool own_data = n > 2 && strcmp(path[n - 1], NAME_DATA) == 0;
    g_autofree char *entity = entity_of(m, path + 1, n - 1 - own_data);
    if (!entity)
        return false;
    if (own_data || (n > 1 && strcmp(path[0], "users") != 0))
        return (own_data || n == 2) && state_file(a, config_text(m, source, path[0], entity));
    g_autoptr(GHashTable) below = name_set_new();
    bool leaf = add_below(m, path[0], entity, below);
    if (n > 1 && g_hash_table_size(below) == 0)
        return state_file(a, config_text(m, source, path[0], entity));
    GPtrArray *names = to_names(below);
    if (leaf)
        g_ptr_array_add(names, g_strdup(NAME_DATA));
    return state_directory(a, names, STATE_FILE);
}

/* ---- quotas/USER/CLIENT ---- */

static bool has_entity(struct config_manager *m, const char *kind, const char *entity)
{
    g_autofree char *text = config_manager_effective(m, kind, entity);
    return text != NULL;
}

/* Does an entity name this user, or with `user`, this client of it? */
static bool is_named(struct config_manager *m, const char *user, const char *node)
{
    if (!user)
        return has_entity(m, "users", node);
    g_autofree char *own = g_strconcat(user, "/clients/", node, NULL);
    g_autofree char *any = g_strconcat(ENTITY_DEFAULT "/clients/", node, NULL);
    return has_entity(m, "clients", node) || has_entity(m, "users", own) || has_entity(m, "users", any);
}

/* Any name may be asked, encoded or as it is, so a `%41` in it has two readings. NULL where the wrong one could give
 * a default in the place of an entity's own quota. */
static char *asked_node(struct config_manager *m, const char *user, const char *file)
{
    g_autofree char *typed = node_of(m, file);
    if (!typed)
        return NULL;
    g_autofree char *decoded = quota_typed_node(&m->env.dialect, typed), *literal = quota_node_name(typed);
    if (!strchr(typed, '%') || strcmp(decoded, literal) == 0 || !is_named(m, user, literal))
        return g_steal_pointer(&decoded);
    bool encoded = strcmp(decoded, typed) == 0; /* as a listing has it */
    if (is_named(m, user, decoded))
        return encoded ? g_steal_pointer(&decoded) : NULL;
    return encoded ? NULL : g_steal_pointer(&literal);
}

/* Brokers read the node `a+b` as the client `a b`, but here that name would ask for `a+b`. */
static void respell_pluses(GHashTable *clients)
{
    g_autoptr(GPtrArray) nodes = text_sorted_keys(clients);

    for (guint i = 0; i < nodes->len; i++) {
        char *canonical = strchr(nodes->pdata[i], '+') ? sanitizer_canonical(nodes->pdata[i]) : NULL;
        if (canonical) {
            g_hash_table_remove(clients, nodes->pdata[i]);
            add_once(clients, canonical);
        }
    }
}

static bool read_quotas(struct config_manager *m, char **path, guint n, struct state_content *a)
{
    g_autoptr(GHashTable) names = name_set_new();

    if (n == 0) {
        if (m)
            add_below(m, "users", "", names);
        return state_directory(a, to_names(names), STATE_DIRECTORY);
    }
    g_autofree char *user = m && n <= 2 ? asked_node(m, NULL, path[0]) : NULL;
    if (!user)
        return false;
    if (n == 1) {
        g_autofree char *pairs = g_strdup_printf("%s/clients", user);
        add_below(m, "users", pairs, names);
        add_below(m, "clients", "", names);
        respell_pluses(names);
        return state_directory(a, to_names(names), STATE_FILE);
    }
    g_autofree char *client = asked_node(m, user, path[1]);
    return client && state_file(a, config_manager_quota(m, user, client));
}

/* ---- throttles ---- */

static char *throttled_line(struct config_manager *m, bool leader, const char *topic)
{
    g_autofree char *partitions = config_manager_throttled(m, leader, topic);
    return partitions ? g_strconcat(partitions, "\n", NULL) : NULL;
}

static bool read_throttled(struct config_manager *m, char **path, guint n, struct state_content *a)
{
    if (n == 0) {
        GPtrArray *names = state_names_new();
        g_ptr_array_add(names, g_strdup("leader"));
        g_ptr_array_add(names, g_strdup("follower"));
        return state_directory(a, names, STATE_DIRECTORY);
    }
    bool leader = strcmp(path[0], "leader") == 0;
    if (!leader && strcmp(path[0], "follower") != 0)
        return false;
    if (n == 1)
        return state_directory(a, m ? config_manager_throttled_topics(m, leader) : NULL, STATE_FILE);
    return n == 2 && m && state_file(a, throttled_line(m, leader, path[1]));
}

bool config_files(struct config_manager *m, const char *what, char **path, guint n, struct state_content *ret)
{
    bool source = strcmp(what, "config_source") == 0;
    if (source || strcmp(what, "config") == 0)
        return read_config(m, source, path, n, ret);
    return (strcmp(what, "quotas") == 0 && read_quotas(m, path, n, ret)) ||
           (strcmp(what, "throttled") == 0 && read_throttled(m, path, n, ret));
}
