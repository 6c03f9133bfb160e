#include "fs/fuse/inode.h"

#include <pthread.h>
#include "fs/fuse/state/snapshot.h"
#include "fs/fuse/state/virtual.h"

#define ROOT_INO 1
#define OWN_NUMBERS (UINT64_C(1) << 63)
#define HASHED_NUMBERS (UINT64_C(3) << 62)

struct inode_table {
    struct mirror *mirror;
    const struct policy *policy;
    bool raw;
    pthread_mutex_t lock;
    GHashTable *by_ino;   /* &inode->ino -> struct inode; holds a reference */
    GHashTable *virtuals; /* path -> struct inode, the latest; no reference */
    uint64_t next_own;
    uint64_t last_lookup_ino; /* the computed file that was looked up last */
    pid_t last_lookup_caller;
    GHashTable *temps; /* number of a directory -> its private files: name -> struct inode, with a reference */
};

static void staged_free(struct staged *s)
{
    g_free(s->path);
    g_free(s);
}

void temp_free(struct temp *t)
{
    g_free(t->name);
    staging_free(t->content);
    g_free(t);
}

static void virtual_file_free(struct virtual_file *v)
{
    listings_free(v->listings);
    snapshot_free(v->snapshot);
    g_free(v->backing_znode);
    g_free(v->path);
    g_free(v);
}

struct inode *inode_ref(struct inode *i)
{
    atomic_fetch_add_explicit(&i->refs, 1, memory_order_relaxed);
    return i;
}

struct inode *inode_unref(struct inode *i)
{
    if (!i || atomic_fetch_sub_explicit(&i->refs, 1, memory_order_acq_rel) != 1)
        return NULL;
    znode_unref(i->node);
    if (i->type == INODE_STAGED)
        staged_free(i->staged);
    else if (i->type == INODE_TEMP)
        temp_free(i->temp);
    else if (i->type == INODE_VIRTUAL)
        virtual_file_free(i->virtual_file);
    g_free(i);
    return NULL;
}

static void unref(void *i)
{
    inode_unref(i);
}

static void unref_table(void *table)
{
    g_hash_table_unref(table);
}

struct inode_table *inode_table_new(struct mirror *mirror, const struct policy *policy, bool raw)
{
    struct inode_table *t = g_new0(struct inode_table, 1);
    t->mirror = mirror;
    t->policy = policy;
    t->raw = raw;
    pthread_mutex_init(&t->lock, NULL);
    t->by_ino = g_hash_table_new_full(g_int64_hash, g_int64_equal, NULL, unref);
    t->virtuals = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    t->temps = g_hash_table_new_full(g_int64_hash, g_int64_equal, g_free, unref_table);
    t->next_own = OWN_NUMBERS;
    mirror_rdlock(mirror);
    inode_unref(inode_lookup_node(t, mirror_root(mirror), INODE_NODE, "/"));
    mirror_unlock(mirror);
    return t;
}

void inode_table_free(struct inode_table *t)
{
    if (!t)
        return;
    g_hash_table_unref(t->temps);
    g_hash_table_unref(t->virtuals);
    g_hash_table_unref(t->by_ino);
    pthread_mutex_destroy(&t->lock);
    g_free(t);
}

static struct inode *find(struct inode_table *t, uint64_t ino)
{
    return g_hash_table_lookup(t->by_ino, &ino);
}

/* Enters an inode with one lookup; the caller's reference is a second one. */
static struct inode *enter(struct inode_table *t, enum inode_type type, uint64_t ino)
{
    struct inode *i = g_new0(struct inode, 1);
    i->ino = ino;
    i->type = type;
    i->nlookup = 1;
    atomic_init(&i->refs, 2);
    g_hash_table_insert(t->by_ino, &i->ino, i);
    return i;
}

