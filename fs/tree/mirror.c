#include "fs/tree/mirror.h"

#include <pthread.h>
#include <string.h>
#include "fs/tree/file_name.h"
#include "fs/tree/path.h"
#include "fs/tree/znode.h"

#define ROOT_INO 1
#define FIRST_INO 4 /* even, and 2 is the root's `.data` */

struct mirror {
    bool (*always_directory)(void *arg, const char *path);
    void *arg;
    pthread_rwlock_t lock; /* protects all below and every node; writers first; a leaf */
    struct znode *root;
    struct znode_index index;
    const char *indexed_name; /* See mirror_index_children(). It may be NULL. */
    GHashTable *parents;      /* a child's name -> the set of the nodes named `indexed_name` that have such a child */
    uint64_t next_ino;
    atomic_int_fast64_t zxid;
    atomic_uint_fast64_t count;
    /* mirror_cover(): the node in the tree, and the znode, which is in no directory meanwhile. Each may be NULL. */
    struct znode *cover, *covered;
    int64_t covers; /* counts their changes, which must differ in their times */
    /* The node that was loaded last, or NULL. The parent of the next one is mostly this node or one above it. */
    struct znode *last_loaded;
    GString *last_loaded_path;
    pthread_mutex_t names_lock; /* a leaf, also below `lock` */
    GHashTable *full_names;     /* shortened file name -> znode name; only grows */
};

struct mirror *mirror_new(bool (*always_directory)(void *arg, const char *path), void *arg)
{
    struct mirror *m = g_new0(struct mirror, 1);
    m->always_directory = always_directory;
    m->arg = arg;
    pthread_rwlockattr_t attr;
    pthread_rwlockattr_init(&attr);
    pthread_rwlockattr_setkind_np(&attr, PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP);
    pthread_rwlock_init(&m->lock, &attr);
    pthread_rwlockattr_destroy(&attr);
    index_init(&m->index);
    pthread_mutex_init(&m->names_lock, NULL);
    m->full_names = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    m->parents = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_hash_table_unref);
    m->root = znode_new(NULL, "", 0, NULL);
    m->root->ino = ROOT_INO;
    m->root->directory = true;
    m->next_ino = FIRST_INO;
    m->last_loaded_path = g_string_new(NULL);
    return m;
}

void mirror_free(struct mirror *m)
{
    if (!m)
        return;
    for (size_t i = 0; i < m->index.n_buckets; i++) {
        for (struct znode *n = m->index.buckets[i]; n;) {
            struct znode *next = n->hash_next;
            n->removed = true;
            znode_unref(n);
            n = next;
        }
    }
    index_clear(&m->index);
    znode_unref(m->covered);
    znode_unref(m->root);
    pthread_rwlock_destroy(&m->lock);
    pthread_mutex_destroy(&m->names_lock);
    g_hash_table_unref(m->full_names);
    g_hash_table_unref(m->parents);
    g_string_free(m->last_loaded_path, TRUE);
    g_free(m);
}

static void remember_if_shortened(struct mirror *m, const char *name)
{
    char buf[NAME_MAX_BYTES + 1];
    const char *file = name_encode(name, buf);
    if (file == name || !name_is_shortened(file))
        return;
    pthread_mutex_lock(&m->names_lock);
    if (!g_hash_table_contains(m->full_names, file))
        g_hash_table_insert(m->full_names, g_strdup(file), g_strdup(name));
    pthread_mutex_unlock(&m->names_lock);
}

char *mirror_offer_path(struct mirror *m, const char *path)
{
    g_auto(GStrv) names = g_strsplit(path, "/", -1);
    for (char **name = names; *name; name++)
        remember_if_shortened(m, *name);
    return name_encode_path(path);
}

const char *mirror_full_name(struct mirror *m, const char *shortened)
{
    pthread_mutex_lock(&m->names_lock);
    const char *name = g_hash_table_lookup(m->full_names, shortened);
    pthread_mutex_unlock(&m->names_lock);
    return name;
}

