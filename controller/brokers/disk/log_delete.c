/* Removes a replica's directory (LogManager.asyncDelete, LocalLog.deleteEmptyDir). It is renamed first, so that no
 * crash can leave half of it under the replica's name, and then removed through the descriptor that was checked. */
#include "controller/brokers/disk/listing.h"
#include "controller/brokers/disk/log_dir.h"
#include "controller/brokers/disk/log_names.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DEPTH_MAX 8 /* Kafka's own directories are one deep */

/* Calls `visit` for every sub-directory, opened. */
static int each_directory(int fd, int depth, int (*visit)(int fd, const char *name, int child, int depth))
{
    DIR *dir = listing_open(fd);
    struct dirent *e;
    int r = 0;

    if (!dir)
        return -errno;
    while (r == 0 && (e = listing_next(dir))) {
        if (!listing_is_directory(fd, e))
            continue;
        int child = log_dir_open_child(fd, e->d_name);
        r = child < 0 ? child : visit(fd, e->d_name, child, depth);
        if (child >= 0)
            close(child);
    }
    if (r == 0)
        r = -errno;
    closedir(dir);
    return r;
}

/* Before anything is touched: no mount point below, and not too deep. -EXDEV, -ELOOP. */
static int check_tree(int fd, int depth);
static int check_child(int fd, const char *name, int child, int depth)
{
    return check_tree(child, depth + 1);
}
static int check_tree(int fd, int depth)
{
    struct stat st;

    if (depth > DEPTH_MAX)
        return -ELOOP;
    if (fstat(fd, &st) < 0)
        return -errno;
    if (st.st_nlink == 2) /* no sub-directory, on file systems that count them */
        return 0;
    return each_directory(fd, depth, check_child);
}

static int remove_content(int fd, int depth);

static int remove_directory(int fd, const char *name, int child, int depth)
{
    int r = remove_content(child, depth + 1);

    if (r == 0 && unlinkat(fd, name, AT_REMOVEDIR) < 0 && errno != ENOENT)
        r = -errno;
    return r;
}

/* Files are removed by their name, and never opened. */
static int remove_files(int fd, bool *ret_directories)
{
    DIR *dir = listing_open(fd);
    struct dirent *e;
    int r = 0;

    if (!dir)
        return -errno;
    *ret_directories = false;
    while (r == 0 && (e = listing_next(dir))) {
        if (listing_is_directory(fd, e))
            *ret_directories = true;
        else if (unlinkat(fd, e->d_name, 0) < 0 && errno != ENOENT)
            r = -errno;
    }
    if (r == 0)
        r = -errno;
    closedir(dir);
    return r;
}

static int remove_content(int fd, int depth)
{
    bool directories = false;
    int r = depth > DEPTH_MAX ? -ELOOP : remove_files(fd, &directories);

    return r == 0 && directories ? each_directory(fd, depth, remove_directory) : r;
}

/* Most replicas hold what log_create() made and no more: then no listing is needed. */
static bool remove_plain(struct log_dir *d, const char *name, int fd)
{
    for (int i = 0; log_file_names[i]; i++)
        (void)unlinkat(fd, log_file_names[i], 0);
    return unlinkat(d->fd, name, AT_REMOVEDIR) == 0;
}

/* `fd` is the directory that lies under `name` now. If somebody puts something else there, that stays. */
static int remove_renamed(struct log_dir *d, const char *name, int fd)
{
    if (remove_plain(d, name, fd))
        return 0;
    /* readdir() may skip entries while a big directory shrinks, so this goes on until nothing is left */
    for (int i = 0; i < 1000; i++) {
        int r = remove_content(fd, 0);
        if (r < 0)
            return r;
        if (unlinkat(d->fd, name, AT_REMOVEDIR) == 0 || errno == ENOENT)
            return 0;
        if (errno != ENOTEMPTY && errno != EEXIST)
            return -errno;
    }
    return -ENOTEMPTY;
}

static bool is_same(struct log_dir *d, const char *name, int fd)
{
    struct stat a, b;

    return fstatat(d->fd, name, &a, AT_SYMLINK_NOFOLLOW) == 0 && fstat(fd, &b) == 0 && a.st_dev == b.st_dev &&
           a.st_ino == b.st_ino;
}

int64_t log_due_ms(int64_t now_ms, int64_t delay_ms)
{
    return delay_ms > INT64_MAX - now_ms ? INT64_MAX : now_ms + delay_ms;
}

/* Other errors of a removal concern only the one directory. */
static bool removal_error_is_fatal(int err)
{
    return err == -EIO || err == -EROFS || err == -ENODEV || err == -ENXIO;
}

/* Renames and removes; after a failure the directory has its own name again. */
static int delete_checked(struct log_dir *d, const struct log_task *task, const char *name, int fd, int64_t now_ms,
        int64_t delay_ms, bool *ret_fatal)
{
    char deleted[NAME_MAX + 1];
    int r;

    log_name_unique(task->topic->name, task->partition, "delete", deleted);
    if (renameat2(d->fd, name, d->fd, deleted, RENAME_NOREPLACE) < 0) {
        /* Kafka takes the log dir offline when it cannot rename */
        r = errno == ENOENT ? 0 : -errno;
        *ret_fatal = r == -EBUSY || log_dir_error_is_fatal(r);
        return r;
    }
    if (!is_same(d, deleted, fd)) {
        (void)renameat2(d->fd, deleted, d->fd, name, RENAME_NOREPLACE);
        return -ESTALE;
    }
    if (delay_ms > 0) {
        struct doomed_log doomed = {.name = g_strdup(deleted), .due_ms = log_due_ms(now_ms, delay_ms)};
        g_array_append_val(d->doomed, doomed);
        return 0;
    }
    r = remove_renamed(d, deleted, fd);
    if (r < 0) {
        *ret_fatal = removal_error_is_fatal(r);
        (void)renameat2(d->fd, deleted, d->fd, name, RENAME_NOREPLACE);
    }
    return r;
}

