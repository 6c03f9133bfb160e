/* Operations on directories: lookup, forget, readdir. */
#include <errno.h>
#include "fs/fuse/callers/callers.h"
#include "fs/fuse/callers/copy.h"
#include "fs/fuse/name.h"
#include "fs/fuse/cache/notify.h"
#include "fs/fuse/state/virtual.h"
#include "fs/tree/path.h"

/* Cookies of a znode's directory: these three, then the children's inode numbers. Children are listed in the order of
 * their numbers, and no number is used twice. So a listing neither repeats nor skips a child when others come or go. */
enum { COOKIE_SELF = 1, COOKIE_PARENT, COOKIE_DATA };

/* policy.sentinels are listed before `.data`. Their cookies are odd, and children's inode numbers are even. */
static uint64_t sentinel_cookie(size_t index)
{
    return COOKIE_DATA + 2 * (index + 1);
}

static bool is_sentinel_cookie(uint64_t cookie)
{
    return cookie > COOKIE_DATA && cookie % 2 == 1;
}

static void lookup_virtual(fuse_req_t req, fuse_ino_t parent, const char *name)
{
    struct mount *m = mount_of(req);
    struct inode *dir = inode_get(m->inodes, parent);
    if (dir && dir->type == INODE_VIRTUAL)
        virtual_lookup(req, dir, name);
    else
        virtual_reply_entry(req, STATE_ROOT, VIRTUAL_DIRECTORY);
    inode_unref(dir);
}

static void lookup_node(fuse_req_t req, const struct entry *entry)
{
    struct mount *m = mount_of(req);
    g_autofree char *why = NULL;
    if (entry->directory && m->policy->why_still_there)
        why = m->policy->why_still_there(m->policy->ctx, entry->path);
    struct operation op = callers_describe(req, OPERATION_LOOKUP, callers_operand(entry));
    op.copies_tree = entry->exists && copy_makes(req, entry);
    op.why = why;
    enum ruling_type ruling = callers_judge(m, &op).type;
    struct inode *i = NULL;
    if (ruling == RULING_PRETEND_FILE || ruling == RULING_PRETEND_DIRECTORY)
        i = entry_made(m, entry->path, entry->path, ruling == RULING_PRETEND_FILE ? MADE_FILE : MADE_DIRECTORY);
    else if (ruling == RULING_GO_ON && entry->exists)
        i = entry_inode(m, entry);
    if (i) {
        /* With the name in its cache, the kernel would refuse the next creation without a request. */
        reply_inode(req, i, why ? 0 : LONG_TIMEOUT);
    } else {
        /* For a moment, the kernel lets a new file inherit the lifetime of its name's absence. A second writer of a
         * sequential name would then open the first one's file, and overwrite that znode instead of making the next. */
        reply_no_entry(req, ruling == RULING_GO_ON && !entry->exists && !operation_is_on(&op, PATH_SEQUENTIAL));
    }
    inode_unref(i);
}

/* Answers the notify thread with the inode of a znode that has been removed (notify.h). */
static void reply_dying(fuse_req_t req, struct inode *i)
{
    struct mount *m = mount_of(req);
    /* Others may already have been told that the name is gone, and must not find it in the cache. */
    struct fuse_entry_param e = {.ino = i->ino, .entry_timeout = 0};
    mirror_rdlock(m->mirror);
    attr_of_node(m, i, i->node, &e.attr);
    mirror_unlock(m->mirror);
    if (fuse_reply_entry(req, &e) != 0)
        inode_forget(m->inodes, i->ino, 1);
}

void op_lookup(fuse_req_t req, fuse_ino_t parent, const char *name)
{
    struct mount *m = mount_of(req);
    struct inode *dying = notify_find_dying(m->notifier, fuse_req_ctx(req)->pid, parent, name);
    if (dying) {
        reply_dying(req, dying);
        inode_unref(dying);
        return;
    }
    struct entry entry;
    const char *why;
    int err = entry_find(m, parent, name, &entry, &why);
    if (err != 0) {
        /* No znode can have this name. Whoever tries to make one is told why. */
        fuse_reply_err(req, err == EINVAL ? ENOENT : err);
        return;
    }
    if (entry.type == ENTRY_VIRTUAL) {
        lookup_virtual(req, parent, name);
    } else if (entry.type == ENTRY_TEMP) {
        inode_lookup_again(m->inodes, entry.temp);
        reply_inode(req, entry.temp, 0);
    } else {
        lookup_node(req, &entry);
    }
    entry_clear(&entry);
}

