#pragma once
/*
 * One log dir on the disk (kafka.log.LogManager). All work goes through descriptors opened at the start, never by path:
 * no symbolic link is followed and no mount point crossed, whatever somebody does to the names meanwhile.
 *
 * These functions block; a log dir belongs to its disk worker's thread (disk_worker.h). Errors are -errno; with
 * `ret_why` one line that names the entry (to be freed).
 */
#include <glib.h>
#include <stdbool.h>
#include <sys/types.h>
#include "controller/kafka/disk_batch.h"
#include "controller/kafka/full_logs.h"

struct log_dir {
    char *path; /* as configured, absolute */
    int fd, lock_fd;
    dev_t dev;
    ino_t ino;
    uid_t uid;
    gid_t gid;
    bool use_topic_ids;        /* IBP >= 2.8 */
    bool keep;                 /* -o adopt: nothing here is changed but the logs of deleted topics */
    char *full_log;            /* the directory of a log that holds messages, NULL: none does */
    GHashTable *futures;       /* "topic-partition" -> name of its `-future` directory */
    GArray *doomed;            /* struct doomed_log: renamed to `-delete`, to be removed later */
    _Atomic int64_t *alive_ms; /* set by long work whenever the disk has answered (monotonic); NULL: nobody asks */
};
struct doomed_log {
    char *name;     /* owned */
    int64_t due_ms; /* monotonic */
};

/* ---- log_dir.c ---- */
/* Makes the directory if it is missing (and fsyncs its parent), and opens it. */
int log_dir_open(const char *path, bool use_topic_ids, struct log_dir **ret, char **ret_why);
/* Kafka's `.lock`: -EBUSY if another process, or another broker of this one, has it. */
int log_dir_lock(struct log_dir *d, char **ret_why);
/* Is what lies at the path still the directory that was opened? -ESTALE, or what stat() said, but for ENOMEM: 0. */
int log_dir_check(const struct log_dir *d, char **ret_why);
/* -EINVAL names a directory that Kafka would refuse to start with; nothing is touched. */
int log_dir_check_names(const struct log_dir *d, char **ret_why);
/* Is the directory of this replica there? */
bool log_dir_has(const struct log_dir *d, const char *name);
/* Releases the lock; NULL is fine. */
void log_dir_close(struct log_dir *d);
/* A child directory, opened without following links or crossing mounts: -ELOOP, -EXDEV (a mount point), -EAGAIN (moved
 * away each time), -ENOTDIR, -ENOENT, ... */
int log_dir_open_child(int fd, const char *name);
/* Gives a new entry to the log dir's owner if root has created it: Kafka could not write to it otherwise. */
void log_dir_set_owner(const struct log_dir *d, int fd);
/* Creates a file in the log dir or in a child, with that owner. A descriptor, -EEXIST, ... */
int log_dir_create_file(const struct log_dir *d, int dir_fd, const char *name, int flags);
/* Does this error mean that the disk is bad, or only that one entry could not be treated? */
bool log_dir_error_is_fatal(int err);
/* The disk has answered. */
void log_dir_alive(struct log_dir *d);

/* ---- log_load.c ---- */
struct found_log {
    char *topic; /* owned */
    int32_t partition;
    char topic_id[23];
    bool future, torn;
    bool full; /* it holds messages, or has held some */
    struct full_log messages;
};
/* Looks at everything in the log dir, and changes nothing: appends the replicas to `found` (of struct found_log), and
 * dooms `-delete` directories, due at `due_ms`. An error means that the log dir cannot be used; what could be read is
 * in `found` all the same. */
int log_dir_load(struct log_dir *d, int64_t due_ms, GArray *found, char **ret_why);
void found_logs_free(GArray *found);
/* The topic id in a replica's directory, "" if it has none. -EINVAL: the file is no partition.metadata. */
int log_read_topic_id(int fd, char ret[23]);
/* What the segments in a replica's directory are. */
struct log_segments {
    bool any;            /* there is one */
    bool full;           /* one has records, or an offset that says that there were some */
    int64_t size;        /* of all */
    int64_t first, last; /* their first offsets */
};
int log_look_at_segments(int fd, struct log_segments *ret);

/* ---- log_offsets.c ---- */
/* The offset behind the last message of a log, whose last segment begins at `base`. `dir`: the replica's directory. */
int64_t log_end_offset(int dir, int64_t base);
/* The leader epoch of the log's first offset, -1: not known. */
int32_t log_start_epoch(int dir, int64_t start);

/* ---- log_create.c ---- */
/* The names of the files it makes; ends with NULL. */
extern const char *const log_file_names[];
/* DISK_CREATE of one task. */
int log_create(struct log_dir *d, struct log_task *task);

/* ---- log_delete.c ---- */
/* DISK_DELETE of one task, without the fsync. With `delay_ms` the directory is doomed, else removed at once. After
 * an error it has its own name again. `*ret_fatal`: the error means that the whole log dir is to go offline. */
int log_delete(struct log_dir *d, struct log_task *task, int64_t now_ms, int64_t delay_ms, bool *ret_fatal);
/* When something that is doomed now is due. A delay may be as long as a number can be. */
int64_t log_due_ms(int64_t now_ms, int64_t delay_ms);
/* A `-delete` directory cannot be removed. `why` is a static text. `is_fatal` is as for log_delete(). */
typedef void removal_failure(void *arg, const char *entry, const char *why, bool is_fatal);
/* Removes the doomed directories that are due; returns when the next one is (monotonic ms), -1: none. What cannot be
 * removed is said, and left for the next start. */
int64_t log_remove_doomed(struct log_dir *d, int64_t now_ms, removal_failure *failed, void *arg);
/* Reports the doomed directories whose removal is bound to fail, such as those with a mount point. It changes nothing.
 */
void log_check_doomed(struct log_dir *d, removal_failure *failed, void *arg);

/* ---- checkpoint.c ---- */
/* Takes the lines of these logs (a set of char * "topic partition") out of Kafka's offset checkpoint files. The others
 * stay as they are. */
int checkpoints_forget(struct log_dir *d, GHashTable *logs);
/* What a checkpoint file says: char * "topic partition" -> int64_t *. Empty if it cannot be read. */
GHashTable *checkpoint_read(const struct log_dir *d, const char *name);

/* All of it, however often that takes. */
int log_dir_write_all(int fd, const char *text, size_t len);
/* Writes `<name>.tmp`, fsyncs, renames. */
int log_dir_write_file(struct log_dir *d, const char *name, const char *text, size_t len);
/* The whole of a small regular file below `fd`; -EFBIG above 64 MiB; -EINVAL if it is none. */
int log_dir_read_file(int fd, const char *name, GString **ret);
