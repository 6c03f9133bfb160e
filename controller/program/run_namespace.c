#include "controller/program/run_namespace.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <linux/keyctl.h>
#include <sched.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "fs/base/explain.h"
#include "fs/base/procfs.h"
#include "fs/fuse/mount.h"
#include "fs/fuse/mountpoint.h"

/* The ids of the two keyrings that can hold Kerberos tickets. A new user namespace gets its own, empty ones. Kerberos
 * also searches nested keyrings, so a link from each inner keyring to the outer one keeps the tickets visible. On a
 * kernel without keyrings, the keyctl calls below fail, and there are no tickets to keep. */
struct keyrings {
    long persistent, user;
};

/* Links both keyrings into the process keyring, because a process can later link only a keyring that it possesses. */
static struct keyrings possess_keyrings(void)
{
    struct keyrings k = {.persistent = syscall(SYS_keyctl, KEYCTL_GET_PERSISTENT, -1L, (long)KEY_SPEC_PROCESS_KEYRING),
            .user = syscall(SYS_keyctl, KEYCTL_GET_KEYRING_ID, (long)KEY_SPEC_USER_KEYRING, 1L)};
    syscall(SYS_keyctl, KEYCTL_LINK, (long)KEY_SPEC_USER_KEYRING, (long)KEY_SPEC_PROCESS_KEYRING);
    return k;
}

static void link_keyring(long outer, long inner)
{
    if (outer > 0 && inner > 0 && outer != inner)
        syscall(SYS_keyctl, KEYCTL_LINK, outer, inner);
}

/* Links each outer keyring into its inner one. The inner ones stay out of the process keyring, where they would replace
 * the outer ones of the same names. */
static void link_keyrings(struct keyrings outer)
{
    link_keyring(outer.persistent, syscall(SYS_keyctl, KEYCTL_GET_PERSISTENT, -1L, (long)KEY_SPEC_THREAD_KEYRING));
    link_keyring(outer.user, syscall(SYS_keyctl, KEYCTL_GET_KEYRING_ID, (long)KEY_SPEC_USER_KEYRING, 1L));
}

static bool write_file(const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    bool written = write(fd, text, strlen(text)) >= 0;
    int err = errno;
    close(fd);
    errno = err;
    return written;
}

/* Enters a new user and mount namespace. Returns 0 or an errno. The daemon keeps the capabilities that it gains there,
 * and the command loses them at its exec. */
static int enter_namespace(void)
{
    g_autofree char *uid_map = g_strdup_printf("%u %u 1", geteuid(), geteuid());
    g_autofree char *gid_map = g_strdup_printf("%u %u 1", getegid(), getegid());
    const struct keyrings outer = possess_keyrings();
    if (unshare(CLONE_NEWUSER | CLONE_NEWNS) < 0 || !write_file("/proc/self/setgroups", "deny") ||
            !write_file("/proc/self/uid_map", uid_map) || !write_file("/proc/self/gid_map", gid_map))
        return errno;
    link_keyrings(outer);
    return 0;
}

/* Returns which setting of this machine forbids a user namespace, or NULL if none is known to. */
static const char *find_namespace_ban(void)
{
    static const struct {
        const char *file, *value, *why;
    } bans[] = {
            {"/proc/sys/kernel/apparmor_restrict_unprivileged_userns", "1\n",
                    "AppArmor forbids it, because kernel.apparmor_restrict_unprivileged_userns is 1, as on Ubuntu "
                    "24.04"},
            {"/proc/sys/kernel/unprivileged_userns_clone", "0\n", "kernel.unprivileged_userns_clone is 0"},
            {"/proc/sys/user/max_user_namespaces", "0\n", "user.max_user_namespaces is 0"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(bans); i++) {
        g_autofree char *value = NULL;
        if (g_file_get_contents(bans[i].file, &value, NULL, NULL) && strcmp(value, bans[i].value) == 0)
            return bans[i].why;
    }
    return NULL;
}

/* Returns whether a mount here could be unmounted. fusermount3 mounts without /etc/mtab, but then refuses to unmount. A
 * process with CAP_SYS_ADMIN needs no fusermount3. For such a process, umount2() does not fail with EPERM. */
static bool could_unmount(const char *mountpoint)
{
    return access("/etc/mtab", R_OK) == 0 || umount2(mountpoint, UMOUNT_NOFOLLOW) == 0 || errno != EPERM;
}

int run_gain_right_to_mount(const char *mountpoint, bool *ret_entered, char **ret_why)
{
    bool can_unmount = could_unmount(mountpoint);
    if (can_unmount && mount_is_possible(mountpoint))
        return 0;
    if (!procfs_is_mounted())
        return explain(-EPERM, ret_why, "cannot mount as an ordinary user: " PROCFS_IS_MISSING "; " WITHOUT_FUSE);
    const char *ban = find_namespace_ban(); /* Look before unshare(), because a new namespace has its own limits. */
    int err = enter_namespace();
    *ret_entered = err == 0 && mount_is_possible(mountpoint);
    if (*ret_entered)
        return 0;
    const char *cause = ban ? ban : strerror(err != 0 ? err : EPERM);
    g_autofree char *helper = g_find_program_in_path(mountpoint_helper());
    if (helper && !can_unmount)
        return explain(-EPERM, ret_why,
                "cannot mount: fusermount3 cannot unmount without /etc/mtab, and a user namespace does not help (%s). "
                "As root, run `ln -s /proc/self/mounts /etc/mtab`; " WITHOUT_FUSE,
                cause);
    if (helper && mountpoint_is_forbidden(mountpoint))
        return explain(-EPERM, ret_why,
                "cannot mount on %s: " APPARMOR_PLACES ", and a user namespace does not help (%s). Unset "
                "XDG_RUNTIME_DIR and TMPDIR, so that the mount point is in /tmp",
                mountpoint, cause);
    return explain(-EPERM, ret_why,
            "cannot mount: fusermount3 is missing or not allowed to, and a user namespace does not help (%s). Install "
            "the package fuse3, or give a container --cap-add SYS_ADMIN; " WITHOUT_FUSE,
            cause);
}
