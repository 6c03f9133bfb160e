#include "controller/admin/confirm/held_writes.h"

#include <pthread.h>
#include <string.h>
#include "fs/base/text.h"
#include "fs/tree/file_name.h"

struct held_writes {
    struct held_config config;
    pthread_mutex_t lock;
    GPtrArray *all;     /* struct held_write */
    GPtrArray *expired; /* The expired writes that unlock_and_report() has yet to report. */
    held_observer *_Atomic observer;
    char limit_ids[N_LIMITS][HELD_ID_LEN + 1]; /* For each limit, the id of the last confirmed write that set it. */
};

static void clear_write(void *item)
{
    struct held_write *w = item;
    g_free((char *)w->request.path);
    g_free((char *)w->request.new_path);
    bytes_unref((struct bytes *)w->request.value);
    review_clear(&w->review);
}

void held_write_unref(struct held_write *w)
{
    g_atomic_rc_box_release_full(w, clear_write);
}

char *held_request_file(const struct request *request)
{
    const char *path = (request->new_path ? request->new_path : request->path) + 1;
    return request->context == CONTEXT_STATE ? g_strdup(path) : name_encode_path(path);
}

char *held_write_line(struct held_writes *h, const struct held_write *w)
{
    g_autoptr(GPtrArray) all = w->review.limits.role == LIMITS_USED ? held_writes_list(h) : NULL;
    g_autofree char *file = held_request_file(&w->request), *text = limits_text(&w->review, all);
    g_autoptr(GString) shown = g_string_new(NULL);
    text_append_printable(shown, file, strlen(file));
    return g_strdup_printf("%s %s: %s", w->id, shown->str, text);
}

bool held_is_id(const char *text)
{
    return strlen(text) == HELD_ID_LEN && strspn(text, "0123456789abcdef") == HELD_ID_LEN;
}

static GPtrArray *list_new(void)
{
    return g_ptr_array_new_with_free_func((GDestroyNotify)held_write_unref);
}

struct held_writes *held_writes_new(const struct held_config *config)
{
    struct held_writes *h = g_new(struct held_writes, 1);
    *h = (struct held_writes){.config = *config, .all = list_new()};
    pthread_mutex_init(&h->lock, NULL);
    return h;
}

void held_writes_free(struct held_writes *h)
{
    if (!h)
        return;
    g_ptr_array_unref(h->all);
    pthread_mutex_destroy(&h->lock);
    g_free(h);
}

static struct held_write *write_at(const struct held_writes *h, guint i)
{
    return h->all->pdata[i];
}

/* Takes the lock, and moves the writes that have expired to `h->expired`. Returns the current time. */
static int64_t lock_and_expire(struct held_writes *h)
{
    int64_t now_ms = h->config.now_ms(h->config.ctx);
    pthread_mutex_lock(&h->lock);
    h->expired = list_new();
    for (guint i = h->all->len; i-- > 0;)
        if (write_at(h, i)->expires_ms <= now_ms)
            g_ptr_array_insert(h->expired, 0, g_ptr_array_steal_index(h->all, i));
    return now_ms;
}

static void notify_observer(struct held_writes *h, enum held_event event, const struct held_write *w)
{
    held_observer *observer = h->observer;
    if (observer)
        observer(event, w);
}

static void unlock_and_report(struct held_writes *h)
{
    g_autoptr(GPtrArray) expired = g_steal_pointer(&h->expired);
    pthread_mutex_unlock(&h->lock);
    for (guint i = 0; i < expired->len; i++)
        notify_observer(h, HELD_EXPIRED, expired->pdata[i]);
}

void held_writes_observe(struct held_writes *h, held_observer *observer)
{
    h->observer = observer;
}

void held_writes_expire(struct held_writes *h)
{
    lock_and_expire(h);
    unlock_and_report(h);
}

/* Returns the index of the write with this id, or the length of the list if there is none. */
static guint index_of(const struct held_writes *h, const char *id)
{
    guint i = 0;
    while (i < h->all->len && strcmp(write_at(h, i)->id, id) != 0)
        i++;
    return i;
}

