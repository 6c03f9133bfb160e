#include "fs/fuse/state/stamps.h"

#include <glib.h>
#include <pthread.h>
#include <string.h>

/* Then all are forgotten, and look changed once. */
#define MAX_STAMPS 65536
/* How far a file that is read and changed many times a second may get ahead of the clock. */
#define MAX_LEAD_S 10

struct stamp {
    guint8 digest[16];
    struct timespec time;
    time_t copied;
};

struct stamps {
    pthread_mutex_t lock;
    GHashTable *by_path;
};

struct stamps *stamps_new(void)
{
    struct stamps *s = g_new(struct stamps, 1);
    pthread_mutex_init(&s->lock, NULL);
    s->by_path = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    return s;
}

void stamps_free(struct stamps *s)
{
    g_hash_table_unref(s->by_path);
    pthread_mutex_destroy(&s->lock);
    g_free(s);
}

static struct stamp *find_or_add(struct stamps *s, const char *path)
{
    struct stamp *stamp = g_hash_table_lookup(s->by_path, path);
    if (stamp)
        return stamp;
    if (g_hash_table_size(s->by_path) == MAX_STAMPS)
        g_hash_table_remove_all(s->by_path);
    stamp = g_new0(struct stamp, 1);
    g_hash_table_insert(s->by_path, g_strdup(path), stamp);
    return stamp;
}

struct timespec stamps_get(struct stamps *s, const char *path, const struct bytes *content)
{
    struct stamp fresh = {0};
    gsize len = sizeof fresh.digest;
    g_autoptr(GChecksum) sum = g_checksum_new(G_CHECKSUM_MD5);
    g_checksum_update(sum, (const guchar *)content->data, content->len);
    g_checksum_get_digest(sum, fresh.digest, &len);
    clock_gettime(CLOCK_REALTIME, &fresh.time);

    pthread_mutex_lock(&s->lock);
    struct stamp *stamp = find_or_add(s, path);
    if (memcmp(stamp->digest, fresh.digest, len) != 0) {
        if (stamp->copied < fresh.time.tv_sec + MAX_LEAD_S)
            fresh.copied = stamp->copied;
        if (fresh.time.tv_sec <= fresh.copied)
            fresh.time = (struct timespec){.tv_sec = fresh.copied + 1};
        *stamp = fresh;
    }
    struct timespec time = stamp->time;
    pthread_mutex_unlock(&s->lock);
    return time;
}

void stamps_copied(struct stamps *s, const char *path, struct timespec time)
{
    pthread_mutex_lock(&s->lock);
    struct stamp *stamp = find_or_add(s, path);
    stamp->copied = MAX(stamp->copied, time.tv_sec);
    pthread_mutex_unlock(&s->lock);
}

void stamps_forget(struct stamps *s, bool (*is_gone)(const char *path, void *arg), void *arg)
{
    GHashTableIter iter;
    void *path, *stamp;
    time_t now = time(NULL);
    pthread_mutex_lock(&s->lock);
    g_hash_table_iter_init(&iter, s->by_path);
    while (g_hash_table_iter_next(&iter, &path, &stamp))
        if (((struct stamp *)stamp)->copied < now && is_gone(path, arg))
            g_hash_table_iter_remove(&iter);
    pthread_mutex_unlock(&s->lock);
}
