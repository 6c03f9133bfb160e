#include "fs/fuse/entry.h"

#include <errno.h>
#include <string.h>
#include "fs/fuse/callers/caller.h"
#include "fs/fuse/name.h"
#include "fs/fuse/refusal.h"
#include "fs/fuse/state/virtual.h"
#include "fs/tree/path.h"

void entry_clear(struct entry *entry)
{
    g_free(entry->path);
    znode_unref(entry->node);
    inode_unref(entry->temp);
    *entry = (struct entry){0};
}

/* A name in a znode's directory, under the mirror's read lock. */
static int find_in_node(
        struct mount *m, const struct inode *dir, const char *name, struct entry *entry, const char **ret_why)
{
    char buf[NAME_MAX_BYTES + 1];
    if (!inode_alive(dir) || !znode_is_directory(dir->node))
        return ESTALE;
    if (strcmp(name, NAME_DATA) == 0) {
        entry->type = ENTRY_DATA;
        entry->node = znode_ref(dir->node);
        entry->path = znode_path(dir->node);
        entry->exists = znode_data(dir->node);
        entry->ino = znode_ino(dir->node) + 1;
        return 0;
    }
    const char *znode_name = name_resolve(m->mirror, name, buf);
    if (!znode_name) {
        *ret_why = name_is_shortened(name) ? "this name is shortened, and the mount has not seen the full name: use "
                                             "Kafka's tools, or --load"
                                           : "the name .state is reserved: use %2Estate for a znode of that name";
        return EINVAL;
    }
    if (!path_valid_name(znode_name)) {
        *ret_why = "invalid znode name";
        return EINVAL;
    }
    struct znode *n = znode_child(m->mirror, dir->node, znode_name);
    g_autofree char *parent = znode_path(dir->node);
    entry->type = ENTRY_NODE;
    entry->path = path_join(parent, znode_name);
    entry->exists = n;
    entry->ino = n ? znode_ino(n) : 0;
    entry->directory = n && znode_is_directory(n);
    entry->node = n ? znode_ref(n) : NULL;
    return 0;
}

static bool find_temp(struct mount *m, const struct inode *dir, const char *name, struct entry *entry)
{
    char buf[NAME_MAX_BYTES + 1];
    struct inode *i = inode_find_temp(m->inodes, dir->ino, name);
    if (!i)
        return false;
    g_autofree char *parent = znode_path(dir->node), *path = path_join(parent, name_resolve(m->mirror, name, buf));
    /* The cluster now uses the name of this backup, which must not swallow the writes that are meant for the node. */
    if (i->temp->backup && (mirror_exists(m->mirror, path) || m->policy->name_in_use(m->mirror, path))) {
        inode_unlink_temp(m->inodes, i);
        inode_unref(i);
        return false;
    }
    *entry = (struct entry){.type = ENTRY_TEMP, .path = g_steal_pointer(&path), .exists = true, .temp = i};
    return true;
}

int entry_find(struct mount *m, fuse_ino_t parent, const char *name, struct entry *ret, const char **ret_why)
{
    struct entry entry = {0};
    int err;
    *ret_why = NULL;
    if (strlen(name) > NAME_MAX_BYTES)
        return ENAMETOOLONG;
    struct inode *dir = inode_get(m->inodes, parent);
    if (!dir) {
        err = ESTALE;
    } else if (dir->type == INODE_VIRTUAL) {
        entry.type = ENTRY_VIRTUAL;
        entry.path = path_join(dir->virtual_file->path, name);
        err = dir->virtual_file->kind == VIRTUAL_DIRECTORY ? 0 : ENOTDIR;
    } else if (dir->type != INODE_NODE) {
        err = dir->type == INODE_STAGED && dir->staged->directory ? ESTALE : ENOTDIR;
    } else if (parent == FUSE_ROOT_ID && strcmp(name, NAME_STATE) == 0) {
        entry.type = ENTRY_VIRTUAL;
        entry.path = g_strdup(STATE_ROOT);
        err = 0;
    } else if (find_temp(m, dir, name, &entry)) {
        err = 0;
    } else {
        mirror_rdlock(m->mirror);
        err = find_in_node(m, dir, name, &entry, ret_why);
        mirror_unlock(m->mirror);
    }
    inode_unref(dir);
    if (err == 0)
        *ret = entry;
    else
        entry_clear(&entry);
    return err;
}

