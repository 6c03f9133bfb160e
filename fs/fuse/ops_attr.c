/* Operations on attributes, and what sets them: chmod, truncate, touch; links; statfs. */
#include <errno.h>
#include <sys/statvfs.h>
#include "fs/fuse/callers/copy.h"
#include "fs/fuse/write/edit.h"
#include "fs/fuse/name.h"
#include "fs/fuse/refusal.h"
#include "fs/fuse/state/virtual.h"
#include "fs/fuse/write/write.h"

/* Bytes in the store, by which the room for more znodes is estimated. */
#define SMALL_ZNODE 512

void op_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    struct inode *i = inode_get(mount_of(req)->inodes, ino);
    if (i && i->type == INODE_VIRTUAL && i->virtual_file->snapshot)
        computed_getattr(req, i, fi);
    else if (i && attr_lacks_backing_znode(mount_of(req), i))
        question_ask(req, &(struct question){.query = STATE_LOOKUP, .path = i->virtual_file->path, .inode = i});
    else if (i)
        reply_attr(req, i);
    else
        fuse_reply_err(req, ESTALE);
    inode_unref(i);
}

static void set_temp(fuse_req_t req, struct inode *i, const struct stat *attr, int to_set)
{
    struct temp *t = i->temp;
    struct timespec now;
    if ((to_set & FUSE_SET_ATTR_SIZE) && t->taken) {
        refuse_inode(req, ESTALE, i, NULL);
        return;
    }
    clock_gettime(CLOCK_REALTIME, &now);
    if (to_set & FUSE_SET_ATTR_SIZE) {
        int rc = attr->st_size > (off_t)MAX_TEMP ? -EFBIG : staging_truncate(t->content, (size_t)attr->st_size);
        if (rc < 0) {
            refuse_inode(req, -rc, i, NULL);
            return;
        }
        t->mtime = now;
    }
    if (to_set & FUSE_SET_ATTR_MODE)
        t->mode = attr->st_mode & 07777;
    if (to_set & FUSE_SET_ATTR_UID)
        t->uid = attr->st_uid;
    if (to_set & FUSE_SET_ATTR_GID)
        t->gid = attr->st_gid;
    if (to_set & FUSE_SET_ATTR_ATIME)
        t->atime = to_set & FUSE_SET_ATTR_ATIME_NOW ? now : attr->st_atim;
    if (to_set & FUSE_SET_ATTR_MTIME)
        t->mtime = to_set & FUSE_SET_ATTR_MTIME_NOW ? now : attr->st_mtim;
    t->dated |= (to_set & FUSE_SET_ATTR_MTIME) && !(to_set & FUSE_SET_ATTR_MTIME_NOW);
    t->ctime = now;
    reply_attr(req, i);
}

static void attr_changed(struct edit *e, int err)
{
    if (err != 0)
        fuse_reply_err(e->req, err);
    else
        reply_attr(e->req, e->inode);
    edit_free(e);
}

/* truncate(2) opens no file, so no write can follow that completes a value. */
static void truncate_by_path(fuse_req_t req, struct inode *i, size_t len)
{
    struct mount *m = mount_of(req);
    struct znode *n = inode_node(m->inodes, i);
    if (!n) {
        fuse_reply_err(req, ESTALE);
        return;
    }
    g_autofree char *path = znode_path(n);
    mirror_rdlock(m->mirror);
    struct bytes *value = shown_value(i, n);
    mirror_unlock(m->mirror);
    size_t size = value->len;
    bytes_unref(value);
    if (i->format == FORMAT_OPAQUE) {
        struct edit *e = edit_new(req, REQ_SET, path, attr_changed);
        e->node = znode_ref(n);
        e->extent = EXTENT_TRUNCATION;
        e->offset = (int64_t)len;
        e->inode = inode_ref(i);
        edit_submit(e);
    } else if (len == 0 || len == size || len + 1 == size) {
        if (len == 0)
            empty_warn(m, i);
        reply_attr(req, i); /* an empty value is none, and the newline does not count */
    } else {
        refuse(req, EINVAL, path, "cannot truncate a value of %zu bytes to %zu: write the whole new value instead",
                size, len);
    }
    znode_unref(n);
}

static void set_size(fuse_req_t req, struct inode *i, off_t size, struct fuse_file_info *fi)
{
    struct mount *m = mount_of(req);
    struct handle *h = fi ? handle_get(m->handles, fi->fh) : NULL;
    if (i->type == INODE_VIRTUAL && h && size == 0)
        h->was_emptied = true;
    if (i->type == INODE_VIRTUAL && !h && policy_path_is(m->policy, i->virtual_file->path, PATH_REPLACED))
        refuse_inode(req, EINVAL, i, "only an open file can be truncated: write it with >");
    else if (i->type == INODE_VIRTUAL && i->virtual_file->kind == VIRTUAL_WRITABLE)
        reply_attr(req, i); /* each line is a value of its own */
    else if (i->type == INODE_VIRTUAL)
        refuse_in_state(req, EPERM, REQ_SET, i->virtual_file->path);
    else if (size < 0)
        refuse_inode(req, EINVAL, i, "the size is negative");
    else if (h && h->inode == i && (h->flags & O_ACCMODE) != O_RDONLY)
        write_truncate(req, h, (size_t)size);
    else if (size > MAX_STAGED)
        refuse_size(req, i, EFBIG);
    else
        truncate_by_path(req, i, (size_t)size);
    handle_unref(h);
}

