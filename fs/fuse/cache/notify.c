#include "fs/fuse/cache/notify.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>
#include "fs/base/sleeper.h"
#include "fs/fuse/name.h"
#include "fs/fuse/fusefs.h"

enum notice_type { NOTICE_ENTRY, NOTICE_DELETED, NOTICE_INODE };

struct notice {
    enum notice_type type;
    uint64_t parent, ino;
    char *name;
    gen_t gen; /* held until delivered; 0: none is */
};

struct poll {
    struct handle *handle;
    struct fuse_pollhandle *ph;
};

struct notifier {
    struct mount *mount;
    pthread_mutex_t stopping; /* whoever ends it */
    pthread_mutex_t lock;     /* protects all below */
    GArray *threads;          /* pthread_t; only the last takes notices, and the others end after theirs */
    pid_t tid;                /* of the last; set before it is needed */
    struct sleeper sleeper;
    bool stop, news;
    GQueue queue;             /* struct notice */
    GHashTable *queued_inode; /* &notice->ino -> NOTICE_INODE in the queue */
    struct notice *sending;   /* by the last thread; NULL: none */
    bool reviving;            /* the name of that notice */
    GPtrArray *avoided;       /* the arrays of notifier_avoid() */
    GQueue put_off;           /* struct notice */
    GArray *polls;            /* struct poll */
    atomic_uint n_polls;
};

static void notice_free(void *p)
{
    struct notice *notice = p;
    g_free(notice->name);
    g_free(notice);
}

struct notifier *notifier_new(struct mount *m)
{
    struct notifier *n = g_new0(struct notifier, 1);
    n->mount = m;
    pthread_mutex_init(&n->stopping, NULL);
    pthread_mutex_init(&n->lock, NULL);
    sleeper_init(&n->sleeper);
    n->threads = g_array_new(FALSE, FALSE, sizeof(pthread_t));
    n->avoided = g_ptr_array_new();
    n->queued_inode = g_hash_table_new(g_int64_hash, g_int64_equal);
    n->polls = g_array_new(FALSE, FALSE, sizeof(struct poll));
    return n;
}

struct mount *notifier_mount(const struct notifier *n)
{
    return n->mount;
}

static void drop_poll(struct poll *p)
{
    fuse_pollhandle_destroy(p->ph);
    handle_unref(p->handle);
}

void notifier_free(struct notifier *n)
{
    if (!n)
        return;
    for (guint i = 0; i < n->polls->len; i++)
        drop_poll(&g_array_index(n->polls, struct poll, i));
    g_array_unref(n->polls);
    g_hash_table_unref(n->queued_inode);
    g_queue_clear_full(&n->queue, notice_free);
    g_queue_clear_full(&n->put_off, notice_free);
    g_ptr_array_unref(n->avoided);
    g_array_unref(n->threads);
    sleeper_destroy(&n->sleeper);
    pthread_mutex_destroy(&n->lock);
    pthread_mutex_destroy(&n->stopping);
    g_free(n);
}

/* ---- queueing ---- */

/* A notice can need the lock of a change that waits, so it is background work (waits.h). */
static void hold(struct notifier *n, gen_t gen)
{
    settle_hold(n->mount->settle, settle_background(gen));
}

static void release(struct notifier *n, gen_t gen)
{
    settle_release(n->mount->settle, settle_background(gen));
}

/* With the lock held. */
static void queue(struct notifier *n, enum notice_type type, uint64_t parent, uint64_t ino, const char *name, gen_t gen)
{
    if (n->stop)
        return;
    struct notice *notice = g_new(struct notice, 1);
    *notice = (struct notice){.type = type, .parent = parent, .ino = ino, .name = g_strdup(name), .gen = gen};
    if (gen != 0)
        hold(n, gen);
    if (type == NOTICE_INODE)
        g_hash_table_insert(n->queued_inode, &notice->ino, notice);
    g_queue_push_tail(&n->queue, notice);
}

void notify_entry(struct notifier *n, uint64_t parent, const char *name, gen_t gen)
{
    pthread_mutex_lock(&n->lock);
    queue(n, NOTICE_ENTRY, parent, 0, name, gen);
    sleeper_wake(&n->sleeper, &n->lock);
}

void notify_deleted(struct notifier *n, uint64_t parent, uint64_t child, const char *name, gen_t gen)
{
    pthread_mutex_lock(&n->lock);
    queue(n, NOTICE_DELETED, parent, child, name, gen);
    sleeper_wake(&n->sleeper, &n->lock);
}

