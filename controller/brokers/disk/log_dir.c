#include "controller/brokers/disk/listing.h"
#include "controller/brokers/disk/log_dir.h"
#include "controller/brokers/disk/log_names.h"
#include "fs/base/clock.h"
#include "fs/base/directory.h"
#include "fs/base/explain.h"
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "fs/base/relocation.h"

#define READ_MAX (64 << 20)
#define OPEN_ATTEMPTS 100

static int fail(int err, char **ret_why, const char *path, const char *what)
{
    return explain(-err, ret_why, "%s: %s: %s", path, what, g_strerror(err));
}

/* A directory that is moved out of `fd` while it is opened gives EXDEV as a mount point does. */
static bool is_mount_point(int fd, const char *name)
{
    struct statx x;

    if (statx(fd, name, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT, 0, &x) < 0)
        return false;
    return !(x.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT) || x.stx_attributes & STATX_ATTR_MOUNT_ROOT;
}

/* The id of the mount that `fd` is on; 0 if there is no /proc to tell; or -errno. */
static int mount_id(int fd)
{
    static const char key[] = "\nmnt_id:";
    char text[256];
    g_autofree char *path = g_strdup_printf("/proc/self/fdinfo/%d", fd);
    int info = open(path, O_RDONLY | O_CLOEXEC);
    if (info < 0)
        return errno == ENOENT ? 0 : -errno;
    ssize_t n = read(info, text, sizeof text - 1);
    int err = errno;
    close(info);
    if (n < 0)
        return -err;
    text[n] = '\0';
    const char *line = strstr(text, key);
    return line ? (int)g_ascii_strtoll(line + strlen(key), NULL, 10) : 0;
}

/* 0, -EXDEV or another -errno. The device alone does not reveal a bind mount of the same file system. */
static int check_same_mount(int parent_fd, int child_fd)
{
    struct stat parent, child;
    if (fstat(parent_fd, &parent) < 0 || fstat(child_fd, &child) < 0 || parent.st_dev != child.st_dev)
        return -EXDEV;
    int parent_id = mount_id(parent_fd), child_id = mount_id(child_fd);
    if (parent_id < 0 || child_id < 0)
        return MIN(parent_id, child_id);
    return parent_id == child_id ? 0 : -EXDEV;
}

int log_dir_open_child(int fd, const char *name)
{
    struct open_how how = {.flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK,
            .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS | RESOLVE_NO_MAGICLINKS | RESOLVE_NO_XDEV};
    struct stat child;
    int r, attempts = 0;

    do {
        r = (int)TEMP_FAILURE_RETRY(syscall(__NR_openat2, fd, name, &how, sizeof how));
        if (r >= 0)
            return r;
    } while (errno == EXDEV && !is_mount_point(fd, name) && ++attempts < OPEN_ATTEMPTS);
    if (attempts == OPEN_ATTEMPTS)
        return -EAGAIN;
    if (errno == ENOTDIR) /* a link, or another kind of file? */
        return fstatat(fd, name, &child, AT_SYMLINK_NOFOLLOW) == 0 && S_ISLNK(child.st_mode) ? -ELOOP : -ENOTDIR;
    if (errno != ENOSYS && errno != EPERM)
        return -errno;
    /* Linux has openat2() only since 5.6, and a sandbox may forbid it. */
    r = TEMP_FAILURE_RETRY(openat(fd, name, (int)how.flags));
    if (r < 0)
        return -errno;
    int rc = check_same_mount(fd, r);
    if (rc < 0) {
        close(r);
        return rc;
    }
    return r;
}

bool log_dir_error_is_fatal(int err)
{
    switch (-err) {
    case EMFILE: /* a lack of this process, not of the disk */
    case ENFILE:
    case ENOMEM:
    case EINTR:
    case EAGAIN: /* somebody moves it about */
    case ELOOP:  /* an entry that is not what it should be */
    case EXDEV:
    case ENOTDIR:
    case EISDIR:
    case EEXIST:
    case ENOTEMPTY:
    case ENAMETOOLONG:
    case EINVAL:
        return false;
    default:
        return true;
    }
}