void op_forget(fuse_req_t req, fuse_ino_t ino, uint64_t n)
{
    inode_forget(mount_of(req)->inodes, ino, n);
    fuse_reply_none(req);
}

void op_forget_multi(fuse_req_t req, size_t count, struct fuse_forget_data *forgets)
{
    for (size_t i = 0; i < count; i++)
        inode_forget(mount_of(req)->inodes, forgets[i].ino, forgets[i].nlookup);
    fuse_reply_none(req);
}

/* Directories are read without a handle. The kernel is told so once and opens them by itself from then on, with its
 * cache of the listing: FUSE_NO_OPENDIR_SUPPORT, Linux 5.1 (so `find` asks nothing where nothing has changed).
 * On a live cluster, each open must reach gate_opendir(), so the reply only asks for the same cache. */
void op_opendir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    const struct mount *m = mount_of(req);
    fi->cache_readdir = fi->keep_cache = m->kernel_opens_directories;
    if (m->kernel_opens_directories && !m->config.is_live)
        fuse_reply_err(req, ENOSYS);
    else /* An older kernel would pass the error on. */
        fuse_reply_open(req, fi);
}

void op_fsyncdir(fuse_req_t req, fuse_ino_t ino, int datasync, struct fuse_file_info *fi)
{
    fuse_reply_err(req, 0); /* what has been acknowledged is durable */
}

/* ---- listing ---- */

struct listing {
    fuse_req_t req;
    struct mount *m;
    bool plus;
    char *buf;
    size_t size, used;
    GArray *entered; /* uint64_t: numbers that have been given one lookup more */
};

static size_t entry_size(const struct listing *l, const char *name)
{
    return l->plus ? fuse_add_direntry_plus(l->req, NULL, 0, name, NULL, 0)
                   : fuse_add_direntry(l->req, NULL, 0, name, NULL, 0);
}

/* Adds an entry for which there is room. */
static void add(struct listing *l, const char *name, const struct fuse_entry_param *e, uint64_t cookie)
{
    char *at = l->buf + l->used;
    size_t left = l->size - l->used;
    l->used += l->plus ? fuse_add_direntry_plus(l->req, at, left, name, e, (off_t)cookie)
                       : fuse_add_direntry(l->req, at, left, name, &e->attr, (off_t)cookie);
}

/* `.` and `..`: the kernel takes no inode from them. */
static bool add_dots(struct listing *l, const char *name, uint64_t ino, uint64_t cookie)
{
    if (entry_size(l, name) > l->size - l->used)
        return false;
    struct fuse_entry_param e = {.attr.st_ino = ino, .attr.st_mode = S_IFDIR};
    add(l, name, &e, cookie);
    return true;
}

/* False: no room. */
static bool add_node(
        struct listing *l, struct znode *n, enum inode_type type, const char *name, const char *path, uint64_t cookie)
{
    if (entry_size(l, name) > l->size - l->used)
        return false;
    struct fuse_entry_param e = {.attr_timeout = l->m->longest};
    /* An unread node is listed without attributes, so that the kernel has to look it up through the gate. */
    if (l->plus && znode_data(n) != &bytes_unread) {
        struct inode *i = inode_lookup_node(l->m->inodes, n, type, path);
        e.ino = i->ino;
        e.entry_timeout = MIN(e.attr_timeout, longest_name_of(l->m, i));
        attr_of_node(l->m, i, n, &e.attr);
        g_array_append_val(l->entered, i->ino);
        inode_unref(i);
    } else {
        e.attr.st_ino = znode_ino(n) + (type == INODE_DATA);
        e.attr.st_mode = type == INODE_NODE && znode_is_directory(n) ? S_IFDIR : S_IFREG;
    }
    add(l, name, &e, cookie);
    return true;
}