/* A notice in the queue covers this change too. It then counts for the older of the two causes. */
void notify_inode(struct notifier *n, uint64_t parent, uint64_t ino, gen_t gen)
{
    pthread_mutex_lock(&n->lock);
    struct notice *queued = g_hash_table_lookup(n->queued_inode, &ino);
    if (!queued) {
        queue(n, NOTICE_INODE, parent, ino, NULL, gen);
    } else if (gen < queued->gen) {
        hold(n, gen);
        release(n, queued->gen);
        queued->gen = gen;
    }
    sleeper_wake(&n->sleeper, &n->lock);
}

void notify_attr_now(struct notifier *n, uint64_t ino)
{
    fuse_lowlevel_notify_inval_inode(n->mount->session, ino, -1, 0);
}

void notify_listing_now(struct notifier *n, uint64_t ino)
{
    fuse_lowlevel_notify_inval_inode(n->mount->session, ino, 0, 0);
}

/* ---- delivering ---- */

/* The path through the mount to a znode's inode, as names are shown; NULL if there is none. */
static char *shown_path(struct mount *m, uint64_t ino)
{
    struct inode *i = inode_get(m->inodes, ino);
    if (!i || !i->node) {
        inode_unref(i);
        return NULL;
    }
    g_autofree char *path = znode_path(i->node);
    bool data = i->type == INODE_DATA;
    inode_unref(i);
    g_auto(GStrv) names = g_strsplit(path, "/", -1);
    g_autoptr(GString) shown = g_string_new(m->config.mountpoint);
    for (char **name = names; *name; name++) {
        char buf[NAME_MAX_BYTES + 1];
        const char *encoded = name_encode(*name, buf);
        if (*encoded)
            g_string_append_printf(shown, "/%s", encoded);
    }
    if (data)
        g_string_append(shown, "/" NAME_DATA);
    return g_string_free(g_steal_pointer(&shown), FALSE);
}

static void set_reviving(struct notifier *n, const struct notice *notice, bool reviving)
{
    pthread_mutex_lock(&n->lock);
    if (n->sending == notice)
        n->reviving = reviving;
    pthread_mutex_unlock(&n->lock);
}

bool notifier_is_reviving(struct notifier *n)
{
    pthread_mutex_lock(&n->lock);
    bool reviving = n->reviving;
    pthread_mutex_unlock(&n->lock);
    return reviving;
}

/* The kernel still knows the inode, but has dropped its name, to save memory or after a failed lookup. So it would tell
 * no watcher of the deletion. This looks the name up through the mount, and gets the dying inode. */
