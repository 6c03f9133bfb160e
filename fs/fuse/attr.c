/* What stat(2) shows, and what `cat` prints. */
#include "fs/fuse/fusefs.h"

#include <errno.h>
#include <string.h>
#include "fs/fuse/state/snapshot.h"

#define BLOCK_SIZE 131072 /* what cp and cat read and write at a time */

/* make, tail and the kernel's cache of listings see a change by its time. So two changes within a millisecond get
 * different times, by their zxid. */
static struct timespec time_of(int64_t ms, int64_t zxid)
{
    return (struct timespec){.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000 + zxid % 1000000};
}

static void set_times(struct stat *st, struct timespec time)
{
    st->st_atim = st->st_mtim = st->st_ctim = time;
}

static bool gets_newline(const struct inode *i, const struct bytes *data)
{
    return i->format != FORMAT_OPAQUE && data->len > 0 && data->data[data->len - 1] != '\n';
}

struct bytes *shown_value(const struct inode *i, const struct znode *n)
{
    struct bytes *data = znode_data(n);
    if (!data)
        return bytes_new("", 0);
    if (!gets_newline(i, data))
        return bytes_ref(data);
    struct bytes *text = bytes_new(data->data, data->len + 1); /* with the NUL behind it */
    text->data[data->len] = '\n';
    return text;
}

static void set_size(struct stat *st, size_t size)
{
    st->st_size = (off_t)size;
    st->st_blocks = (blkcnt_t)((size + 511) / 512);
}

/* `mode`: what everybody might do, but for the umask. Secrets are the owner's alone, whatever that is. */
static void begin(const struct mount *m, const struct inode *i, mode_t mode, struct stat *st)
{
    memset(st, 0, sizeof *st);
    st->st_ino = i->ino;
    st->st_mode = mode & ~(m->config.umask | (i->sensitive ? 077 : 0) | (i->marker ? S_IWUSR : 0));
    st->st_nlink = 1;
    st->st_uid = m->config.uid;
    st->st_gid = m->config.gid;
    st->st_blksize = BLOCK_SIZE;
}

static void file_of_node(const struct mount *m, const struct inode *i, const struct znode *n, struct stat *st)
{
    const struct zstat *z = znode_stat(n);
    const struct bytes *data = znode_data(n);
    begin(m, i, S_IFREG | 0666, st);
    set_size(st, data ? data->len + gets_newline(i, data) : 0);
    set_times(st, time_of(z->mtime, z->mzxid));
}

static void directory_of_node(const struct mount *m, const struct inode *i, const struct znode *n, struct stat *st)
{
    const struct zstat *z = znode_stat(n);
    begin(m, i, S_IFDIR | 0777, st);
    st->st_nlink = 2 + znode_num_directories(n);
    set_times(st, time_of(znode_changed_ms(n), z->mzxid + z->pzxid));
}

void attr_of_node(const struct mount *m, const struct inode *i, const struct znode *n, struct stat *ret)
{
    /* A file that has become a directory has another number. Under the old one it stays a file. */
    if (i->type == INODE_NODE && znode_is_directory(n) && i->ino == znode_ino(n))
        directory_of_node(m, i, n, ret);
    else
        file_of_node(m, i, n, ret);
    if (znode_data(n) == &bytes_denied)
        ret->st_mode &= S_IFMT;
    if (znode_removed(n))
        ret->st_nlink = 0;
}

static void attr_of_staged(struct mount *m, struct inode *i, struct stat *st)
{
    struct znode *n = inode_node(m->inodes, i);
    if (n && !i->staged->directory) {
        mirror_rdlock(m->mirror);
        file_of_node(m, i, n, st);
        st->st_ino = znode_ino(n) + i->staged->data;
        st->st_nlink = !znode_removed(n);
        mirror_unlock(m->mirror);
    } else {
        begin(m, i, i->staged->directory ? S_IFDIR | 0777 : S_IFREG | 0666, st);
        set_size(st, i->staged->size);
        clock_gettime(CLOCK_REALTIME, &st->st_mtim);
        set_times(st, st->st_mtim);
    }
    znode_unref(n);
}

