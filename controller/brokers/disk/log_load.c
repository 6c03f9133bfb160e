/* What lies in a log dir at the start (LogManager.loadLogs, PartitionMetadataFile). */
#include "controller/brokers/disk/listing.h"
#include "controller/brokers/disk/log_dir.h"
#include "controller/brokers/disk/log_names.h"
#include "controller/kafka/znodes.h"
#include "fs/base/explain.h"
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Two lines, "version: 0" and "topic_id: <22 characters>". An empty file is a torn one: no id. */
static int parse_topic_id(const char *text, char ret[23])
{
    static const char head[] = "version: 0\ntopic_id: ";
    const char *id = text + sizeof head - 1;

    if (*text == '\0') {
        ret[0] = '\0';
        return 0;
    }
    if (strncmp(text, head, sizeof head - 1) != 0)
        return -EINVAL;
    size_t len = strcspn(id, "\r\n");
    g_autofree char *copy = g_strndup(id, len);
    if (len != 22 || !uuid_valid(copy) || strcmp(copy, "AAAAAAAAAAAAAAAAAAAAAA") == 0 ||
            strspn(id + len, "\r\n") != strlen(id + len))
        return -EINVAL;
    strcpy(ret, copy);
    return 0;
}

int log_read_topic_id(int fd, char ret[23])
{
    static const char name[] = "partition.metadata";
    char text[128];
    struct stat st;

    bool absent = fstatat(fd, name, &st, AT_SYMLINK_NOFOLLOW) < 0;

    if (absent && errno != ENOENT)
        return -errno;
    if (absent || (S_ISREG(st.st_mode) && st.st_size == 0)) {
        ret[0] = '\0';
        return 0;
    }
    if (!S_ISREG(st.st_mode) || (size_t)st.st_size >= sizeof text) /* a pipe or a device is not even opened */
        return S_ISLNK(st.st_mode) ? -ELOOP : -EINVAL;
    /* A new access time would cost a write to the journal. Only the file's owner may prevent it. */
    int no_atime = st.st_uid == geteuid() ? O_NOATIME : 0;
    int file = TEMP_FAILURE_RETRY(openat(fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK | no_atime));
    if (file < 0)
        return -errno;
    ssize_t n = TEMP_FAILURE_RETRY(read(file, text, sizeof text - 1));
    int err = errno;
    close(file);
    if (n < 0)
        return -err;
    text[n] = '\0';
    return strlen(text) == (size_t)n ? parse_topic_id(text, ret) : -EINVAL;
}

/* `.swap`: the cleaner was interrupted, and nothing else has these messages any more. */
static bool is_segment(const char *name)
{
    return g_str_has_suffix(name, ".log") || g_str_has_suffix(name, ".log.swap");
}

int log_look_at_segments(int fd, struct log_segments *ret)
{
    DIR *dir = listing_open(fd);
    struct dirent *e;
    struct stat st;

    *ret = (struct log_segments){0};

    if (!dir)
        return -errno;
    while ((e = listing_next(dir))) {
        if (!is_segment(e->d_name) || fstatat(fd, e->d_name, &st, AT_SYMLINK_NOFOLLOW) < 0)
            continue;
        int64_t base = g_ascii_strtoll(e->d_name, NULL, 10);
        ret->first = ret->any ? MIN(ret->first, base) : base;
        ret->last = MAX(ret->last, base);
        ret->any = true;
        ret->size += st.st_size;
        /* an empty segment that begins above 0 follows others that retention has removed */
        ret->full = ret->full || st.st_size > 0 || e->d_name[strspn(e->d_name, "0")] != '.';
    }
    int err = errno;
    closedir(dir);
    return -err;
}

/* After a power cut a directory may lack its files, or have empty ones: then the replica is torn, and has to be
 * made again. */
