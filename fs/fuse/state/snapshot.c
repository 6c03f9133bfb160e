#include "fs/fuse/state/snapshot.h"

#include "fs/fuse/state/stamps.h"

/* How long a stat counts as the one just before a read. */
#define RECENT_US G_USEC_PER_SEC

struct snapshot {
    struct mount *mount;
    const char *path;
    pthread_mutex_t lock; /* protects all below */
    struct bytes *value;
    struct timespec time;
    uint64_t epoch;
    int64_t until_us; /* monotonic; 0: nothing has been set */
    bool read;
};

struct snapshot *snapshot_new(struct mount *m, const char *path)
{
    struct snapshot *s = g_new0(struct snapshot, 1);
    s->mount = m;
    s->path = path;
    pthread_mutex_init(&s->lock, NULL);
    clock_gettime(CLOCK_REALTIME, &s->time);
    return s;
}

void snapshot_free(struct snapshot *s)
{
    if (!s)
        return;
    bytes_unref(s->value);
    pthread_mutex_destroy(&s->lock);
    g_free(s);
}

void snapshots_invalidate(struct mount *m, uint64_t ino)
{
    fuse_lowlevel_notify_inval_inode(m->session, ino, -1, 0);
}

void snapshots_note_cached(struct mount *m, uint64_t ino)
{
    uint64_t earlier = atomic_exchange(&m->cached_ino, ino);
    if (earlier != 0 && earlier != ino)
        snapshots_invalidate(m, earlier);
}

void snapshots_expire(struct mount *m)
{
    atomic_fetch_add(&m->epoch, 1);
    snapshots_note_cached(m, 0);
}

uint64_t snapshots_epoch(struct mount *m)
{
    return atomic_load(&m->epoch);
}

/* With the lock held. */
static void mark_read(struct snapshot *s)
{
    s->read = true;
    if (s->value)
        stamps_copied(s->mount->stamps, s->path, s->time);
}

void snapshot_set(struct snapshot *s, struct bytes *value, uint64_t epoch, bool read)
{
    pthread_mutex_lock(&s->lock);
    bytes_unref(s->value);
    s->value = bytes_ref(value);
    if (value)
        s->time = stamps_get(s->mount->stamps, s->path, value);
    s->epoch = epoch;
    s->until_us = g_get_monotonic_time() + RECENT_US;
    s->read = false;
    if (read)
        mark_read(s);
    pthread_mutex_unlock(&s->lock);
}

static bool is_recent(const struct snapshot *s)
{
    return s->epoch == snapshots_epoch(s->mount) && g_get_monotonic_time() < s->until_us;
}

bool snapshot_holds(struct snapshot *s)
{
    pthread_mutex_lock(&s->lock);
    bool holds = s->read || is_recent(s);
    pthread_mutex_unlock(&s->lock);
    return holds;
}

struct bytes *snapshot_take(struct snapshot *s, bool again)
{
    pthread_mutex_lock(&s->lock);
    struct bytes *value = (again || !s->read) && is_recent(s) ? bytes_ref(s->value) : NULL;
    if (value)
        mark_read(s);
    pthread_mutex_unlock(&s->lock);
    return value;
}

void snapshot_drop_if_read(struct snapshot *s)
{
    pthread_mutex_lock(&s->lock);
    if (s->read) {
        s->value = bytes_unref(s->value);
        s->read = false;
        s->until_us = 0;
    }
    pthread_mutex_unlock(&s->lock);
}

size_t snapshot_size(struct snapshot *s)
{
    pthread_mutex_lock(&s->lock);
    size_t size = s->value ? s->value->len : UNKNOWN_SIZE;
    pthread_mutex_unlock(&s->lock);
    return size;
}

struct timespec snapshot_time(struct snapshot *s)
{
    pthread_mutex_lock(&s->lock);
    struct timespec time = s->time;
    pthread_mutex_unlock(&s->lock);
    return time;
}