int log_dir_open(const char *path, bool use_topic_ids, struct log_dir **ret, char **ret_why)
{
    struct log_dir *d;
    struct stat st;
    g_autofree char *place = relocated_path(path);
    int r = directory_make(place, 0755);

    if (r < 0)
        return fail(-r, ret_why, path, "cannot be created");
    int fd = TEMP_FAILURE_RETRY(open(place, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (fd < 0)
        return fail(errno, ret_why, path, "cannot be opened");
    if (fstat(fd, &st) < 0) {
        r = fail(errno, ret_why, path, "stat failed");
        close(fd);
        return r;
    }
    d = g_new0(struct log_dir, 1);
    d->path = g_strdup(path);
    d->fd = fd;
    d->lock_fd = -1;
    d->dev = st.st_dev;
    d->ino = st.st_ino;
    d->uid = st.st_uid;
    d->gid = st.st_gid;
    d->use_topic_ids = use_topic_ids;
    d->futures = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    d->doomed = g_array_new(FALSE, FALSE, sizeof(struct doomed_log));
    *ret = d;
    return 0;
}

void log_dir_set_owner(const struct log_dir *d, int fd)
{
    if (d->uid != 0 && geteuid() == 0)
        (void)!fchown(fd, d->uid, d->gid); /* some filesystems have no owners, or forbid the change */
}

int log_dir_create_file(const struct log_dir *d, int dir_fd, const char *name, int flags)
{
    int fd = TEMP_FAILURE_RETRY(openat(dir_fd, name, flags | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0644));

    if (fd < 0)
        return -errno;
    log_dir_set_owner(d, fd);
    return fd;
}

/* Java's FileLock is fcntl(F_SETLK) for writing. A lock for reading excludes it just as well, and needs no
 * descriptor that is open for writing: so the disk can be remounted read-only while the broker runs. Other brokers
 * of kafkafs lock for reading, too, and are kept out by flock(). On NFS flock() is made of fcntl(), and then the
 * file has to be open for writing. */
static int lock_file(int fd, short type, bool with_flock)
{
    struct flock lock = {.l_type = type, .l_whence = SEEK_SET};

    if (fcntl(fd, F_OFD_SETLK, &lock) < 0)
        return errno == EACCES ? -EAGAIN : -errno;
    return with_flock && TEMP_FAILURE_RETRY(flock(fd, LOCK_EX | LOCK_NB)) < 0 ? -errno : 0;
}

static int open_lock_file(const struct log_dir *d, int access)
{
    int fd = log_dir_create_file(d, d->fd, ".lock", access);

    if (fd != -EEXIST)
        return fd;
    fd = TEMP_FAILURE_RETRY(openat(d->fd, ".lock", access | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK));
    return fd < 0 ? -errno : fd;
}

int log_dir_lock(struct log_dir *d, char **ret_why)
{
    int fd = open_lock_file(d, O_RDONLY);
    int r = fd < 0 ? fd : lock_file(fd, F_RDLCK, true);

    if (fd >= 0 && r == -EBADF) {
        close(fd);
        fd = open_lock_file(d, O_RDWR);
        r = fd < 0 ? fd : lock_file(fd, F_WRLCK, false);
    }
    if (r == 0) {
        d->lock_fd = fd;
        return 0;
    }
    if (fd >= 0)
        close(fd);
    if (r != -EAGAIN)
        return fail(-r, ret_why, d->path, "cannot lock the file .lock");
    return explain(-EBUSY, ret_why, "%s: locked: a running broker uses this log dir", d->path);
}

int log_dir_check(const struct log_dir *d, char **ret_why)
{
    struct stat st;
    g_autofree char *place = relocated_path(d->path);

    if (stat(place, &st) < 0) /* without memory nothing can be said about the disk; the work itself will tell */
        return errno == ENOMEM ? 0 : fail(errno, ret_why, d->path, "is gone");
    if (st.st_dev == d->dev && st.st_ino == d->ino)
        return 0;
    return explain(-ESTALE, ret_why, "%s: was unmounted or replaced after the broker started", d->path);
}

int log_dir_check_names(const struct log_dir *d, char **ret_why)
{
    DIR *dir = listing_open(d->fd);
    const char *what = NULL;
    struct dirent *e;
    char topic[NAME_MAX + 1];
    int32_t partition;
    struct stat st;

    if (!dir)
        return fail(errno, ret_why, d->path, "cannot be read");
    while (!what && (e = listing_next(dir))) {
        bool directory = listing_is_directory(d->fd, e);
        if (directory && log_name_parse(e->d_name, topic, &partition) == LOG_UNKNOWN)
            what = "is not a partition directory (<topic>-<partition>); move it out of the log dir";
        else if (!directory && fstatat(d->fd, e->d_name, &st, 0) == 0 && S_ISDIR(st.st_mode))
            what = "is a symbolic link to a directory; a replica must be a real directory"; /* a log to Kafka */
        if (what && ret_why)
            *ret_why = g_strdup_printf("%s/%s %s", d->path, e->d_name, what);
    }
    int err = errno;
    closedir(dir);
    if (what)
        return -EINVAL;
    return err ? fail(err, ret_why, d->path, "cannot be read") : 0;
}

bool log_dir_has(const struct log_dir *d, const char *name)
{
    struct stat st;

    return fstatat(d->fd, name, &st, AT_SYMLINK_NOFOLLOW) == 0 || errno != ENOENT;
}

void log_dir_close(struct log_dir *d)
{
    if (!d)
        return;
    if (d->lock_fd >= 0)
        close(d->lock_fd);
    close(d->fd);
    g_hash_table_unref(d->futures);
    for (guint i = 0; i < d->doomed->len; i++)
        g_free(g_array_index(d->doomed, struct doomed_log, i).name);
    g_array_unref(d->doomed);
    g_free(d->full_log);
    g_free(d->path);
    g_free(d);
}

int log_dir_write_all(int fd, const char *text, size_t len)
{
    while (len > 0) {
        ssize_t n = write(fd, text, len);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return -errno;
        text += n;
        len -= (size_t)n;
    }
    return 0;
}

int log_dir_write_file(struct log_dir *d, const char *name, const char *text, size_t len)
{
    g_autofree char *tmp = g_strdup_printf("%s.tmp", name);
    int fd, r;

    if (unlinkat(d->fd, tmp, 0) < 0 && errno != ENOENT) /* whatever it is, it is not written through */
        return -errno;
    fd = log_dir_create_file(d, d->fd, tmp, O_WRONLY);
    if (fd < 0)
        return fd;
    r = log_dir_write_all(fd, text, len);
    if (r == 0 && TEMP_FAILURE_RETRY(fsync(fd)) < 0)
        r = -errno;
    if (close(fd) < 0 && errno != EINTR && r == 0)
        r = -errno;
    if (r == 0 && renameat(d->fd, tmp, d->fd, name) < 0)
        r = -errno;
    if (r < 0)
        (void)unlinkat(d->fd, tmp, 0);
    return r;
}

int log_dir_read_file(int dir_fd, const char *name, GString **ret)
{
    int fd = TEMP_FAILURE_RETRY(openat(dir_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK));
    struct stat st;
    int r = 0;

    if (fd < 0)
        return -errno;
    if (fstat(fd, &st) < 0)
        r = -errno;
    else if (!S_ISREG(st.st_mode))
        r = -EINVAL;
    else if (st.st_size > READ_MAX)
        r = -EFBIG;
    g_autoptr(GString) text = g_string_sized_new(r == 0 ? (gsize)st.st_size + 1 : 1);
    while (r == 0 && text->len <= READ_MAX) {
        char buf[8192];
        ssize_t n = read(fd, buf, sizeof buf);
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0) {
            r = n < 0 ? -errno : 0;
            break;
        }
        g_string_append_len(text, buf, n);
    }
    close(fd);
    if (r < 0)
        return r;
    *ret = g_steal_pointer(&text);
    return 0;
}

void log_dir_alive(struct log_dir *d)
{
    if (d->alive_ms)
        atomic_store_explicit(d->alive_ms, monotonic_ms(), memory_order_relaxed);
}