static int look_at_log(struct log_dir *d, const char *name, bool current, struct found_log *log)
{
    int fd = log_dir_open_child(d->fd, name);
    struct log_segments segments;

    if (fd < 0)
        return fd;
    int r = log_look_at_segments(fd, &segments);
    log->full = segments.full;
    if (log->full)
        log->messages = (struct full_log){
                segments.size, segments.first, log_end_offset(fd, segments.last), log_start_epoch(fd, segments.first)};
    if (r == 0 && current && d->use_topic_ids)
        r = log_read_topic_id(fd, log->topic_id);
    if (r == 0 && current && *log->topic_id == '\0')
        log->torn = !segments.any || (d->use_topic_ids && !log->full);
    close(fd);
    if (log->full && !d->full_log)
        d->full_log = g_strdup(name);
    return r;
}

static int load_entry(struct log_dir *d, const char *name, int64_t due_ms, GArray *found)
{
    struct doomed_log doomed = {.due_ms = due_ms};
    struct found_log log = {0};
    char topic[NAME_MAX + 1];
    enum log_name_kind kind = log_name_parse(name, topic, &log.partition);
    int r = look_at_log(d, name, kind == LOG_CURRENT, &log);

    switch (kind) {
    case LOG_DELETED:
        if (!d->keep) {
            doomed.name = g_strdup(name);
            g_array_append_val(d->doomed, doomed);
        }
        return 0;
    case LOG_FUTURE:
        g_hash_table_replace(d->futures, g_strdup_printf("%s-%d", topic, log.partition), g_strdup(name));
        log.future = true;
        break;
    case LOG_CURRENT:
        if (r < 0)
            return r;
        break;
    case LOG_STRAY:
    case LOG_SKIPPED:
        return 0;
    case LOG_UNKNOWN:
        return -EINVAL;
    }
    log.topic = g_strdup(topic);
    g_array_append_val(found, log);
    return 0;
}

/* A link to a directory is a log to Kafka. Nobody looks behind it here, so it counts as one that holds messages. */
static void load_link(struct log_dir *d, const char *name, GArray *found)
{
    struct found_log log = {.full = true};
    char topic[NAME_MAX + 1];
    struct stat st;

    if (fstatat(d->fd, name, &st, 0) < 0 || !S_ISDIR(st.st_mode) ||
            log_name_parse(name, topic, &log.partition) != LOG_CURRENT)
        return;
    log.topic = g_strdup(topic);
    g_array_append_val(found, log);
}

/* Somebody has deleted records (DeleteRecords): the segment that they are in is still there. */
static void move_starts(const struct log_dir *d, GArray *found)
{
    g_autoptr(GHashTable) starts = checkpoint_read(d, "log-start-offset-checkpoint");

    for (guint i = 0; i < found->len; i++) {
        struct found_log *log = &g_array_index(found, struct found_log, i);
        g_autofree char *name = g_strdup_printf("%s %d", log->topic, log->partition);
        const int64_t *start = g_hash_table_lookup(starts, name);
        if (log->full && start)
            log->messages.start = CLAMP(*start, log->messages.start, log->messages.end);
    }
}

int log_dir_load(struct log_dir *d, int64_t due_ms, GArray *found, char **ret_why)
{
    DIR *dir = listing_open(d->fd);
    struct dirent *e;
    int r = 0;

    if (!dir) {
        r = -errno;
        return explain(r, ret_why, "%s: cannot be read: %s", d->path, g_strerror(-r));
    }
    while ((e = listing_next(dir))) {
        if (!listing_is_directory(d->fd, e)) {
            load_link(d, e->d_name, found);
            continue;
        }
        int err = load_entry(d, e->d_name, due_ms, found);
        log_dir_alive(d);
        if (err < 0 && r == 0) {
            r = err;
            *ret_why = g_strdup_printf("%s/%s: cannot be loaded: %s", d->path, e->d_name, g_strerror(-r));
        }
    }
    if (r == 0 && errno) {
        r = -errno;
        *ret_why = g_strdup_printf("%s: cannot be read: %s", d->path, g_strerror(-r));
    }
    closedir(dir);
    if (d->full_log)
        move_starts(d, found);
    return r;
}

void found_logs_free(GArray *found)
{
    if (!found)
        return;
    for (guint i = 0; i < found->len; i++)
        g_free(g_array_index(found, struct found_log, i).topic);
    g_array_unref(found);
}
