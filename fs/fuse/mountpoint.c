#include "fs/fuse/mountpoint.h"
#include "fs/base/explain.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <unistd.h>
#include "fs/base/text.h"

#define TYPE "fuse.kafkafs"
#define PROBE_MS 5000

extern char **environ;

void mount_line_free(struct mount_line *l)
{
    if (!l)
        return;
    g_free(l->minor);
    g_free(l->mountpoint);
    g_free(l->source);
    g_free(l);
}

/* Returns NULL for a line that is not valid. */
static struct mount_line *parse(const char *text, bool *ret_is_ours)
{
    const char *rest = strstr(text, " - ");
    if (!rest)
        return NULL;
    g_auto(GStrv) fields = g_strsplit(text, " ", 6);
    g_auto(GStrv) tail = g_strsplit(rest + 3, " ", 3);
    if (g_strv_length(fields) < 6 || g_strv_length(tail) < 3)
        return NULL;
    const char *colon = strchr(fields[2], ':'), *user = strstr(tail[2], ",user_id=");
    if (!colon)
        return NULL;
    struct mount_line *l = g_new0(struct mount_line, 1);
    l->minor = g_strdup(colon + 1);
    l->mountpoint = g_strcompress(fields[4]);
    l->source = g_strcompress(tail[1]);
    l->is_read_only = g_str_has_prefix(tail[2], "ro,");
    l->user = user ? (uid_t)strtoul(user + strlen(",user_id="), NULL, 10) : 0;
    *ret_is_ours = strcmp(tail[0], TYPE) == 0;
    return l;
}

GPtrArray *mounts_list(void)
{
    GPtrArray *mounts = g_ptr_array_new_with_free_func((GDestroyNotify)mount_line_free);
    g_autofree char *text = NULL;
    if (!g_file_get_contents("/proc/self/mountinfo", &text, NULL, NULL))
        return mounts;
    g_auto(GStrv) lines = g_strsplit(text, "\n", -1);
    g_autoptr(GHashTable) seen = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    for (guint i = g_strv_length(lines); i-- > 0;) {
        bool is_ours = false;
        struct mount_line *l = parse(lines[i], &is_ours);
        bool is_on_top = l && g_hash_table_add(seen, g_strdup(l->mountpoint));
        if (is_on_top && is_ours)
            g_ptr_array_add(mounts, l);
        else
            mount_line_free(l);
    }
    return mounts;
}

struct mount_line *mounts_find(const char *mountpoint)
{
    g_autoptr(GPtrArray) mounts = mounts_list();
    for (guint i = 0; i < mounts->len; i++)
        if (strcmp(((struct mount_line *)mounts->pdata[i])->mountpoint, mountpoint) == 0)
            return g_ptr_array_steal_index(mounts, i);
    return NULL;
}

char *mounted_minor(const char *mountpoint)
{
    g_autoptr(MountLine) l = mounts_find(mountpoint);
    return l ? g_steal_pointer(&l->minor) : NULL;
}

/* Asks the mount itself, in a child, for it may never answer. Its errno, 0, or ETIMEDOUT. */
static int probe(const char *mountpoint)
{
    int fds[2];
    unsigned char err = ETIMEDOUT;
    if (pipe2(fds, O_CLOEXEC) < 0)
        return errno;
    pid_t pid = fork();
    if (pid == 0) {
        struct statfs st;
        err = statfs(mountpoint, &st) < 0 ? (unsigned char)errno : 0;
        _exit(write(fds[1], &err, 1) != 1);
    }
    close(fds[1]);
    struct pollfd p = {.fd = fds[0], .events = POLLIN};
    if (pid > 0 && poll(&p, 1, PROBE_MS) == 1 && read(fds[0], &err, 1) != 1)
        err = EIO;
    close(fds[0]);
    if (pid < 0)
        return EAGAIN;
    kill(pid, SIGKILL);
    waitpid(pid, NULL, 0);
    return err;
}

const char *mountpoint_helper(void)
{
#ifdef KAFKAFS_STANDALONE
    g_autofree char *current = g_find_program_in_path("fusermount3"), *old = g_find_program_in_path("fusermount");
    if (!current && old)
        return "fusermount";
#endif
    return "fusermount3";
}

int mountpoint_check_device(char **ret_why)
{
    enum { MISC_MAJOR = 10, FUSE_MINOR = 229 };
    struct stat st;
    int fd = open("/dev/fuse", O_RDWR | O_CLOEXEC);
    int err = fd < 0 || fstat(fd, &st) < 0 ? errno : 0;
    if (err == 0 && (!S_ISCHR(st.st_mode) || st.st_rdev != makedev(MISC_MAJOR, FUSE_MINOR)))
        err = ENODEV;
    if (fd >= 0)
        close(fd);
    if (err == 0)
        return 0;
    const char *remedy = "A container needs --device /dev/fuse";
    if (err == EACCES)
        remedy = "As root, run `chmod 666 /dev/fuse`";
    else if (err == ENOENT)
        remedy = "A container needs --device /dev/fuse, and any other machine `modprobe fuse`";
    return explain(-err, ret_why, "/dev/fuse: %s. %s; " WITHOUT_FUSE, strerror(err), remedy);
}

/* Only root can list the loaded profiles, so this goes by the file. Ubuntu enforces the profile. Debian ships it in
 * complain mode, which forbids nothing. */