static struct znode *find(struct mirror *m, const char *path, size_t path_len)
{
    struct znode *n = m->root;
    const char *p = path, *end = path + path_len;
    while (n && p < end && p[1] != '\0') {
        const char *name = ++p;
        while (p < end && *p != '/')
            p++;
        n = index_find(&m->index, n, name, (size_t)(p - name));
    }
    return n;
}

static struct znode *find_parent(struct mirror *m, const char *path)
{
    return find(m, path, (size_t)(path_name(path) - 1 - path));
}

static uint64_t take_ino(struct mirror *m)
{
    uint64_t ino = m->next_ino;
    m->next_ino += 2;
    return ino;
}

static bool is_directory(const struct mirror *m, const char *path, const struct bytes *data)
{
    return !data || (m->always_directory && m->always_directory(m->arg, path));
}

void mirror_index_children(struct mirror *m, const char *parent_name)
{
    m->indexed_name = parent_name;
}

static void update_parents(struct mirror *m, const struct znode *n, bool exists)
{
    if (g_strcmp0(n->parent->name, m->indexed_name) != 0)
        return;
    if (!g_hash_table_contains(m->parents, n->name))
        g_hash_table_insert(m->parents, g_strdup(n->name), g_hash_table_new(NULL, NULL));
    GHashTable *parents = g_hash_table_lookup(m->parents, n->name);
    if (exists)
        g_hash_table_add(parents, n->parent);
    else if (g_hash_table_remove(parents, n->parent) && g_hash_table_size(parents) == 0)
        g_hash_table_remove(m->parents, n->name);
}

/* Adds a node; the reference to `data` is taken over. */
static struct znode *add(struct mirror *m, struct znode *parent, const char *path, struct bytes *data, bool directory)
{
    const char *name = path_name(path);
    size_t len = strlen(name);
    uint32_t hash = index_hash(&m->index, parent, name, len);
    struct znode *n = znode_new(parent, name, len, data);
    remember_if_shortened(m, name);
    n->hash = hash;
    n->ino = take_ino(m);
    n->directory = directory;
    index_insert(&m->index, n);
    update_parents(m, n, /* exists= */ true);
    directory_append(parent, n);
    atomic_fetch_add_explicit(&m->count, 1, memory_order_relaxed);
    return n;
}

static void raise_zxid(struct mirror *m, int64_t zxid)
{
    if (zxid > atomic_load(&m->zxid))
        atomic_store(&m->zxid, zxid);
}

static struct znode *load_parent_of(struct mirror *m, const char *path)
{
    size_t len = (size_t)(path_name(path) - 1 - path);
    const char *last = m->last_loaded_path->str;
    if (!m->last_loaded || strncmp(last, path, len) != 0 || (last[len] != '/' && last[len] != '\0'))
        return find_parent(m, path);
    struct znode *parent = m->last_loaded;
    for (const char *rest = last + len; *rest; rest++)
        if (*rest == '/')
            parent = parent->parent;
    return parent;
}

/* The caller holds the write lock. */
static struct znode *load(
        struct mirror *m, const char *path, struct bytes *data, const struct zstat *stat, bool directory)
{
    struct znode *n = m->root;
    if (strcmp(path, "/") == 0) {
        bytes_unref(n->data);
        n->data = bytes_ref(data);
    } else {
        struct znode *parent = load_parent_of(m, path);
        g_assert(parent);
        if (!parent->directory) { /* nobody has seen it as a file: it keeps its number and its place */
            parent->directory = true;
            parent->parent->children->directories++;
        }
        n = m->last_loaded = add(m, parent, path, bytes_ref(data), directory);
        g_string_assign(m->last_loaded_path, path);
        parent->changed_ms = MAX(parent->changed_ms, stat->ctime);
    }
    n->stat = *stat;
    n->changed_ms = MAX(n->changed_ms, stat->mtime);
    raise_zxid(m, MAX(stat->pzxid, MAX(stat->czxid, stat->mzxid)));
    return n;
}

