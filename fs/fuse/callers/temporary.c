#include "fs/fuse/callers/temporary.h"

#include "fs/fuse/write/edit.h"
#include "fs/fuse/cache/notify.h"
#include "fs/tree/path.h"

enum { LIFE_US = 60 * G_USEC_PER_SEC, PRUNE_EVERY = 1024 };

struct temporary {
    int64_t expires_us;
    int64_t mzxid; /* after this mount's last write: what another client has changed is no longer ours */
};

GHashTable *temporaries_new(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
}

static gboolean has_expired(void *path, void *temporary, void *unused)
{
    return ((struct temporary *)temporary)->expires_us <= g_get_monotonic_time();
}

void temporary_written(struct mount *m, const char *path, bool created)
{
    struct zstat stat;
    if (!policy_path_is(m->policy, path, PATH_ENTITY) || mirror_get(m->mirror, path, NULL, &stat) != ZOK)
        return;
    pthread_mutex_lock(&m->lock);
    if (created && g_hash_table_size(m->temporaries) % PRUNE_EVERY == 0)
        g_hash_table_foreach_remove(m->temporaries, has_expired, NULL);
    struct temporary *t = created ? g_new(struct temporary, 1) : g_hash_table_lookup(m->temporaries, path);
    if (created) {
        t->expires_us = g_get_monotonic_time() + LIFE_US;
        g_hash_table_replace(m->temporaries, g_strdup(path), t);
    }
    if (t)
        t->mzxid = stat.mzxid;
    pthread_mutex_unlock(&m->lock);
}

/* A reference to its data; NULL: it is no temporary file. */
static struct bytes *temporary_value(struct mount *m, const char *path)
{
    struct bytes *data = NULL;
    struct zstat stat = {0};
    mirror_get(m->mirror, path, &data, &stat);
    pthread_mutex_lock(&m->lock);
    struct temporary *t = g_hash_table_lookup(m->temporaries, path);
    bool ours = t && !has_expired(NULL, t, NULL) && t->mzxid == stat.mzxid;
    pthread_mutex_unlock(&m->lock);
    return ours ? data : bytes_unref(data);
}

struct save {
    char *source, *name;
    fuse_ino_t parent;
    int err; /* of the write */
};

static void removed(struct edit *e, int err)
{
    g_autofree struct save *s = e->arg;
    notify_entry(e->mount->notifier, s->parent, s->name, e->gen); /* the kernel gives the dead inode that name */
    g_free(s->name);
    edit_reply_err(e, s->err != 0 ? s->err : err);
}

/* After the write, whatever its outcome, the same edit removes the temporary file. */
static bool remove_next(struct edit *e, int err)
{
    struct save *s = e->arg;
    s->err = err;
    g_clear_pointer(&e->new_path, g_free);
    e->value = bytes_unref(e->value);
    e->path = g_steal_pointer(&s->source);
    e->type = REQ_UNLINK;
    e->request.context = CONTEXT_TEMPORARY;
    e->next = NULL;
    return true;
}

bool temporary_rename(fuse_req_t req, const struct entry *from, const struct entry *to, fuse_ino_t parent,
        const char *name, bool replace)
{
    struct mount *m = mount_of(req);
    g_autofree char *directory = path_parent(from->path), *stem = g_strconcat(to->path, ".", NULL);
    /* Without a target only the name can tell a first save from a rename. */
    bool saves = to->type == ENTRY_NODE && path_child_of(to->path, directory) &&
                 (to->exists || g_str_has_prefix(from->path, stem));
    struct bytes *value = saves && from->type == ENTRY_NODE ? temporary_value(m, from->path) : NULL;
    if (!value)
        return false;
    struct edit *e = edit_new(req, REQ_RENAME, NULL, removed);
    const struct save save = {.source = g_strdup(from->path), .name = g_strdup(name), .parent = parent};
    e->new_path = g_strdup(to->path);
    e->value = value;
    e->request.replace = replace;
    e->next = remove_next;
    e->arg = g_memdup2(&save, sizeof save);
    edit_submit(e);
    return true;
}
