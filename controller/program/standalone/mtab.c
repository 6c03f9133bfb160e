/* Makes lstat() report /etc/mtab as missing if it is a link, so that libfuse does not try to update it. A link needs no
 * update, but libfuse 3.17 would still run /bin/mount and /bin/umount for root, with options that only util-linux has.
 * The mount would then fail on a system with busybox. */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

int __real_lstat64(const char *path, struct stat64 *ret);
int __wrap_lstat64(const char *path, struct stat64 *ret);

int __wrap_lstat64(const char *path, struct stat64 *ret)
{
    int rc = __real_lstat64(path, ret);
    if (rc == 0 && S_ISLNK(ret->st_mode) && strcmp(path, "/etc/mtab") == 0) {
        errno = ENOENT;
        return -1;
    }
    return rc;
}