/* False: no room. */
static bool add_sentinels(struct listing *l, struct znode *dir, const char *path, uint64_t after)
{
    const char *const *sentinels = l->m->policy->sentinels;
    for (size_t i = 0; sentinels[i]; i++) {
        const char *name = path_child_of(sentinels[i], path);
        struct znode *n = name && sentinel_cookie(i) > after ? znode_child(l->m->mirror, dir, name) : NULL;
        if (n && !add_node(l, n, INODE_NODE, name, sentinels[i], sentinel_cookie(i)))
            return false;
    }
    return true;
}

static void add_children(struct listing *l, struct znode *dir, const char *path, uint64_t after)
{
    char buf[NAME_MAX_BYTES + 1];
    g_autoptr(GString) child_path = g_string_new(path);
    if (child_path->len > 1)
        g_string_append_c(child_path, '/');
    size_t prefix = child_path->len;
    for (struct znode *n = znode_next_child(dir, after); n; n = znode_next_child(dir, znode_ino(n))) {
        const char *name = name_encode(znode_name(n), buf);
        g_string_truncate(child_path, prefix);
        g_string_append(child_path, znode_name(n));
        if (l->m->policy->guard && g_strv_contains(l->m->policy->sentinels, child_path->str))
            continue;
        if (!add_node(l, n, INODE_NODE, name, child_path->str, znode_ino(n)))
            return;
    }
}

/* Under the mirror's read lock. */
static void fill(struct listing *l, struct znode *dir, uint64_t cookie)
{
    g_autofree char *path = znode_path(dir);
    struct znode *parent = znode_parent(dir);
    if (cookie < COOKIE_SELF && !add_dots(l, ".", znode_ino(dir), COOKIE_SELF))
        return;
    if (cookie < COOKIE_PARENT && !add_dots(l, "..", znode_ino(parent ? parent : dir), COOKIE_PARENT))
        return;
    if (l->m->policy->guard && (cookie < COOKIE_DATA || is_sentinel_cookie(cookie))) {
        if (!add_sentinels(l, dir, path, cookie))
            return;
        cookie = COOKIE_PARENT;
    }
    if (cookie < COOKIE_DATA && znode_data(dir) && !add_node(l, dir, INODE_DATA, NAME_DATA, path, COOKIE_DATA))
        return;
    add_children(l, dir, path, cookie > COOKIE_DATA ? cookie : 0);
}

static void list_node(fuse_req_t req, struct inode *dir, size_t size, off_t off, bool plus)
{
    struct listing l = {.req = req, .m = mount_of(req), .plus = plus, .buf = g_malloc(size), .size = size};
    l.entered = g_array_new(FALSE, FALSE, sizeof(uint64_t));
    mirror_rdlock(l.m->mirror);
    if (inode_alive(dir) && znode_is_directory(dir->node))
        fill(&l, dir->node, (uint64_t)MAX(off, 0));
    mirror_unlock(l.m->mirror);
    if (fuse_reply_buf(req, l.buf, l.used) != 0)
        for (guint i = 0; i < l.entered->len; i++)
            inode_forget(l.m->inodes, g_array_index(l.entered, uint64_t, i), 1);
    g_array_unref(l.entered);
    g_free(l.buf);
}

static void list(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, bool plus)
{
    struct inode *i = inode_get(mount_of(req)->inodes, ino);
    if (!i)
        fuse_reply_err(req, ESTALE);
    else if (i->type == INODE_NODE)
        list_node(req, i, MIN(size, 1u << 20), off, plus);
    else if (i->type == INODE_VIRTUAL)
        virtual_readdir(req, i, MIN(size, 1u << 20), MAX(off, 0), plus);
    else
        fuse_reply_buf(req, NULL, 0);
    inode_unref(i);
}

void op_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi)
{
    list(req, ino, size, off, false);
}

void op_readdirplus(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi)
{
    list(req, ino, size, off, true);
}
