#pragma once
/*
 * Finds the mount of a cluster directory, and the directory of a mount, for the commands that only read. They then read
 * files of that mount (mounted_file.h), among them those of state/for_commands.h.
 *
 * The mount table has only the name that the directory had at the start. So a daemon also locks one byte of its
 * directory, at the offset of the mount's device number. That lock moves with the directory, is not copied with it, and
 * ends with the daemon. Device numbers are reused, so the daemon is then asked which directory it has.
 */
#include "controller/program/mounted_file.h"
#include "controller/program/options.h"

/* How long a command waits for a daemon that does not respond. --status has its own time limit. */
enum { MOUNTED_PATIENCE_MS = 5000 };

struct mounted {
    struct mount_line *mount; /* NULL if there is none */
    /* 0 if the daemon has said which directory it serves. Otherwise it is -ENOENT for another kind of source, -ENOTCONN
     * for a dead daemon, or another error of mounted_file_read(). */
    int err;
    char *directory; /* the cluster directory's current path; NULL if it is unknown or unreachable */
    bool is_named;   /* The user gave the mount point as SOURCE. */
};

void mounted_clear(struct mounted *m);
typedef struct mounted Mounted;
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Mounted, mounted_clear)

/* Takes the lock described above, until the daemon exits. If that fails, commands find the mount by name. */
void mounted_lock_directory(const char *directory, const char *mountpoint);

/* Returns the mount of this cluster directory, whose path must be absolute and have no links. */
struct mounted mounted_by_directory(const char *directory, int64_t patience_ms);
/* Returns the mount at `path`, which is as the user has typed it. The mount may have any kind of source. */
struct mounted mounted_by_mountpoint(const char *path, int64_t patience_ms);

/* Returns 0 if --status or --cat can be answered with the mount's files, or else -errno with the reason. */
int mounted_check_use(const struct mounted *m, const struct options *o, char **ret_why);
/* Sets the reason why reading the mount's file `path` has failed with `err`, and returns `err`. */
int mounted_explain(const struct mounted *m, const char *path, int err, char **ret_why);