static void revive(struct notifier *n, const struct notice *notice)
{
    g_autofree char *path = shown_path(n->mount, notice->ino);
    if (!path)
        return;
    set_reviving(n, notice, true);
    fuse_lowlevel_notify_inval_entry(n->mount->session, notice->parent, notice->name, strlen(notice->name));
    int fd = open(path, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    if (fd >= 0)
        close(fd);
    set_reviving(n, notice, false);
}

static uint64_t deleted_ino(const struct notice *notice, uint64_t parent, const char *name)
{
    bool matches = notice->type == NOTICE_DELETED && notice->parent == parent && strcmp(notice->name, name) == 0;
    return matches ? notice->ino : 0;
}

struct inode *notify_find_dying(struct notifier *n, pid_t pid, uint64_t parent, const char *name)
{
    uint64_t ino = 0;
    pthread_mutex_lock(&n->lock);
    if (n->reviving && pid == n->tid) {
        ino = deleted_ino(n->sending, parent, name);
        for (const GList *l = n->queue.head; l && ino == 0; l = l->next)
            ino = deleted_ino(l->data, parent, name);
    }
    pthread_mutex_unlock(&n->lock);
    struct inode *i = ino != 0 ? inode_get(n->mount->inodes, ino) : NULL;
    if (i)
        inode_lookup_again(n->mount->inodes, i);
    return i;
}

/* The kernel may have forgotten the name or the inode. Then there is nothing to tell it, and its error does not matter.
 */
static void deliver(struct notifier *n, const struct notice *notice)
{
    struct fuse_session *session = n->mount->session;
    size_t len = notice->name ? strlen(notice->name) : 0;
    switch (notice->type) {
    case NOTICE_ENTRY:
        fuse_lowlevel_notify_inval_entry(session, notice->parent, notice->name, len);
        break;
    case NOTICE_DELETED:
        /* Success does not prove that the watchers were told: the kernel also returns it if another program's lookup
         * has just found the name missing. A watch that is still waiting keeps the inode in the kernel. */
        fuse_lowlevel_notify_delete(session, notice->parent, notice->ino, notice->name, len);
        if (fuse_lowlevel_notify_inval_inode(session, notice->ino, -1, 0) != 0)
            break;
        revive(n, notice);
        fuse_lowlevel_notify_delete(session, notice->parent, notice->ino, notice->name, len);
        break;
    case NOTICE_INODE:
        if (fuse_lowlevel_notify_inval_inode(session, notice->ino, 0, 0) != -ENOENT || notice->parent == 0 ||
                !inode_known(n->mount->inodes, notice->ino))
            break;
        /* A lookup that is just being answered may bring the old attributes. The kernel holds the directory's lock for
         * it. A notice about a name that never exists waits for that lock; after it the attributes are told again. */
        fuse_lowlevel_notify_inval_entry(session, notice->parent, NAME_OF_NOTHING, strlen(NAME_OF_NOTHING));
        fuse_lowlevel_notify_inval_inode(session, notice->ino, 0, 0);
        break;
    }
}

/* With the lock held. */
static bool is_avoided(const struct notifier *n, uint64_t ino)
{
    for (guint i = 0; i < n->avoided->len; i++) {
        const GArray *inodes = n->avoided->pdata[i];
        for (guint k = 0; k < inodes->len; k++)
            if (g_array_index(inodes, uint64_t, k) == ino)
                return true;
    }
    return false;
}

/* With the lock held. */
static bool needs_avoided_lock(const struct notifier *n, const struct notice *notice)
{
    return is_avoided(n, notice->parent) || (notice->type == NOTICE_DELETED && is_avoided(n, notice->ino));
}

/* With the lock held. Returns what can be told without the lock that the notice needs, or NULL. */
static struct notice *put_off(struct notifier *n, struct notice *notice)
{
    if (notice->type == NOTICE_INODE) { /* No lookup is being answered in a directory that is locked. */
        notice->parent = 0;
        return notice;
    }
    if (!is_avoided(n, notice->parent)) /* The name can go now. Only the watchers of the inode have to wait. */
        queue(n, NOTICE_ENTRY, notice->parent, 0, notice->name, notice->gen);
    g_queue_push_tail(&n->put_off, notice);
    return NULL;
}

/* Called with the lock held, which is released meanwhile. */
static void deliver_next(struct notifier *n)
{
    struct notice *notice = g_queue_pop_head(&n->queue);
    gen_t gen = notice->gen;
    if (notice->type == NOTICE_INODE)
        g_hash_table_remove(n->queued_inode, &notice->ino);
    if (needs_avoided_lock(n, notice))
        notice = put_off(n, notice);
    if (notice) {
        n->sending = notice;
        pthread_mutex_unlock(&n->lock);
        deliver(n, notice);
        pthread_mutex_lock(&n->lock);
        gen = notice->gen;
        if (n->sending == notice)
            n->sending = NULL;
        notice_free(notice);
    }
    pthread_mutex_unlock(&n->lock);
    if (gen != 0)
        release(n, gen);
    pthread_mutex_lock(&n->lock);
}

static void wake_polls(struct notifier *n, GArray *polls)
{
    for (guint i = 0; i < polls->len; i++) {
        struct poll *p = &g_array_index(polls, struct poll, i);
        fuse_lowlevel_notify_poll(p->ph);
        drop_poll(p);
    }
    g_array_unref(polls);
}

/* Takes those out of the list whose journal has news. With the lock held. */
static GArray *take_woken(struct notifier *n)
{
    GArray *woken = g_array_new(FALSE, FALSE, sizeof(struct poll));
    for (guint i = 0; i < n->polls->len;) {
        struct poll *p = &g_array_index(n->polls, struct poll, i);
        if (handle_has_news(p->handle)) {
            g_array_append_val(woken, *p);
            g_array_remove_index_fast(n->polls, i);
        } else {
            i++;
        }
    }
    atomic_store(&n->n_polls, n->polls->len);
    return woken;
}

static void *run(void *arg)
{
    struct notifier *n = arg;
    pthread_setname_np(pthread_self(), "notify");
    pthread_mutex_lock(&n->lock);
    const guint place = n->threads->len;
    n->tid = gettid();
    while (!n->stop && n->threads->len == place) {
        if (n->queue.length > 0) {
            deliver_next(n);
        } else if (n->news) {
            n->news = false;
            GArray *woken = take_woken(n);
            pthread_mutex_unlock(&n->lock);
            wake_polls(n, woken);
            pthread_mutex_lock(&n->lock);
        } else {
            sleeper_wait(&n->sleeper, &n->lock, -1);
        }
    }
    pthread_mutex_unlock(&n->lock);
    return NULL;
}

/* With the lock held. 0 or an errno. */
static int start_thread(struct notifier *n)
{
    pthread_t thread;
    if (n->stop)
        return 0;
    int err = pthread_create(&thread, NULL, run, n);
    if (err == 0)
        g_array_append_val(n->threads, thread);
    return err;
}

int notifier_start(struct notifier *n)
{
    pthread_mutex_lock(&n->lock);
    int err = start_thread(n);
    pthread_mutex_unlock(&n->lock);
    return -err;
}

void notifier_avoid(struct notifier *n, const GArray *inodes)
{
    gen_t gen = 0;
    pthread_mutex_lock(&n->lock);
    g_ptr_array_add(n->avoided, (GArray *)inodes);
    if (!n->stop && n->sending && needs_avoided_lock(n, n->sending) && start_thread(n) == 0) {
        gen = n->sending->gen;
        n->sending->gen = 0;
        n->sending = NULL;
        n->reviving = false;
    }
    pthread_mutex_unlock(&n->lock);
    if (gen != 0)
        release(n, gen);
}

void notifier_allow(struct notifier *n, const GArray *inodes, gen_t gen)
{
    pthread_mutex_lock(&n->lock);
    g_ptr_array_remove(n->avoided, (GArray *)inodes);
    for (struct notice *notice; (notice = g_queue_pop_head(&n->put_off)); notice_free(notice))
        queue(n, notice->type, notice->parent, notice->ino, notice->name, gen);
    sleeper_wake(&n->sleeper, &n->lock);
}

void notifier_stop(struct notifier *n)
{
    pthread_mutex_lock(&n->stopping);
    pthread_mutex_lock(&n->lock);
    guint running = n->stop ? 0 : n->threads->len;
    GQueue dropped = n->queue;
    n->stop = true;
    g_queue_init(&n->queue);
    g_hash_table_remove_all(n->queued_inode);
    sleeper_wake(&n->sleeper, &n->lock);
    for (guint i = 0; i < running; i++)
        pthread_join(g_array_index(n->threads, pthread_t, i), NULL);
    pthread_mutex_unlock(&n->stopping);
    for (struct notice *notice; (notice = g_queue_pop_head(&dropped)); notice_free(notice))
        if (notice->gen != 0)
            release(n, notice->gen);
}

/* ---- poll ---- */

/* With the lock held. */
static struct poll *find_poll(const struct notifier *n, const struct handle *h)
{
    for (guint i = 0; i < n->polls->len; i++)
        if (g_array_index(n->polls, struct poll, i).handle == h)
            return &g_array_index(n->polls, struct poll, i);
    return NULL;
}

void notify_poll(struct notifier *n, struct handle *h, struct fuse_pollhandle *ph)
{
    pthread_mutex_lock(&n->lock);
    struct poll *old = find_poll(n, h);
    if (old) {
        fuse_pollhandle_destroy(old->ph);
        old->ph = ph;
    } else {
        struct poll p = {.handle = handle_ref(h), .ph = ph};
        g_array_append_val(n->polls, p);
        atomic_store(&n->n_polls, n->polls->len);
    }
    pthread_mutex_unlock(&n->lock);
}

void notify_poll_end(struct notifier *n, const struct handle *h)
{
    struct poll p = {0};
    if (atomic_load(&n->n_polls) == 0)
        return;
    pthread_mutex_lock(&n->lock);
    struct poll *found = find_poll(n, h);
    if (found) {
        p = *found;
        g_array_remove_index_fast(n->polls, (guint)(found - &g_array_index(n->polls, struct poll, 0)));
        atomic_store(&n->n_polls, n->polls->len);
    }
    pthread_mutex_unlock(&n->lock);
    if (found)
        drop_poll(&p);
}

void notify_journals(void *notifier)
{
    struct notifier *n = notifier;
    if (atomic_load(&n->n_polls) == 0)
        return;
    pthread_mutex_lock(&n->lock);
    n->news = true;
    sleeper_wake(&n->sleeper, &n->lock);
}