/* Does the directory hold other things, and neither a topic id nor a segment? Then it is somebody else's, under
 * the name of a replica. */
static bool is_foreign(int fd)
{
    struct log_segments segments;
    bool empty = true;
    DIR *dir;
    struct dirent *e;

    if (log_look_at_segments(fd, &segments) < 0 || segments.any || !(dir = listing_open(fd)))
        return false;
    while (empty && (e = listing_next(dir)))
        empty = strcmp(e->d_name, "partition.metadata") == 0;
    closedir(dir);
    return !empty;
}

static int delete_directory(struct log_dir *d, struct log_task *task, const char *name, int fd, int64_t now_ms,
        int64_t delay_ms, bool *ret_fatal)
{
    char id[23] = "";
    int r = 0;

    if (!task->future)
        r = log_read_topic_id(fd, id);
    if (r == -EINVAL) /* A file that holds no id does not speak against this topic. */
        r = 0;
    if (r < 0)
        return r;
    if (topic_ids_differ(id, task->topic->id) || (*id == '\0' && !task->future && is_foreign(fd))) {
        char stray[NAME_MAX + 1];
        log_name_unique(task->topic->name, task->partition, "stray", stray);
        r = !d->keep && renameat2(d->fd, name, d->fd, stray, RENAME_NOREPLACE) < 0 ? -errno : 0;
        task->aside = r == 0;
        return r;
    }
    r = check_tree(fd, 0);
    if (r < 0)
        return r;
    return delete_checked(d, task, name, fd, now_ms, delay_ms, ret_fatal);
}

/* The name of the directory: the replica's own, or that of its `-future` one (NULL: none is known). */
static const char *name_of(struct log_dir *d, const struct log_task *task, char buf[NAME_MAX + 1])
{
    if (log_name_current(task->topic->name, task->partition, buf) < 0)
        return NULL;
    return task->future ? g_hash_table_lookup(d->futures, buf) : buf;
}

int log_delete(struct log_dir *d, struct log_task *task, int64_t now_ms, int64_t delay_ms, bool *ret_fatal)
{
    char buf[NAME_MAX + 1];
    const char *name = name_of(d, task, buf);
    int fd, r;

    *ret_fatal = false;
    if (!name)
        return 0;
    fd = log_dir_open_child(d->fd, name);
    if (fd == -ENOENT) {
        *ret_fatal = task->is_loaded;
        return task->is_loaded ? fd : 0;
    }
    if (fd == -ELOOP) /* a link: it goes, what it points to stays */
        return unlinkat(d->fd, name, 0) < 0 ? -errno : 0;
    if (fd == -ENOTDIR) /* a file of that name is not a replica */
        return 0;
    if (fd < 0) {
        /* a mount point cannot be renamed: to Kafka the log dir has failed */
        *ret_fatal = fd == -EXDEV || log_dir_error_is_fatal(fd);
        return fd == -EXDEV ? -EBUSY : fd;
    }
    r = delete_directory(d, task, name, fd, now_ms, delay_ms, ret_fatal);
    close(fd);
    if (r == 0 && task->future)
        g_hash_table_remove(d->futures, buf);
    return r;
}

static const char *removal_error_text(int err)
{
    return err == -EXDEV ? "something is mounted in it" : g_strerror(-err);
}

/* Its deletion was answered long ago. What cannot be removed now is reported, and removed at the next start. */
static void remove_doomed(struct log_dir *d, const struct doomed_log *doomed, removal_failure *failed, void *arg)
{
    int fd = log_dir_open_child(d->fd, doomed->name);
    int r = fd < 0 ? fd : check_tree(fd, 0);

    if (r == 0)
        r = remove_renamed(d, doomed->name, fd);
    if (fd >= 0)
        close(fd);
    bool is_fatal = fd < 0 ? fd == -EXDEV || log_dir_error_is_fatal(fd) : removal_error_is_fatal(r);
    if (r < 0 && r != -ENOENT)
        failed(arg, doomed->name, removal_error_text(r), is_fatal);
    log_dir_alive(d);
}

void log_check_doomed(struct log_dir *d, removal_failure *failed, void *arg)
{
    for (guint i = 0; i < d->doomed->len; i++) {
        const char *name = g_array_index(d->doomed, struct doomed_log, i).name;
        int fd = log_dir_open_child(d->fd, name);
        int r = fd < 0 ? fd : check_tree(fd, 0);
        if (fd >= 0)
            close(fd);
        if (r < 0 && r != -ENOENT)
            failed(arg, name, removal_error_text(r), /* is_fatal= */ false);
        log_dir_alive(d);
    }
}

int64_t log_remove_doomed(struct log_dir *d, int64_t now_ms, removal_failure *failed, void *arg)
{
    struct doomed_log *all = (struct doomed_log *)(void *)d->doomed->data;
    int64_t next = -1;
    guint kept = 0;

    for (guint i = 0; i < d->doomed->len; i++) {
        if (all[i].due_ms > now_ms) {
            next = next < 0 ? all[i].due_ms : MIN(next, all[i].due_ms);
            all[kept++] = all[i];
            continue;
        }
        remove_doomed(d, &all[i], failed, arg);
        g_free(all[i].name);
    }
    if (kept < d->doomed->len)
        (void)fsync(d->fd); /* the renames are durable already, and only they were promised */
    g_array_set_size(d->doomed, kept);
    return next;
}
