/* Finds out what each commit makes invalid in the kernel's caches, and queues the notices. */
#include <string.h>
#include "fs/fuse/write/edit.h"
#include "fs/fuse/name.h"
#include "fs/fuse/cache/notify.h"
#include "fs/tree/path.h"

/* One commit. `edit`: the request of the kernel that it comes from, or NULL. */
struct feed {
    struct notifier *n;
    struct mount *m;
    const struct edit *edit;
    gen_t gen;
    bool is_cover;
};

static bool known(const struct feed *f, uint64_t ino)
{
    return ino != 0 && inode_known(f->m->inodes, ino);
}

/* Does the kernel know of this change already, since it has asked for it? */
static bool own(const struct feed *f, const char *path, enum request_type a, enum request_type b)
{
    const struct edit *e = f->edit;
    return e && e->call == CALL_NAME_CHANGE && (e->type == a || e->type == b) && e->path && strcmp(e->path, path) == 0;
}

/* Whoever made the change must see the new attributes when it is answered. A polled commit names nobody, and
 * neither does a cover. If changes wait, any commit can be the work that a change waits for. */
static void attr(const struct feed *f, uint64_t ino)
{
    if (f->edit || f->is_cover || f->m->waits || store_is_polled(f->m->config.store))
        notify_attr_now(f->n, ino);
}

static void tell_inode(const struct feed *f, uint64_t parent, uint64_t ino)
{
    attr(f, ino);
    notify_inode(f->n, parent, ino, f->gen);
}

/* A change that waits does not wait for the queued notice, so the cached listing must go at once. A listing that is
 * being read can still reach the cache. The kernel then drops it, because the directory's mtime has changed. */
static void tell_directory(const struct feed *f, uint64_t parent, uint64_t ino)
{
    if (f->m->waits)
        notify_listing_now(f->n, ino);
    else
        attr(f, ino);
    notify_inode(f->n, parent, ino, f->gen);
}

static void tell_entry(const struct feed *f, uint64_t parent, const char *path)
{
    char buf[NAME_MAX_BYTES + 1];
    notify_entry(f->n, parent, name_encode(path_name(path), buf), f->gen);
}

/* The number of a path's parent. */
static uint64_t parent_ino(const struct feed *f, const char *path)
{
    g_autofree char *parent = path_parent(path);
    mirror_rdlock(f->m->mirror);
    struct znode *n = mirror_find(f->m->mirror, parent);
    uint64_t ino = n ? znode_ino(n) : 0;
    mirror_unlock(f->m->mirror);
    return ino;
}

static bool is_directory(const struct feed *f, const char *path)
{
    mirror_rdlock(f->m->mirror);
    struct znode *n = mirror_find(f->m->mirror, path);
    bool result = n && znode_is_directory(n);
    mirror_unlock(f->m->mirror);
    return result;
}

/* A file has become a directory: another number stands under its name. */
static void became_directory(const struct feed *f, const char *path, uint64_t old_ino)
{
    uint64_t parent = parent_ino(f, path);
    if (known(f, old_ino))
        tell_inode(f, parent, old_ino);
    if (known(f, parent)) {
        tell_entry(f, parent, path);
        tell_directory(f, 0, parent);
    }
}

static void created(const struct feed *f, const struct change *c)
{
    if (c->parent_old_ino != 0) {
        g_autofree char *parent = path_parent(c->path);
        became_directory(f, parent, c->parent_old_ino);
    }
    if (own(f, c->path, REQ_MKDIR, REQ_CREATE) || !known(f, c->parent_ino))
        return;
    /* If changes wait, the kernel has not cached the name's absence, and a late notice about it would detach a shell
     * that has entered the new directory. The next notice must still come after any listing that is being read. */
    if (f->m->waits)
        notify_entry(f->n, c->parent_ino, NAME_OF_NOTHING, f->gen);
    else
        tell_entry(f, c->parent_ino, c->path);
    tell_directory(f, 0, c->parent_ino);
}

/* Invalidates the directory that the deleted znode has backed (policy.backed_dirs). Its attributes go at once, so the
 * kernel asks before it uses the directory again, even while the dentry is still cached. */
