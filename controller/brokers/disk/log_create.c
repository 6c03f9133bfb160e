/* Makes a replica's directory, with the files that a broker of Kafka 3.x leaves in an empty log when it is closed. */
#include "controller/brokers/disk/log_dir.h"
#include "controller/brokers/disk/log_names.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* A file that is there already stays as it is, whatever it is. */
static int make_file(const struct log_dir *d, int fd, const char *name, const char *text)
{
    int file = log_dir_create_file(d, fd, name, O_WRONLY);
    int r;

    if (file < 0)
        return file == -EEXIST ? 0 : file;
    r = log_dir_write_all(file, text, strlen(text));
    if (close(file) < 0 && errno != EINTR && r == 0)
        r = -errno;
    return r;
}

static const struct {
    const char *name, *text;
} files[] = {
        {"00000000000000000000.log", ""},
        {"00000000000000000000.index", ""}, /* Kafka extends both to their full size when it opens them */
        {"00000000000000000000.timeindex", ""},
        {"leader-epoch-checkpoint", "0\n0\n"},
};

const char *const log_file_names[] = {"00000000000000000000.log", "00000000000000000000.index",
        "00000000000000000000.timeindex", "leader-epoch-checkpoint", "partition.metadata", NULL};

/* The topic id comes last of all, so that a directory without it is known as torn. */
static int fill(const struct log_dir *d, int fd, const char *topic_id)
{
    char metadata[64];
    int r = 0;

    for (size_t i = 0; i < G_N_ELEMENTS(files) && r == 0; i++)
        r = make_file(d, fd, files[i].name, files[i].text);
    if (r < 0 || *topic_id == '\0')
        return r;
    g_snprintf(metadata, sizeof metadata, "version: 0\ntopic_id: %s", topic_id);
    return make_file(d, fd, "partition.metadata", metadata);
}

/* An empty one, or what is no file, holds no topic id. */
static int remove_torn_metadata(int fd)
{
    struct stat st;

    if (fstatat(fd, "partition.metadata", &st, AT_SYMLINK_NOFOLLOW) == 0 && (!S_ISREG(st.st_mode) || st.st_size == 0) &&
            unlinkat(fd, "partition.metadata", 0) < 0)
        return -errno;
    return 0;
}

/* The directory exists: completes it if it may be this replica's. */
static int complete(struct log_dir *d, const char *name, const char *topic_id)
{
    char id[23];
    int fd = log_dir_open_child(d->fd, name);
    int r;

    if (fd < 0)
        return fd;
    r = log_read_topic_id(fd, id);
    if (r == 0 && topic_ids_differ(id, topic_id))
        r = -EEXIST;
    if (r == 0 && !d->keep && *topic_id != '\0')
        r = remove_torn_metadata(fd);
    if (r == 0 && !d->keep)
        r = fill(d, fd, topic_id);
    close(fd);
    return r;
}

/* Removes a directory that could not be filled. Otherwise the replica would lie in two log dirs after the next one
 * was tried. */
static void take_back(struct log_dir *d, const char *name, int fd)
{
    for (int i = 0; fd >= 0 && log_file_names[i]; i++)
        (void)unlinkat(fd, log_file_names[i], 0);
    (void)unlinkat(d->fd, name, AT_REMOVEDIR);
}

static int create(struct log_dir *d, const char *name, const char *topic_id)
{
    int fd, r;

    if (mkdirat(d->fd, name, 0755) < 0)
        return -errno;
    fd = log_dir_open_child(d->fd, name);
    if (fd >= 0)
        log_dir_set_owner(d, fd);
    r = fd < 0 ? fd : fill(d, fd, topic_id);
    if (r < 0)
        take_back(d, name, fd);
    if (fd >= 0)
        close(fd);
    return r;
}

int log_create(struct log_dir *d, struct log_task *task)
{
    const char *topic_id = d->use_topic_ids ? task->topic->id : "";
    char name[NAME_MAX + 1];
    int r = log_name_current(task->topic->name, task->partition, name);

    if (r == 0)
        r = create(d, name, topic_id);
    return r == -EEXIST ? complete(d, name, topic_id) : r;
}
