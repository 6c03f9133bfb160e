/* Replies to READDIR and READDIRPLUS for a directory in `.state`. */
#include "fs/fuse/state/virtual.h"
#include "fs/tree/path.h"

static mode_t type_of(enum virtual_kind kind)
{
    return kind == VIRTUAL_DIRECTORY ? S_IFDIR : kind == VIRTUAL_LINK ? S_IFLNK : S_IFREG;
}

/* Fills in `e` for a subdirectory, and returns its inode number. This raises the inode's lookup count. */
static uint64_t enter(fuse_req_t req, const struct inode *dir, const char *name, struct fuse_entry_param *e)
{
    g_autofree char *path = path_join(dir->virtual_file->path, name);
    struct inode *i = virtual_enter(req, path, VIRTUAL_DIRECTORY);
    fill_entry(mount_of(req), i, LONG_TIMEOUT, e);
    inode_unref(i);
    return e->ino;
}

/* READDIRPLUS returns inodes only for the directories of policy.backed_dirs. Any other entry needs its own LOOKUP. */
void listings_reply(fuse_req_t req, const struct inode *dir, GPtrArray *entries, uint32_t number, off_t cookie,
        size_t size, bool plus)
{
    struct mount *m = mount_of(req);
    bool has_backed_dirs = plus && g_strcmp0(dir->virtual_file->path, m->policy->backed_dirs.state) == 0;
    g_autoptr(GArray) entered = g_array_new(FALSE, FALSE, sizeof(uint64_t));
    g_autofree char *buf = g_malloc(MAX(size, 1)); /* g_malloc(0) returns NULL, to which no offset may be added. */
    size_t used = 0;
    for (guint i = listing_position(cookie); i < entries->len; i++) {
        const struct virtual_entry *v = g_ptr_array_index(entries, i);
        struct fuse_entry_param e = {.attr.st_ino = 1, .attr.st_mode = type_of(v->kind)};
        off_t next = listing_cookie(number, i + 1);
        char *at = buf + used;
        size_t left = size - used;
        if (has_backed_dirs && v->kind == VIRTUAL_DIRECTORY && path_valid_name(v->name) &&
                fuse_add_direntry_plus(req, NULL, 0, v->name, NULL, 0) <= left)
            g_array_append_vals(entered, &(uint64_t){enter(req, dir, v->name, &e)}, 1);
        size_t n = plus ? fuse_add_direntry_plus(req, at, left, v->name, &e, next)
                        : fuse_add_direntry(req, at, left, v->name, &e.attr, next);
        if (n > left)
            break;
        used += n;
    }
    if (listing_position(cookie) >= entries->len) { /* the reader has reached the end */
        listings_drop(dir->virtual_file->listings, number);
        /* The kernel would now cache the listing until the mtime changes, and tar takes a changed mtime for an error.
         * So the cache is dropped instead. This never blocks: the kernel reads only a complete listing from its page
         * cache, and no listing becomes complete. */
        fuse_lowlevel_notify_inval_inode(m->session, dir->ino, 0, 0);
    }
    g_ptr_array_unref(entries);
    if (fuse_reply_buf(req, buf, used) != 0)
        for (guint i = 0; i < entered->len; i++)
            inode_forget(m->inodes, g_array_index(entered, uint64_t, i), 1);
}