bool entry_find_or_refuse(fuse_req_t req, fuse_ino_t parent, const char *name, struct entry *ret)
{
    struct mount *m = mount_of(req);
    const char *why;
    int err = entry_find(m, parent, name, ret, &why);
    if (err == ESTALE) {
        fuse_reply_err(req, err);
    } else if (err != 0) {
        g_autofree char *path = refusal_path(m, parent, name);
        refuse(req, err, path, "%s", why ? why : refusal_words(err));
    }
    return err == 0;
}

struct inode *entry_inode(struct mount *m, const struct entry *entry)
{
    struct inode *i = NULL;
    bool data = entry->type == ENTRY_DATA;
    mirror_rdlock(m->mirror);
    if (!znode_removed(entry->node) && (!data || znode_data(entry->node)))
        i = inode_lookup_node(m->inodes, entry->node, data ? INODE_DATA : INODE_NODE, entry->path);
    mirror_unlock(m->mirror);
    return i;
}

struct inode *entry_made(struct mount *m, const char *path, const char *asked, enum entry_shape shape)
{
    struct inode *i = NULL;
    bool data = shape == MADE_DATA, directory = shape == MADE_DIRECTORY;
    mirror_rdlock(m->mirror);
    struct znode *n = mirror_find_shown(m->mirror, path);
    /* The kernel takes nothing but what it asked for. */
    if (n && (data ? znode_data(n) != NULL : znode_is_directory(n) == directory))
        i = inode_lookup_node(m->inodes, n, data ? INODE_DATA : INODE_NODE, path);
    mirror_unlock(m->mirror);
    if (i)
        return i;
    struct staged *s = g_new0(struct staged, 1);
    s->path = g_strdup(asked);
    s->data = data;
    s->directory = directory;
    s->made = true;
    return inode_new_staged(m->inodes, s);
}

/* NULL: its directory has been removed. */
static struct inode *enter_temp(struct mount *m, struct temp *t)
{
    struct inode *directory = inode_get(m->inodes, t->parent);
    mirror_rdlock(m->mirror);
    struct inode *i = directory && inode_alive(directory) ? inode_new_temp(m->inodes, t) : NULL;
    mirror_unlock(m->mirror);
    inode_unref(directory);
    return i;
}

struct inode *entry_new_temp(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, bool backup)
{
    struct mount *m = mount_of(req);
    struct temp *t = g_new0(struct temp, 1);
    t->parent = parent;
    t->name = g_strdup(name);
    t->content = staging_new(&m->temps_budget, MAX_TEMP);
    t->mode = mode & 07777;
    t->uid = fuse_req_ctx(req)->uid;
    t->gid = fuse_req_ctx(req)->gid;
    t->backup = backup;
    if (m->policy->guard && !backup)
        t->creator = caller_process(req);
    clock_gettime(CLOCK_REALTIME, &t->mtime);
    t->atime = t->ctime = t->mtime;
    struct inode *i = enter_temp(m, t);
    if (!i)
        temp_free(t);
    return i;
}

int entry_copy_to_private(
        fuse_req_t req, const struct entry *from, const struct entry *to, fuse_ino_t parent, const char *name)
{
    struct mount *m = mount_of(req);
    struct inode *source = entry_inode(m, from);
    if (!source)
        return ESTALE;
    struct stat st;
    mirror_rdlock(m->mirror);
    struct bytes *value = shown_value(source, from->node);
    attr_of_node(m, source, from->node, &st);
    mirror_unlock(m->mirror);
    inode_forget(m->inodes, source->ino, 1);
    inode_unref(source);

    if (to->temp)
        inode_unlink_temp(m->inodes, to->temp);
    struct inode *copy = entry_new_temp(req, parent, name, st.st_mode, /* backup= */ true);
    int err = copy ? -staging_set(copy->temp->content, value->data, value->len) : ESTALE;
    bytes_unref(value);
    if (!copy)
        return err;
    copy->temp->uid = st.st_uid;
    copy->temp->gid = st.st_gid;
    if (err != 0)
        inode_unlink_temp(m->inodes, copy);
    inode_forget(m->inodes, copy->ino, 1);
    inode_unref(copy);
    return err;
}