static bool apparmor_confines_helper(void)
{
    g_autofree char *enabled = NULL, *profile = NULL;
    if (!g_file_get_contents("/sys/module/apparmor/parameters/enabled", &enabled, NULL, NULL) || enabled[0] != 'Y')
        return false;
    if (access("/etc/apparmor.d/disable/fusermount3", F_OK) == 0)
        return false;
    return g_file_get_contents("/etc/apparmor.d/fusermount3", &profile, NULL, NULL) && !strstr(profile, "complain");
}

bool mountpoint_is_forbidden(const char *mountpoint)
{
    static const char *const allowed[] = {"/home/", "/mnt/", "/media/", "/tmp/", "/run/user/"};
    g_autofree char *directory = g_strconcat(mountpoint, "/", NULL);
    for (size_t i = 0; i < G_N_ELEMENTS(allowed); i++)
        if (g_str_has_prefix(directory, allowed[i]))
            return false;
    return geteuid() != 0 && apparmor_confines_helper();
}

char *mountpoint_explain_failure(const char *mountpoint, const char *said)
{
    char *why = NULL;
    if (mountpoint_check_device(&why) < 0)
        return why;
    g_autofree char *helper = g_find_program_in_path(mountpoint_helper());
    if (!helper && geteuid() != 0)
        return g_strdup_printf(
                "%s (a user other than root needs fusermount3, from the package fuse3; " WITHOUT_FUSE ")", said);
    if (mountpoint_is_forbidden(mountpoint))
        return g_strdup_printf("%s (" APPARMOR_PLACES "; choose a mount point there)", said);
    return g_strdup_printf("%s (a container needs --cap-add SYS_ADMIN; " WITHOUT_FUSE ")", said);
}

int mountpoint_detach(const char *mountpoint)
{
    if (umount2(mountpoint, MNT_DETACH | UMOUNT_NOFOLLOW) == 0)
        return 0;
    if (geteuid() == 0)
        return -errno;
    const char *const argv[] = {mountpoint_helper(), "-u", "-q", "-z", "--", mountpoint, NULL};
    pid_t pid;
    int status, rc = posix_spawnp(&pid, argv[0], NULL, NULL, (char *const *)argv, environ);
    if (rc != 0)
        return -rc;
    return waitpid(pid, &status, 0) == pid && status == 0 ? 0 : -EPERM;
}

int mountpoint_detach_dead(const char *mountpoint, char **ret_why)
{
    for (;;) {
        g_autofree char *minor = mounted_minor(mountpoint);
        if (!minor)
            return 0;
        int err = probe(mountpoint);
        g_autofree char *word = text_shell_word(mountpoint);
        if (err == ETIMEDOUT)
            return explain(-EBUSY, ret_why, "%s: kafkafs is already mounted there, and is not responding", mountpoint);
        if (err != ENOTCONN && err != ECONNABORTED)
            return explain(-EBUSY, ret_why, "%s: kafkafs is already mounted there; to use that mount: cd %s",
                    mountpoint, word);
        int rc = mountpoint_detach(mountpoint);
        if (rc < 0)
            return explain(rc, ret_why, "%s: cannot detach the dead mount: %s", mountpoint, strerror(-rc));
    }
}

dev_t mountpoint_device(const char *path)
{
    struct statx st;
    int rc = statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC, 0, &st);
    return rc < 0 ? 0 : makedev(st.stx_dev_major, st.stx_dev_minor);
}

char *mountpoint_locate(dev_t device, const char *first_place)
{
    if (device != 0 && mountpoint_device(first_place) == device)
        return g_strdup(first_place);
    g_autoptr(GPtrArray) mounts = mounts_list();
    for (guint i = 0; i < mounts->len; i++) {
        struct mount_line *l = mounts->pdata[i];
        if (makedev(0, strtoul(l->minor, NULL, 10)) == device && mountpoint_device(l->mountpoint) == device)
            return g_steal_pointer(&l->mountpoint);
    }
    return NULL;
}

static int check_directory(const char *mountpoint, char **ret_why)
{
    DIR *dir = opendir(mountpoint);
    if (!dir) {
        int rc = -errno;
        return explain(rc, ret_why, "mount point %s: %s", mountpoint, strerror(-rc));
    }
    const struct dirent *e;
    bool empty = true;
    while (empty && (e = readdir(dir)))
        empty = strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0;
    closedir(dir);
    if (empty)
        return 0;
    return explain(-ENOTEMPTY, ret_why, "mount point %s is not empty; use an empty directory", mountpoint);
}

char *mountpoint_resolve(const char *path)
{
    char *real = realpath(path, NULL);
    if (!real && errno == ENOTCONN) {
        g_autofree char *dir = g_path_get_dirname(path), *base = g_path_get_basename(path);
        char *real_dir = realpath(dir, NULL);
        char *joined = real_dir ? g_build_filename(real_dir, base, NULL) : NULL;
        free(real_dir);
        return joined;
    }
    char *copy = g_strdup(real);
    free(real);
    return copy;
}

int mountpoint_prepare(const char *mountpoint, char **ret_why)
{
    int rc = mountpoint_detach_dead(mountpoint, ret_why);
    return rc < 0 ? rc : check_directory(mountpoint, ret_why);
}
