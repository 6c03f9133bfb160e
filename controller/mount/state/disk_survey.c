#include "controller/mount/state/disk_survey.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>
#include "controller/brokers/disk/listing.h"
#include "controller/brokers/disk/log_dir.h"
#include "controller/brokers/disk/log_names.h"

/* Keeps the first error that hides something. What is missing or malformed has been seen for what it is. */
static void note_unread(int rc, const char *name, char **why)
{
    if (rc < 0 && rc != -ENOENT && rc != -ENOTDIR && rc != -EINVAL && rc != -ELOOP && !*why)
        *why = g_strdup_printf("%s%s%s", name, *name ? ": " : "", g_strerror(-rc));
}

static void read_log(struct check_log_dir *dir, int fd, const char *name, bool reads_id, char **why)
{
    char topic[NAME_MAX + 1], topic_id[23] = "";
    int32_t partition;
    enum log_name_kind kind = log_name_parse(name, topic, &partition);
    if (kind == LOG_UNKNOWN)
        g_ptr_array_add(dir->unknown_names, g_strdup(name));
    if (kind != LOG_CURRENT && kind != LOG_STRAY)
        return;
    int rc = 0;
    if (reads_id) {
        int replica = log_dir_open_child(fd, name);
        rc = replica < 0 ? replica : log_read_topic_id(replica, topic_id);
        note_unread(rc, name, why);
        if (replica < 0)
            return;
        close(replica);
    }
    check_log_dir_add(dir, name, topic, partition, rc == 0 && topic_id[0] ? topic_id : NULL, kind == LOG_STRAY);
}

static int read_meta_properties(struct check_log_dir *dir, int fd)
{
    g_autoptr(GHashTable) set = properties_new();
    g_autoptr(GString) text = NULL;
    int rc = log_dir_read_file(fd, "meta.properties", &text);
    if (rc == 0 && properties_parse(text->str, text->len, set, NULL) == 0) {
        dir->cluster_id = g_strdup(g_hash_table_lookup(set, "cluster.id"));
        dir->broker_id = g_strdup(g_hash_table_lookup(set, "broker.id") ?: g_hash_table_lookup(set, "node.id"));
    }
    return rc;
}

char *disk_survey_read(struct check_log_dir *dir, bool reads_ids, atomic_uint *progress)
{
    char *why = NULL;
    int fd = open(dir->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rc = fd < 0 ? -errno : read_meta_properties(dir, fd);
    if (rc < 0)
        dir->fault = g_strdup_printf("%s%s", fd < 0 ? "" : "meta.properties: ", g_strerror(-rc));
    dir->missing = fd < 0 && (rc == -ENOENT || rc == -ENOTDIR);
    note_unread(rc, fd < 0 ? "" : "meta.properties", &why);
    if (fd < 0)
        return why;
    DIR *entries = listing_open(fd);
    for (struct dirent *e; entries && (e = listing_next(entries)); ++*progress)
        if (listing_is_directory(fd, e))
            read_log(dir, fd, e->d_name, reads_ids, &why);
    note_unread(-errno, "", &why);
    if (entries)
        closedir(entries);
    close(fd);
    return why;
}

/* leader-epoch-checkpoint has a version, a count, and then a line "EPOCH OFFSET" for each epoch. */
void disk_survey_read_log(struct surveyed_replica *r)
{
    g_autofree char *path = g_strdup_printf("%s/%s-%d", r->log_dir, r->topic, r->partition);
    g_autoptr(GString) epochs = NULL;
    struct log_segments segments;
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rc = fd < 0 ? -errno : log_look_at_segments(fd, &segments);
    if (fd >= 0 && rc == 0) {
        r->log_end = segments.full ? log_end_offset(fd, segments.last) : 0;
        rc = log_dir_read_file(fd, "leader-epoch-checkpoint", &epochs);
    }
    const char *last = epochs ? strrchr(g_strchomp(epochs->str), '\n') : NULL;
    if (last && strchr(last, ' '))
        r->log_epoch = (int32_t)g_ascii_strtoll(last + 1, NULL, 10);
    r->is_log_unread = rc < 0 && rc != -ENOENT;
    if (fd >= 0)
        close(fd);
}