void mirror_load(void *mirror, const char *path, struct bytes *data, const struct zstat *stat)
{
    struct mirror *m = mirror;
    pthread_rwlock_wrlock(&m->lock);
    load(m, path, data, stat, is_directory(m, path, data));
    pthread_rwlock_unlock(&m->lock);
}

void mirror_load_created(
        struct mirror *m, const char *path, struct bytes *data, const struct zstat *stat, bool directory)
{
    pthread_rwlock_wrlock(&m->lock);
    struct znode *parent = load(m, path, data, stat, directory)->parent;
    parent->stat.cversion++;
    parent->stat.pzxid = stat->czxid;
    pthread_rwlock_unlock(&m->lock);
}

/* Makes a file a directory, with a new number and so at the end of its parent's order. Returns the number it had, or 0
 * if it is one already. */
static uint64_t become_directory(struct mirror *m, struct znode *n)
{
    if (n->directory)
        return 0;
    uint64_t old = n->ino;
    directory_remove(n->parent, n);
    n->ino = take_ino(m);
    n->directory = true;
    directory_append(n->parent, n);
    return old;
}

static void remove_node(struct mirror *m, struct znode *n)
{
    index_remove(&m->index, n);
    update_parents(m, n, /* exists= */ false);
    directory_remove(n->parent, n);
    n->removed = true;
    atomic_fetch_sub_explicit(&m->count, 1, memory_order_relaxed);
    znode_unref(n);
}

static void show(struct znode *n, struct bytes *data, const struct zstat *stat)
{
    bytes_unref(n->data);
    n->data = bytes_ref(data);
    n->stat = *stat;
    n->changed_ms = stat->mtime;
}

static void end_cover(struct mirror *m, struct change *ch)
{
    if (m->covered && m->covered->data) {
        show(m->cover, m->covered->data, &m->covered->stat);
    } else if (m->covered) {
        show(m->cover, NULL, &m->covered->stat);
        ch->old_ino = become_directory(m, m->cover);
        ch->ino = m->cover->ino;
    } else {
        remove_node(m, m->cover);
        ch->type = NODE_DELETED;
    }
    m->cover = NULL;
    m->covered = znode_unref(m->covered);
}

static void apply_to_parent(struct znode *parent, const struct commit *c, struct change *ch)
{
    parent->stat.pzxid = ch->parent_pzxid;
    parent->stat.cversion = ch->parent_cversion;
    parent->changed_ms = c->time_ms;
    ch->parent_ino = parent->ino;
}

static void apply_created(struct mirror *m, const struct commit *c, struct change *ch)
{
    struct znode *parent = find_parent(m, ch->path);
    g_assert(parent);
    if (parent == m->cover) /* a directory cannot be covered */
        end_cover(m, &(struct change){0});
    ch->parent_old_ino = become_directory(m, parent);
    struct znode *n = add(m, parent, ch->path, bytes_ref(ch->data), is_directory(m, ch->path, ch->data));
    n->stat = ch->stat;
    n->changed_ms = ch->stat.mtime;
    ch->ino = n->ino;
    apply_to_parent(parent, c, ch);
}

static void apply_deleted(struct mirror *m, const struct commit *c, struct change *ch)
{
    struct znode *n = find(m, ch->path, strlen(ch->path));
    if (m->cover && m->cover->parent == n)
        remove_node(m, g_steal_pointer(&m->cover));
    g_assert(n && n->parent && znode_num_children(n) == 0);
    ch->ino = n->ino;
    apply_to_parent(n->parent, c, ch);
    remove_node(m, n);
}

/* A node that was made with null data and got its value in the same commit, as a broker's registration, was never shown
 * as a directory. */
static void become_file_again(struct mirror *m, struct znode *n, const char *path)
{
    if (!n->directory || znode_num_children(n) > 0 || (m->always_directory && m->always_directory(m->arg, path)))
        return;
    n->directory = false;
    n->parent->children->directories--;
}