static void backing_znode_deleted(const struct feed *f, const char *znode)
{
    const struct policy *policy = f->m->policy;
    const char *name = policy->backed_dirs.tree ? path_child_of(znode, policy->backed_dirs.tree) : NULL;
    g_autofree char *path = name ? path_join(policy->backed_dirs.state, name) : NULL;
    uint64_t ino = path ? inode_number_virtual(f->m->inodes, path) : 0;
    if (ino == 0)
        return;
    notify_attr_now(f->n, ino);
    uint64_t parent = inode_number_virtual(f->m->inodes, policy->backed_dirs.state);
    if (parent != 0)
        notify_entry(f->n, parent, name, f->gen);
}

static void deleted(const struct feed *f, const struct change *c)
{
    inode_unlink_temps(f->m->inodes, c->ino);
    backing_znode_deleted(f, c->path);
    if (own(f, c->path, REQ_UNLINK, REQ_RMDIR))
        return;
    if (own(f, c->path, REQ_RENAME, REQ_RENAME)) {
        /* The kernel has moved the name along with the inode, which is dead: see renamed(). */
        attr(f, c->ino);
        return;
    }
    /* The attributes go first. Otherwise the kernel could discard those of the notifier's lookup as outdated, with the
     * link count of 0 that makes it tell the watchers. */
    if (known(f, c->ino + 1)) {
        attr(f, c->ino + 1);
        notify_deleted(f->n, c->ino, c->ino + 1, NAME_DATA, f->gen);
    }
    if (known(f, c->ino)) {
        char buf[NAME_MAX_BYTES + 1];
        attr(f, c->ino);
        notify_deleted(f->n, c->parent_ino, c->ino, name_encode(path_name(c->path), buf), f->gen);
    }
    if (known(f, c->parent_ino))
        tell_directory(f, 0, c->parent_ino);
}

static void data_changed(const struct feed *f, const struct change *c)
{
    bool appears = c->was_null && c->data, disappears = !c->was_null && !c->data;
    if (c->old_ino != 0)
        became_directory(f, c->path, c->old_ino);
    if (known(f, c->ino) && (appears || disappears) && is_directory(f, c->path))
        tell_directory(f, c->parent_ino, c->ino);
    else if (known(f, c->ino))
        tell_inode(f, c->parent_ino, c->ino);
    if (appears && known(f, c->ino) && !own(f, c->path, REQ_SET, REQ_SET))
        notify_entry(f->n, c->ino, NAME_DATA, f->gen);
    if (!known(f, c->ino + 1))
        return;
    if (!disappears)
        tell_inode(f, c->ino, c->ino + 1);
    else if (!own(f, c->path, REQ_SET, REQ_SET))
        notify_deleted(f->n, c->ino, c->ino + 1, NAME_DATA, f->gen);
}

/* After a rename the kernel has the old inode under the new name; what stands there is another. */
static void renamed(const struct feed *f)
{
    uint64_t parent = parent_ino(f, f->edit->new_path);
    if (parent != 0)
        tell_entry(f, parent, f->edit->new_path);
}

void notify_failed_edit(struct notifier *n, const struct edit *e)
{
    const struct feed f = {.n = n, .m = e->mount, .edit = e, .gen = e->gen};
    uint64_t parent = e->path ? parent_ino(&f, e->path) : 0;
    if (!known(&f, parent))
        return;
    tell_entry(&f, parent, e->path);
    tell_inode(&f, 0, parent);
}

void notify_commit(struct notifier *n, const struct commit *commit)
{
    struct mount *m = notifier_mount(n);
    struct feed f = {.n = n, .m = m, .edit = edit_of_commit(commit), .gen = commit->gen, .is_cover = commit->is_cover};
    if (f.edit && f.edit->mount != m)
        f.edit = NULL;
    for (size_t i = 0; i < commit->n_changes; i++) {
        const struct change *c = &commit->changes[i];
        if (c->type == NODE_CREATED)
            created(&f, c);
        else if (c->type == NODE_DELETED)
            deleted(&f, c);
        else
            data_changed(&f, c);
    }
    if (f.edit && f.edit->type == REQ_RENAME && f.edit->call == CALL_NAME_CHANGE)
        renamed(&f);
}
