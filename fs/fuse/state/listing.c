/* Listings of the virtual directories. A directory is read without a handle. So the cookie says which listing a reader
 * has begun, and how far he is. */
#include <pthread.h>
#include "fs/fuse/state/virtual.h"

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

guint listing_position(off_t cookie)
{
    return (guint)((uint64_t)cookie & UINT32_MAX);
}

off_t listing_cookie(uint32_t number, guint position)
{
    return (off_t)((uint64_t)number << POSITION_BITS | position);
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

void listings_drop(struct listings *all, uint32_t number)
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