static void set_shape(struct inode_table *t, struct inode *i, const char *path)
{
    struct path_traits traits = policy_describe(t->policy, path);
    i->format = t->raw ? FORMAT_OPAQUE : traits.format;
    i->sensitive = traits.flags & PATH_SECRET;
    i->marker = t->policy->guard && (traits.flags & PATH_MARKER);
    i->stays = traits.flags & (i->type == INODE_DATA ? PATH_DATA_KEPT : PATH_PERMANENT);
    i->is_stable = traits.flags & PATH_STABLE;
    i->is_request = (traits.flags & (PATH_REQUEST | PATH_MARKER | PATH_DIRECTORY)) == PATH_REQUEST;
}

/* Drops an inode that nobody has any more. */
static void drop_unused(struct inode_table *t, struct inode *i)
{
    if (i->nlookup > 0 || i->opens > 0 || i->ino == ROOT_INO)
        return;
    if (i->type == INODE_VIRTUAL && g_hash_table_lookup(t->virtuals, i->virtual_file->path) == i)
        g_hash_table_remove(t->virtuals, i->virtual_file->path);
    g_hash_table_remove(t->by_ino, &i->ino);
}

struct inode *inode_get(struct inode_table *t, uint64_t ino)
{
    pthread_mutex_lock(&t->lock);
    struct inode *i = find(t, ino);
    if (i)
        inode_ref(i);
    pthread_mutex_unlock(&t->lock);
    return i;
}

struct inode *inode_lookup_node(struct inode_table *t, struct znode *n, enum inode_type type, const char *path)
{
    uint64_t ino = znode_ino(n) + (type == INODE_DATA);
    pthread_mutex_lock(&t->lock);
    struct inode *i = find(t, ino);
    if (i) {
        i->nlookup++;
        inode_ref(i);
    } else {
        g_autofree char *found = path ? NULL : znode_path(n);
        i = enter(t, type, ino);
        i->node = znode_ref(n);
        set_shape(t, i, path ? path : found);
    }
    pthread_mutex_unlock(&t->lock);
    return i;
}

struct inode *inode_new_staged(struct inode_table *t, struct staged *staged)
{
    pthread_mutex_lock(&t->lock);
    struct inode *i = enter(t, INODE_STAGED, t->next_own++);
    i->staged = staged;
    set_shape(t, i, staged->path);
    pthread_mutex_unlock(&t->lock);
    return i;
}

struct inode *inode_new_temp(struct inode_table *t, struct temp *temp)
{
    pthread_mutex_lock(&t->lock);
    struct inode *i = enter(t, INODE_TEMP, t->next_own++);
    i->temp = temp;
    uint64_t parent = temp->parent;
    GHashTable *siblings = g_hash_table_lookup(t->temps, &parent);
    if (!siblings) {
        siblings = g_hash_table_new_full(g_str_hash, g_str_equal, /* in the inode */ NULL, unref);
        g_hash_table_insert(t->temps, g_memdup2(&parent, sizeof parent), siblings);
    }
    g_hash_table_insert(siblings, temp->name, inode_ref(i));
    pthread_mutex_unlock(&t->lock);
    return i;
}

static bool same_virtual(const struct virtual_file *a, const struct virtual_file *b)
{
    bool shared = a->kind == VIRTUAL_DIRECTORY || a->kind == VIRTUAL_JOURNAL;
    return shared && a->kind == b->kind && a->view.first == b->view.first;
}

/* cp and `tail -F` take another st_ino for another file. */
static uint64_t shown_ino(const char *path)
{
    g_autofree char *hash = g_compute_checksum_for_string(G_CHECKSUM_MD5, path, -1);
    hash[2 * sizeof(uint64_t)] = '\0';
    return g_ascii_strtoull(hash, NULL, 16) | HASHED_NUMBERS;
}

/* Clears `awaits_open` of the file that this thread looked up last. A thread makes one system call at a time, so by its
 * next lookup it has opened that file, or never will. */
static void stop_awaiting_open(struct inode_table *t, pid_t caller)
{
    struct inode *i = caller != 0 && caller == t->last_lookup_caller ? find(t, t->last_lookup_ino) : NULL;
    if (i)
        i->virtual_file->awaits_open = false;
}

/* Returns whether nobody uses the inode of this computed file. Each handle and each pending question holds a reference,
 * so a count of 1 is the table's own. */