static struct held_write *write_new(const struct request *request, struct review *review)
{
    struct held_write *w = g_atomic_rc_box_new0(struct held_write);
    w->request = *request;
    w->request.path = g_strdup(request->path);
    w->request.new_path = g_strdup(request->new_path);
    w->request.value = review->pinned ? bytes_from_string(review->pinned) : bytes_ref((struct bytes *)request->value);
    g_clear_pointer(&review->pinned, g_free);
    w->request.seen = NULL; /* Skip the node's version check. A confirmation compares the preview's facts instead. */
    w->request.dry_run = false;
    w->request.follows_lines = false;
    w->request.agreed = NULL;
    w->request.report = NULL; /* It ends with the held call. The confirmation brings its own. */
    w->review = *review;
    w->size = sizeof *w + review_size(review) + (w->request.value ? w->request.value->len : 0);
    *review = (struct review){0};
    return w;
}

struct held_write *held_writes_add(struct held_writes *h, const struct request *request, struct review *review)
{
    g_autoptr(HeldWrite) w = write_new(request, review);
    w->expires_ms = lock_and_expire(h) + HELD_MINUTES * INT64_C(60000);
    guint position = h->all->len;
    size_t size = w->size;
    for (guint i = 0; i < h->all->len; i++) {
        if (position == h->all->len && review_same(&w->review, &write_at(h, i)->review))
            position = i;
        else
            size += write_at(h, i)->size;
    }
    bool fits = position < MAX_HELD && size <= MAX_HELD_BYTES;
    if (fits && position < h->all->len) {
        memcpy(w->id, write_at(h, position)->id, sizeof w->id);
        g_ptr_array_remove_index(h->all, position);
    }
    while (fits && (!w->id[0] || index_of(h, w->id) < h->all->len))
        g_snprintf(w->id, sizeof w->id, "%06x", h->config.random(h->config.ctx) & 0xffffff);
    if (fits)
        g_ptr_array_insert(h->all, (gint)position, g_atomic_rc_box_acquire(w));
    unlock_and_report(h);
    return fits ? g_steal_pointer(&w) : NULL;
}

GPtrArray *held_writes_supersede(struct held_writes *h, const struct review *review, bool except_same)
{
    GPtrArray *removed = list_new();
    lock_and_expire(h);
    for (guint i = 0; i < h->all->len;) {
        const struct review *old = &write_at(h, i)->review;
        if (review_overlaps(old, review) && !(except_same && review_same(old, review)))
            g_ptr_array_add(removed, g_ptr_array_steal_index(h->all, i));
        else
            i++;
    }
    unlock_and_report(h);
    return removed;
}

bool held_writes_remove(struct held_writes *h, const char *id)
{
    lock_and_expire(h);
    guint i = index_of(h, id);
    bool found = i < h->all->len;
    if (found)
        g_ptr_array_remove_index(h->all, i);
    unlock_and_report(h);
    return found;
}

void held_writes_applied(struct held_writes *h, const struct held_write *w)
{
    held_writes_remove(h, w->id);
    lock_and_expire(h);
    if (w->review.limits.role == LIMITS_SET)
        memcpy(h->limit_ids[w->review.limits.which], w->id, sizeof w->id);
    unlock_and_report(h);
    notify_observer(h, HELD_APPLIED, w);
}

bool held_writes_have_set(struct held_writes *h, GHashTable *ids, enum limit which)
{
    lock_and_expire(h);
    bool have = g_hash_table_contains(ids, h->limit_ids[which]);
    unlock_and_report(h);
    return have;
}

struct held_write *held_writes_find(struct held_writes *h, const char *id)
{
    lock_and_expire(h);
    guint i = index_of(h, id);
    struct held_write *w = i < h->all->len ? g_atomic_rc_box_acquire(write_at(h, i)) : NULL;
    unlock_and_report(h);
    return w;
}

GPtrArray *held_writes_list(struct held_writes *h)
{
    GPtrArray *list = list_new();
    lock_and_expire(h);
    for (guint i = 0; i < h->all->len; i++)
        g_ptr_array_add(list, g_atomic_rc_box_acquire(write_at(h, i)));
    unlock_and_report(h);
    return list;
}
