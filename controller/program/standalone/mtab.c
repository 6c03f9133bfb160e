/* If /etc/mtab is a link, there is no table to update. libfuse 3.17 runs /bin/mount and /bin/umount for root all the
 * same, with options that only those of util-linux have, so it could not mount on a system with busybox. It leaves a
 * missing /etc/mtab alone, so this reports the link as missing. */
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