static bool is_reusable_for(const struct inode *i, const struct virtual_file *v)
{
    return v->snapshot && i->virtual_file->kind == v->kind && !i->virtual_file->awaits_open && i->refs == 1;
}

struct inode *inode_lookup_virtual(struct inode_table *t, struct virtual_file *v, pid_t caller)
{
    bool is_secret = policy_path_is(t->policy, v->path, PATH_SECRET); /* This may take the mirror's lock. */
    pthread_mutex_lock(&t->lock);
    v->awaits_open = v->snapshot;
    if (v->snapshot)
        stop_awaiting_open(t, caller);
    struct inode *i = g_hash_table_lookup(t->virtuals, v->path);
    if (i && is_reusable_for(i, v)) { /* A new inode would cost a FORGET and a second LOOKUP. */
        v->shown_ino = i->virtual_file->shown_ino;
        virtual_file_free(i->virtual_file);
        i->virtual_file = v;
        i->nlookup++;
        inode_ref(i);
    } else if (i && same_virtual(i->virtual_file, v)) {
        i->nlookup++;
        inode_ref(i);
        virtual_file_free(v);
    } else {
        i = enter(t, INODE_VIRTUAL, t->next_own++);
        i->virtual_file = v;
        i->sensitive = is_secret;
        v->shown_ino = shown_ino(v->path);
        g_hash_table_replace(t->virtuals, g_strdup(v->path), i);
    }
    if (i->virtual_file->snapshot) {
        t->last_lookup_ino = i->ino;
        t->last_lookup_caller = caller;
    }
    pthread_mutex_unlock(&t->lock);
    return i;
}

uint64_t inode_number_virtual(struct inode_table *t, const char *path)
{
    pthread_mutex_lock(&t->lock);
    const struct inode *i = g_hash_table_lookup(t->virtuals, path);
    uint64_t ino = i ? i->ino : 0;
    pthread_mutex_unlock(&t->lock);
    return ino;
}

void inode_unlink_virtual(struct inode_table *t, const char *path)
{
    pthread_mutex_lock(&t->lock);
    g_hash_table_remove(t->virtuals, path);
    pthread_mutex_unlock(&t->lock);
}

GPtrArray *inode_find_virtuals(struct inode_table *t, bool (*matches)(const char *path, void *arg), void *arg)
{
    GPtrArray *paths = g_ptr_array_new_with_free_func(g_free);
    GHashTableIter iter;
    void *path;
    pthread_mutex_lock(&t->lock);
    g_hash_table_iter_init(&iter, t->virtuals);
    while (g_hash_table_iter_next(&iter, &path, NULL))
        if (matches(path, arg))
            g_ptr_array_add(paths, g_strdup(path));
    pthread_mutex_unlock(&t->lock);
    return paths;
}

void inode_lookup_again(struct inode_table *t, struct inode *i)
{
    pthread_mutex_lock(&t->lock);
    if (find(t, i->ino) != i)
        g_hash_table_insert(t->by_ino, &i->ino, inode_ref(i));
    i->nlookup++;
    pthread_mutex_unlock(&t->lock);
}

void inode_forget(struct inode_table *t, uint64_t ino, uint64_t n)
{
    pthread_mutex_lock(&t->lock);
    struct inode *i = find(t, ino);
    if (i) {
        i->nlookup -= MIN(n, i->nlookup);
        drop_unused(t, i);
    }
    pthread_mutex_unlock(&t->lock);
}

void inode_opened(struct inode_table *t, struct inode *i)
{
    pthread_mutex_lock(&t->lock);
    i->opens++;
    if (i->type == INODE_VIRTUAL)
        i->virtual_file->awaits_open = false;
    pthread_mutex_unlock(&t->lock);
}

void inode_closed(struct inode_table *t, struct inode *i)
{
    pthread_mutex_lock(&t->lock);
    g_assert(i->opens > 0);
    i->opens--;
    if (find(t, i->ino) == i)
        drop_unused(t, i);
    pthread_mutex_unlock(&t->lock);
}