static void apply_data(struct mirror *m, const struct commit *c, struct change *ch)
{
    struct znode *n = find(m, ch->path, strlen(ch->path));
    g_assert(n);
    ch->was_null = !n->data;
    if (!n->data && ch->data && n->stat.czxid == c->zxid)
        become_file_again(m, n, ch->path);
    bytes_unref(n->data);
    n->data = bytes_ref(ch->data);
    n->stat = ch->stat;
    n->changed_ms = ch->stat.mtime;
    if (!n->data)
        ch->old_ino = become_directory(m, n);
    ch->ino = n->ino;
    ch->parent_ino = n->parent ? n->parent->ino : 0;
}

/* ---- the cover ---- */

static void hide(struct mirror *m, struct bytes *data, const struct zstat *stat)
{
    znode_unref(m->covered);
    m->covered = znode_new(m->cover->parent, m->cover->name, strlen(m->cover->name), bytes_ref(data));
    m->covered->stat = *stat;
}

/* The change gets no inode number, so the kernel is not told. */
static void apply_covered(struct mirror *m, const struct commit *c, struct change *ch)
{
    if (ch->type == NODE_DELETED)
        m->covered = znode_unref(m->covered);
    else
        hide(m, ch->data, &ch->stat);
    if (ch->type != NODE_DATA_CHANGED)
        apply_to_parent(m->cover->parent, c, ch);
    ch->parent_ino = 0;
}

static void begin_cover(struct mirror *m, struct znode *parent, struct change *ch)
{
    m->cover = find(m, ch->path, strlen(ch->path));
    if (m->cover) {
        hide(m, m->cover->data, &m->cover->stat);
        return;
    }
    m->cover = add(m, parent, ch->path, bytes_ref(ch->data), is_directory(m, ch->path, ch->data));
    ch->type = NODE_CREATED;
}

static bool change_cover(struct mirror *m, const struct commit *c, struct change *ch)
{
    struct znode *parent = find_parent(m, ch->path), *n = find(m, ch->path, strlen(ch->path));
    if (!parent || !parent->directory || (n && n->directory) || (!ch->data && !m->cover))
        return false;
    ch->type = NODE_DATA_CHANGED;
    if (!m->cover)
        begin_cover(m, parent, ch);
    ch->ino = m->cover->ino;
    ch->parent_ino = parent->ino;
    if (ch->data)
        show(m->cover, ch->data, &(struct zstat){.ctime = c->time_ms, .mtime = c->time_ms, .mzxid = ++m->covers});
    else
        end_cover(m, ch);
    if (ch->type != NODE_DATA_CHANGED)
        parent->changed_ms = MAX(parent->changed_ms + 1, c->time_ms);
    return true;
}

void mirror_cover(struct mirror *m, struct commit *c)
{
    pthread_rwlock_wrlock(&m->lock);
    c->n_changes = change_cover(m, c, c->changes) ? 1 : 0;
    pthread_rwlock_unlock(&m->lock);
}

/* ---- commits, and reading ---- */

void mirror_apply(struct mirror *m, struct commit *c)
{
    pthread_rwlock_wrlock(&m->lock);
    m->last_loaded = NULL;
    for (size_t i = 0; i < c->n_changes; i++) {
        struct change *ch = &c->changes[i];
        if (m->cover && find(m, ch->path, strlen(ch->path)) == m->cover)
            apply_covered(m, c, ch);
        else if (ch->type == NODE_CREATED)
            apply_created(m, c, ch);
        else if (ch->type == NODE_DELETED)
            apply_deleted(m, c, ch);
        else
            apply_data(m, c, ch);
    }
    atomic_store(&m->zxid, c->zxid);
    pthread_rwlock_unlock(&m->lock);
}

int64_t mirror_zxid(struct mirror *m)
{
    return atomic_load(&m->zxid);
}

uint64_t mirror_count(struct mirror *m)
{
    return atomic_load(&m->count);
}

