#pragma once
/* Is the mount point fit to be mounted on? */
#include <glib.h>
#include <stdbool.h>
#include <sys/types.h>

#define WITHOUT_FUSE "--cat reads files without a mount"
#define APPARMOR_PLACES "AppArmor lets fusermount3 mount only below your home directory, /mnt, /media or /tmp"

/* The absolute path without links; the last component may be a dead mount, which does not answer. To be freed; NULL
 * with errno. */
char *mountpoint_resolve(const char *path);
/* Detaches dead kafkafs mounts from `mountpoint` (absolute, without links). 0, or -errno with one line: a live one is
 * in the way, it is no directory, it is not empty. */
int mountpoint_prepare(const char *mountpoint, char **ret_why);
/* Only the first part of that. */
int mountpoint_detach_dead(const char *mountpoint, char **ret_why);
/* Detaches whatever is mounted on top of `mountpoint`. Returns 0 or -errno. */
int mountpoint_detach(const char *mountpoint);
/* Returns the device number of the filesystem at `path`, or 0. It sends no request to a FUSE daemon. */
dev_t mountpoint_device(const char *path);
/* Returns a path that leads to the mount of this device: `first_place`, or where the mount was moved to. It is NULL if
 * the mount is detached or covered. The caller frees it. */
char *mountpoint_locate(dev_t device, const char *first_place);

/* A line of /proc/self/mountinfo (proc(5)), unescaped. */
struct mount_line {
    char *minor, *mountpoint, *source;
    uid_t user; /* who has mounted it */
    bool is_read_only;
};
typedef struct mount_line MountLine;
void mount_line_free(struct mount_line *l);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MountLine, mount_line_free)
/* Returns the kafkafs mounts that no other mount on the same mount point hides, the newest first. */
GPtrArray *mounts_list(void);
/* Returns the one at `mountpoint`, or NULL. */
struct mount_line *mounts_find(const char *mountpoint);
/* The minor device number of the kafkafs mount on top of `mountpoint`, as text (FUSE's connection number), or NULL. To
 * be freed. */
char *mounted_minor(const char *mountpoint);
/* The name of the program that mounts and unmounts for users other than root; it may not be installed. It is
 * fusermount3, but the static file uses fusermount if PATH has only that. */
const char *mountpoint_helper(void);
/* Returns 0 if this user can open /dev/fuse, or else -errno with the cause and its remedy. */
int mountpoint_check_device(char **ret_why);
/* Returns whether this user needs fusermount3, and AppArmor's profile for that program forbids this mount point. */
bool mountpoint_is_forbidden(const char *mountpoint);
/* Returns why a mount has failed, with advice that fits this machine. `said` is libfuse's message. The caller frees the
 * result. */
char *mountpoint_explain_failure(const char *mountpoint, const char *said);