bool inode_known(struct inode_table *t, uint64_t ino)
{
    pthread_mutex_lock(&t->lock);
    struct inode *i = find(t, ino);
    bool known = i && i->nlookup > 0;
    pthread_mutex_unlock(&t->lock);
    return known;
}

void inode_made(struct inode_table *t, struct inode *i, struct znode *n)
{
    g_assert(i->type == INODE_STAGED);
    pthread_mutex_lock(&t->lock);
    struct znode *old = i->node;
    i->node = znode_ref(n);
    pthread_mutex_unlock(&t->lock);
    znode_unref(old);
}

struct znode *inode_node(struct inode_table *t, struct inode *i)
{
    pthread_mutex_lock(&t->lock);
    struct znode *n = i->node ? znode_ref(i->node) : NULL;
    pthread_mutex_unlock(&t->lock);
    return n;
}

bool inode_has_node(struct inode_table *t, struct inode *i)
{
    pthread_mutex_lock(&t->lock);
    bool has_node = i->node;
    pthread_mutex_unlock(&t->lock);
    return has_node;
}

char *inode_path(struct inode_table *t, struct inode *i)
{
    struct znode *n = inode_node(t, i);
    g_assert(n || i->type == INODE_STAGED);
    char *path = n ? znode_path(n) : g_strdup(i->staged->path);
    znode_unref(n);
    return path;
}

bool inode_is_data(const struct inode *i)
{
    return i->type == INODE_DATA || (i->type == INODE_STAGED && i->staged->data);
}

bool inode_alive(const struct inode *i)
{
    if (znode_removed(i->node))
        return false;
    if (i->type == INODE_DATA)
        return i->ino == znode_ino(i->node) + 1 && znode_data(i->node);
    return i->ino == znode_ino(i->node);
}

struct inode *inode_find_temp(struct inode_table *t, uint64_t parent, const char *name)
{
    pthread_mutex_lock(&t->lock);
    GHashTable *siblings = g_hash_table_lookup(t->temps, &parent);
    struct inode *i = siblings ? g_hash_table_lookup(siblings, name) : NULL;
    if (i)
        inode_ref(i);
    pthread_mutex_unlock(&t->lock);
    return i;
}

static gboolean is_temp_of(void *name, void *inode, void *creator)
{
    return process_equal(((struct inode *)inode)->temp->creator, *(struct process *)creator);
}

static gboolean holds_temp_of(void *parent, void *siblings, void *creator)
{
    return g_hash_table_find(siblings, is_temp_of, creator) != NULL;
}

bool inode_has_temp_of(struct inode_table *t, struct process creator)
{
    pthread_mutex_lock(&t->lock);
    bool found = g_hash_table_find(t->temps, holds_temp_of, &creator);
    pthread_mutex_unlock(&t->lock);
    return found;
}

static void detach_temp(struct inode_table *t, struct inode *i)
{
    i->temp->parent = 0;
    if (t->policy->private_file_changed)
        t->policy->private_file_changed(t->policy->ctx, i->ino, NULL);
}

void inode_unlink_temp(struct inode_table *t, struct inode *i)
{
    pthread_mutex_lock(&t->lock);
    uint64_t parent = i->temp->parent;
    if (parent != 0) {
        GHashTable *siblings = g_hash_table_lookup(t->temps, &parent);
        detach_temp(t, i);
        g_hash_table_remove(siblings, i->temp->name);
        if (g_hash_table_size(siblings) == 0)
            g_hash_table_remove(t->temps, &parent);
    }
    pthread_mutex_unlock(&t->lock);
}

void inode_unlink_temps(struct inode_table *t, uint64_t parent)
{
    GHashTableIter iter;
    void *i;
    pthread_mutex_lock(&t->lock);
    GHashTable *siblings = g_hash_table_lookup(t->temps, &parent);
    if (siblings) {
        g_hash_table_iter_init(&iter, siblings);
        while (g_hash_table_iter_next(&iter, NULL, &i))
            detach_temp(t, i);
        g_hash_table_remove(t->temps, &parent);
    }
    pthread_mutex_unlock(&t->lock);
}

bool inode_temp_is_replaced(const struct inode *i)
{
    return i->temp->taken && i->temp->parent == 0;
}