/* The work of a touch can remove the znode. Only an open inode still has attributes for the reply. */
static void touched(struct edit *e, int err)
{
    struct inode_table *inodes = e->mount->inodes;
    struct inode *i = inode_ref(e->inode);
    inode_opened(inodes, i);
    attr_changed(e, err);
    inode_closed(inodes, i);
    inode_unref(i);
}

/* `touch` changes no data, but the policy may give it a meaning. */
static void touch(fuse_req_t req, struct inode *i)
{
    if (empty_touch(req, i))
        return;
    struct mount *m = mount_of(req);
    struct znode *n = i->type == INODE_DATA ? NULL : inode_node(m->inodes, i);
    pid_t pid = fuse_req_ctx(req)->pid; /* 0: outside the daemon's PID namespace */
    if (!n || (pid != 0 && pid == atomic_load(&i->creator))) {
        reply_attr(req, i);
    } else {
        g_autofree char *path = znode_path(n);
        struct edit *e = edit_new(req, REQ_TOUCH, path, touched);
        e->inode = inode_ref(i);
        edit_submit(e);
    }
    znode_unref(n);
}

/* The whole mount has one owner and its modes. Programs that copy set them: they get no error, but a line says it. */
static void say_kept(fuse_req_t req, struct inode *i, const struct stat *attr, int to_set)
{
    struct mount *m = mount_of(req);
    struct stat st;
    double timeout;
    if (attr_get(m, i, &st, &timeout) != 0)
        return;
    bool mode = (to_set & FUSE_SET_ATTR_MODE) && ((attr->st_mode ^ st.st_mode) & 07777);
    bool owner = ((to_set & FUSE_SET_ATTR_UID) && attr->st_uid != st.st_uid) ||
                 ((to_set & FUSE_SET_ATTR_GID) && attr->st_gid != st.st_gid);
    if (!mode && !owner)
        return;
    g_autofree char *path = refusal_path(m, i->ino, NULL);
    if (!mode)
        journal_error(m->errors, 0, path, "chown ignored: set the owner of the whole mount with -o uid and -o gid");
    else if (i->type == INODE_VIRTUAL)
        journal_error(m->errors, 0, path, "chmod ignored: a mode in .state shows whether the file can be written");
    else
        journal_error(m->errors, 0, path, "chmod ignored: set the permissions of the whole mount with -o umask");
}

void op_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *attr, int to_set, struct fuse_file_info *fi)
{
    struct inode *i = inode_get(mount_of(req)->inodes, ino);
    if (!i)
        fuse_reply_err(req, ESTALE);
    else if (i->type == INODE_TEMP)
        set_temp(req, i, attr, to_set);
    else if (to_set & FUSE_SET_ATTR_SIZE)
        set_size(req, i, attr->st_size, fi);
    else if (i->type != INODE_VIRTUAL && (to_set & FUSE_SET_ATTR_MTIME_NOW))
        touch(req, i);
    else { /* owner, mode and times are the tree's: accepted, and without effect */
        say_kept(req, i, attr, to_set);
        if (i->type != INODE_VIRTUAL && (to_set & FUSE_SET_ATTR_MTIME))
            copy_note_mtime(req, i);
        reply_attr(req, i);
    }
    inode_unref(i);
}

void op_readlink(fuse_req_t req, fuse_ino_t ino)
{
    struct inode *i = inode_get(mount_of(req)->inodes, ino);
    if (i && i->type == INODE_VIRTUAL && i->virtual_file->kind == VIRTUAL_LINK)
        virtual_readlink(req, i);
    else
        fuse_reply_err(req, i ? EINVAL : ESTALE);
    inode_unref(i);
}

void op_statfs(fuse_req_t req, fuse_ino_t ino)
{
    struct mount *m = mount_of(req);
    struct store_usage usage = {0};
    store_usage(m->config.store, &usage);
    struct statvfs st = {.f_bsize = 4096, .f_frsize = 4096, .f_namemax = NAME_MAX_BYTES};
    st.f_blocks = usage.bytes_total / 4096;
    st.f_bfree = st.f_bavail = usage.bytes_free / 4096;
    st.f_ffree = st.f_favail = usage.bytes_free / SMALL_ZNODE;
    st.f_files = mirror_count(m->mirror) + st.f_ffree;
    fuse_reply_statfs(req, &st);
}