static void attr_of_temp(const struct mount *m, struct inode *i, struct stat *st)
{
    const struct temp *t = i->temp;
    begin(m, i, 0, st);
    st->st_mode = S_IFREG | t->mode;
    st->st_uid = t->uid;
    st->st_gid = t->gid;
    st->st_nlink = t->parent != 0;
    st->st_atim = t->atime;
    st->st_mtim = t->mtime;
    st->st_ctim = t->ctime;
    set_size(st, staging_len(t->content));
}

static void attr_of_virtual(const struct mount *m, const struct inode *i, struct stat *st)
{
    const struct virtual_file *v = i->virtual_file;
    mode_t mode = v->kind == VIRTUAL_DIRECTORY  ? S_IFDIR | 0555
                  : v->kind == VIRTUAL_LINK     ? S_IFLNK | 0777
                  : v->kind == VIRTUAL_WRITABLE ? S_IFREG | 0666
                  : v->kind == VIRTUAL_LAST     ? S_IFREG | 0400
                                                : S_IFREG | 0444;
    begin(m, i, mode | (policy_path_is(m->policy, v->path, PATH_PLANNED) ? 0222 : 0), st);
    if (v->kind == VIRTUAL_LINK)
        st->st_mode |= 0777; /* as links everywhere */
    st->st_ino = v->shown_ino;
    st->st_nlink = v->kind == VIRTUAL_DIRECTORY ? 2 : 1;
    set_times(st, m->started);
    if (v->snapshot) {
        set_size(st, snapshot_size(v->snapshot));
        set_times(st, snapshot_time(v->snapshot));
    } else if (v->kind == VIRTUAL_SETTLED) {
        set_size(st, UNKNOWN_SIZE);
    } else if (v->kind == VIRTUAL_JOURNAL) {
        struct journal_extent now = journal_extent(v->journal);
        set_size(st, v->header_len + (size_t)(now.end - v->view.first));
        if (now.newest_ms > 0)
            set_times(st, time_of(now.newest_ms, 0));
    }
}

/* A directory is opened without a request, so somebody may still be reading it. */
static bool was_directory(const struct inode *i)
{
    return i->type == INODE_NODE && i->ino == znode_ino(i->node) && znode_is_directory(i->node);
}

bool attr_lacks_backing_znode(struct mount *m, const struct inode *i)
{
    return i->type == INODE_VIRTUAL && i->virtual_file->backing_znode &&
           !mirror_exists(m->mirror, i->virtual_file->backing_znode);
}

/* A `.data` that stays can be cached for long. Every path to it leads through its directory, whose shorter timeout
 * still reveals an outage. */
static double timeout_of_node(const struct mount *m, const struct inode *i)
{
    if (znode_data(i->node) == &bytes_unread) /* Each use of the node must reach the gate, which reads it. */
        return 0;
    return i->type == INODE_DATA && i->stays ? LONG_TIMEOUT : m->longest;
}

int attr_get(struct mount *m, struct inode *i, struct stat *ret, double *ret_timeout)
{
    int err = 0;
    *ret_timeout = 0;
    switch (i->type) {
    case INODE_NODE:
    case INODE_DATA:
        mirror_rdlock(m->mirror);
        if (inode_alive(i))
            *ret_timeout = timeout_of_node(m, i);
        else if (i->opens == 0 && !was_directory(i) && !i->is_request) /* See op_open(). */
            err = ESTALE;
        if (err == 0)
            attr_of_node(m, i, i->node, ret);
        mirror_unlock(m->mirror);
        if (m->raw && i->opens > 0) /* the kernel may have truncated it, and the znode changes at the close */
            *ret_timeout = 0;
        break;
    case INODE_STAGED:
        attr_of_staged(m, i, ret);
        break;
    case INODE_TEMP:
        if (inode_temp_is_replaced(i) && i->opens == 0)
            err = ESTALE;
        else
            attr_of_temp(m, i, ret);
        break;
    case INODE_VIRTUAL:
        attr_of_virtual(m, i, ret);
        if (i->virtual_file->kind == VIRTUAL_DIRECTORY && !attr_lacks_backing_znode(m, i)) /* they never change */
            *ret_timeout = LONG_TIMEOUT;
        break;
    }
    return err;
}
