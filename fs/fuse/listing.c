/* Listings of the virtual directories. A directory is read without a handle. So the cookie says which listing a reader
 * has begun, and how far he is. */
#include <pthread.h>
#include "fs/fuse/virtual.h"
#include "fs/tree/path.h"

#define POSITION_BITS 32
#define MAX_NUMBER (1u << 30)
#define MAX_LISTINGS 16 /* of one directory; the reader of an older one goes on in a new one, at the same position */

struct listings {
    pthread_mutex_t lock; /* protects all below: answers come from other threads */
    GQueue queue;         /* struct listing, the newest first */
    uint32_t last;
};

struct listing {
    uint32_t number;
    GPtrArray *entries; /* struct virtual_entry */
};

static void free_entry(void *p)
{
    struct virtual_entry *e = p;
    g_free(e->name);
    g_free(e);
}

GPtrArray *listing_entries_new(void)
{
    return g_ptr_array_new_with_free_func(free_entry);
}

void listing_entries_add(GPtrArray *entries, const char *name, enum virtual_kind kind)
{
    struct virtual_entry *e = g_new(struct virtual_entry, 1);
    *e = (struct virtual_entry){.name = g_strdup(name), .kind = kind};
    g_ptr_array_add(entries, e);
}

static void free_listing(void *p)
{
    struct listing *l = p;
    g_ptr_array_unref(l->entries);
    g_free(l);
}

struct listings *listings_new(void)
{
    struct listings *all = g_new0(struct listings, 1);
    pthread_mutex_init(&all->lock, NULL);
    return all;
}

void listings_free(struct listings *all)
{
    if (!all)
        return;
    g_queue_clear_full(&all->queue, free_listing);
    pthread_mutex_destroy(&all->lock);
    g_free(all);
}

uint32_t listings_add(struct listings *all, GPtrArray *entries)
{
    struct listing *l = g_new(struct listing, 1), *oldest = NULL;
    l->entries = g_ptr_array_ref(entries);
    pthread_mutex_lock(&all->lock);
    l->number = all->last = all->last % MAX_NUMBER + 1;
    g_queue_push_head(&all->queue, l);
    if (g_queue_get_length(&all->queue) > MAX_LISTINGS)
        oldest = g_queue_pop_tail(&all->queue);
    uint32_t number = l->number;
    pthread_mutex_unlock(&all->lock);
    if (oldest)
        free_listing(oldest);
    return number;
}

static GList *find(struct listings *all, uint32_t number)
{
    for (GList *l = all->queue.head; l; l = l->next)
        if (((struct listing *)l->data)->number == number)
            return l;
    return NULL;
}

uint32_t listing_number(off_t cookie)
{
    return (uint32_t)((uint64_t)cookie >> POSITION_BITS);
}

static guint position_of(off_t cookie)
{
    return (guint)((uint64_t)cookie & UINT32_MAX);
}

GPtrArray *listings_find(struct listings *all, off_t cookie)
{
    GPtrArray *entries = NULL;
    pthread_mutex_lock(&all->lock);
    GList *l = find(all, listing_number(cookie));
    if (l)
        entries = g_ptr_array_ref(((struct listing *)l->data)->entries);
    pthread_mutex_unlock(&all->lock);
    return entries;
}

static void drop(struct listings *all, uint32_t number)
{
    pthread_mutex_lock(&all->lock);
    GList *l = find(all, number);
    struct listing *listing = l ? l->data : NULL;
    if (l)
        g_queue_delete_link(&all->queue, l);
    pthread_mutex_unlock(&all->lock);
    if (listing)
        free_listing(listing);
}

static mode_t type_of(enum virtual_kind kind)
{
    return kind == VIRTUAL_DIRECTORY ? S_IFDIR : kind == VIRTUAL_LINK ? S_IFLNK : S_IFREG;
}

/* Returns the number that has got one lookup more. */
static uint64_t enter(fuse_req_t req, const struct inode *dir, const char *name, struct fuse_entry_param *e)
{
    g_autofree char *path = path_join(dir->virtual_file->path, name);
    struct inode *i = virtual_enter(req, path, VIRTUAL_DIRECTORY);
    fill_entry(mount_of(req), i, LONG_TIMEOUT, e);
    inode_unref(i);
    return e->ino;
}

/* Only the directories of policy.twins bring their inodes. All else is asked for when it is looked up. */
void listings_reply(fuse_req_t req, const struct inode *dir, GPtrArray *entries, uint32_t number, off_t cookie,
        size_t size, bool plus)
{
    struct mount *m = mount_of(req);
    bool has_twins = plus && g_strcmp0(dir->virtual_file->path, m->policy->twins.state) == 0;
    g_autoptr(GArray) entered = g_array_new(FALSE, FALSE, sizeof(uint64_t));
    g_autofree char *buf = g_malloc(size);
    size_t used = 0;
    for (guint i = position_of(cookie); i < entries->len; i++) {
        const struct virtual_entry *v = g_ptr_array_index(entries, i);
        struct fuse_entry_param e = {.attr.st_ino = 1, .attr.st_mode = type_of(v->kind)};
        off_t next = (off_t)((uint64_t)number << POSITION_BITS | (i + 1));
        char *at = buf + used;
        size_t left = size - used;
        if (has_twins && v->kind == VIRTUAL_DIRECTORY && path_valid_name(v->name) &&
                fuse_add_direntry_plus(req, NULL, 0, v->name, NULL, 0) <= left)
            g_array_append_vals(entered, &(uint64_t){enter(req, dir, v->name, &e)}, 1);
        size_t n = plus ? fuse_add_direntry_plus(req, at, left, v->name, &e, next)
                        : fuse_add_direntry(req, at, left, v->name, &e.attr, next);
        if (n > left)
            break;
        used += n;
    }
    if (position_of(cookie) >= entries->len) { /* its reader is at the end */
        drop(dir->virtual_file->listings, number);
        /* The kernel would now reuse the listing until the mtime changes, which tar would take for an error. This never
         * waits: only a complete listing is read from the pages, and none gets complete. */
        fuse_lowlevel_notify_inval_inode(m->session, dir->ino, 0, 0);
    }
    g_ptr_array_unref(entries);
    if (fuse_reply_buf(req, buf, used) != 0)
        for (guint i = 0; i < entered->len; i++)
            inode_forget(m->inodes, g_array_index(entered, uint64_t, i), 1);
}