int mirror_get(struct mirror *m, const char *path, struct bytes **ret_data, struct zstat *ret_stat)
{
    mirror_rdlock(m);
    struct znode *n = mirror_find(m, path);
    if (n && ret_data)
        *ret_data = bytes_ref(n->data);
    if (n && ret_stat)
        *ret_stat = n->stat;
    mirror_unlock(m);
    return n ? ZOK : ZNONODE;
}

bool mirror_exists(struct mirror *m, const char *path)
{
    return mirror_get(m, path, NULL, NULL) == ZOK;
}

GPtrArray *mirror_children(struct mirror *m, const char *path)
{
    GPtrArray *names = NULL;
    mirror_rdlock(m);
    struct znode *n = mirror_find(m, path);
    if (n) {
        names = g_ptr_array_new_full(znode_num_children(n), g_free);
        for (struct znode *child = znode_next_child(n, 0); child; child = znode_next_child(n, child->ino))
            if (child != m->cover || m->covered)
                g_ptr_array_add(names, g_strdup(child->name));
    }
    mirror_unlock(m);
    return names;
}

static void clear_node_below(gpointer arg)
{
    struct node_below *b = arg;
    g_free(b->child);
    bytes_unref(b->data);
}

GArray *mirror_below(struct mirror *m, const char *path, const char *name)
{
    mirror_rdlock(m);
    struct znode *n = mirror_find(m, path);
    GArray *all = g_array_sized_new(FALSE, FALSE, sizeof(struct node_below), n ? znode_num_children(n) : 0);
    g_array_set_clear_func(all, clear_node_below);
    for (struct znode *child = n ? znode_next_child(n, 0) : NULL; child; child = znode_next_child(n, child->ino)) {
        const struct znode *found = znode_next_child(child, 0);
        while (found && strcmp(found->name, name) != 0)
            found = znode_next_child(child, found->ino);
        if (found) {
            struct node_below b = {g_strdup(child->name), bytes_ref(found->data), found->stat.version};
            g_array_append_val(all, b);
        }
    }
    mirror_unlock(m);
    return all;
}

GHashTable *mirror_parents_of(struct mirror *m, GHashTable *names)
{
    GHashTable *paths = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_assert(m->indexed_name);
    mirror_rdlock(m);
    g_autoptr(GList) wanted = g_hash_table_get_keys(names ? names : m->parents);
    for (const GList *name = wanted; name; name = name->next) {
        GHashTable *set = g_hash_table_lookup(m->parents, name->data);
        g_autoptr(GList) parents = set ? g_hash_table_get_keys(set) : NULL;
        for (const GList *parent = parents; parent; parent = parent->next)
            g_hash_table_add(paths, znode_path(parent->data));
    }
    mirror_unlock(m);
    return paths;
}

void mirror_rdlock(struct mirror *m)
{
    pthread_rwlock_rdlock(&m->lock);
}

void mirror_unlock(struct mirror *m)
{
    pthread_rwlock_unlock(&m->lock);
}

struct znode *mirror_root(struct mirror *m)
{
    return m->root;
}

struct znode *mirror_find(struct mirror *m, const char *path)
{
    struct znode *n = find(m, path, strlen(path));
    return n && n == m->cover ? m->covered : n;
}

struct znode *mirror_find_shown(struct mirror *m, const char *path)
{
    return find(m, path, strlen(path));
}

struct znode *znode_child(struct mirror *m, struct znode *n, const char *name)
{
    return index_find(&m->index, n, name, strlen(name));
}

static void visit_subtree(struct mirror *m, struct znode *n, node_visitor *visit, void *arg)
{
    const struct znode *stored = n == m->cover ? m->covered : n;
    char *path = znode_path(n);
    if (stored)
        visit(arg, path, stored->data, &stored->stat);
    g_free(path);
    for (struct znode *child = znode_next_child(n, 0); child; child = znode_next_child(n, child->ino))
        visit_subtree(m, child, visit, arg);
}

void mirror_visit(struct mirror *m, node_visitor *visit, void *arg)
{
    mirror_rdlock(m);
    visit_subtree(m, m->root, visit, arg);
    mirror_unlock(m);
}
