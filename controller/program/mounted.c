#include "controller/program/mounted.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "controller/mount/state/for_commands.h"
#include "fs/base/explain.h"
#include "fs/store/local/local.h"

/* The shorter timeout for a mount whose store has no writer. The request then only tests if the daemon is dead. */
enum { IDLE_PATIENCE_MS = 1000 };

void mounted_clear(struct mounted *m)
{
    mount_line_free(m->mount);
    g_free(m->directory);
    *m = (struct mounted){0};
}

static struct flock lock_for_mount(const char *minor, short type)
{
    return (struct flock){
            .l_type = type, .l_whence = SEEK_SET, .l_start = g_ascii_strtoll(minor, NULL, 10), .l_len = 1};
}

void mounted_lock_directory(const char *directory, const char *mountpoint)
{
    g_autofree char *minor = mounted_minor(mountpoint);
    int fd = minor ? open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    if (fd < 0)
        return;
    struct flock lock = lock_for_mount(minor, F_RDLCK);
    if (fcntl(fd, F_OFD_SETLK, &lock) < 0)
        close(fd);
}

static bool is_locked_by_mount(const char *directory, const struct mount_line *mount)
{
    int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return false;
    struct flock lock = lock_for_mount(mount->minor, F_WRLCK);
    bool is_locked = fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    close(fd);
    return is_locked;
}

static bool has_identity(const char *directory, const char *identity)
{
    struct stat st;
    g_autofree char *actual = stat(directory, &st) == 0 ? directory_identity(&st) : NULL;
    return g_strcmp0(actual, identity) == 0;
}

/* Asks the mount's daemon which cluster directory it serves. The result owns `mount`. Its `directory` is set only if
 * that directory is found at `seen_at`, or, if `seen_at` is NULL, at the path that the daemon reports. */
static struct mounted ask_for_directory(struct mount_line *mount, const char *seen_at, int64_t patience_ms)
{
    g_autoptr(GString) identity = g_string_new(NULL);
    struct mounted m = {.mount = mount, .err = mounted_file_read(mount, DIRECTORY_FILE, patience_ms, identity)};
    char *path = m.err == 0 ? strchr(identity->str, '\n') : NULL;
    if (!path)
        return m;
    *path++ = '\0';
    if (has_identity(seen_at ? seen_at : path, identity->str))
        m.directory = g_strdup(seen_at ? seen_at : path);
    return m;
}

/* Returns whether the mount's user may be the store's daemon, which runs as root or as the store's owner. The name of a
 * mount proves nothing, because any user can give a mount any name. */
static bool may_be_daemon_of_store(const struct mount_line *mount, const char *metadata)
{
    struct stat st;
    return mount->user == 0 || stat(metadata, &st) < 0 || st.st_uid == mount->user;
}

struct mounted mounted_by_directory(const char *directory, int64_t patience_ms)
{
    g_autofree char *metadata = g_build_filename(directory, "metadata", NULL);
    g_autoptr(GPtrArray) mounts = mounts_list();
    struct mounted best = {0};
    for (guint i = 0; i < mounts->len && !best.directory; i++) {
        const struct mount_line *mount = mounts->pdata[i];
        bool has_lock = is_locked_by_mount(directory, mount), has_name = strcmp(mount->source, directory) == 0;
        if ((!has_lock && !has_name) || !may_be_daemon_of_store(mount, metadata))
            continue;
        bool is_idle = !has_lock && !mount->is_read_only && store_is_idle(metadata);
        g_auto(Mounted) m = ask_for_directory(
                g_steal_pointer(&mounts->pdata[i]), directory, is_idle ? IDLE_PATIENCE_MS : patience_ms);
        /* If the daemon has not said which directory it serves, accept its mount as long as the store is in use. */
        bool is_likely = m.err != 0 && m.err != -ENOENT && !is_idle;
        bool is_better = !best.mount || best.err == -ENOTCONN;
        if (m.directory || (is_better && (is_likely || m.err == -ENOTCONN))) {
            const struct mounted worse = best;
            best = m;
            m = worse;
        }
    }
    return best;
}

struct mounted mounted_by_mountpoint(const char *path, int64_t patience_ms)
{
    /* Trailing slashes are removed, because they would make realpath() send a request to the daemon. */
    g_autofree char *name = g_strdup(path);
    for (size_t len = strlen(name); len > 1 && name[len - 1] == '/'; len--)
        name[len - 1] = '\0';
    g_autofree char *mountpoint = mountpoint_resolve(name);
    struct mount_line *mount = mountpoint ? mounts_find(mountpoint) : NULL;
    struct mounted m = mount ? ask_for_directory(mount, NULL, patience_ms) : (struct mounted){0};
    m.is_named = mount != NULL;
    return m;
}

int mounted_explain(const struct mounted *m, const char *path, int err, char **ret_why)
{
    const char *mountpoint = m->mount->mountpoint;
    if (err == -EHOSTDOWN)
        return explain(err, ret_why, "its daemon, which has mounted %s, does not respond", mountpoint);
    if (err == -ETIME)
        return explain(err, ret_why, "%s%s was not read within the time limit", mountpoint, path);
    return explain(err, ret_why, "%s%s: %s", mountpoint, path, strerror(-err));
}

/* Returns the name of a command-line option in `o` that would change what the files show, or NULL if there is none. A
 * mount that is already running cannot apply such an option. */
static const char *find_option_of_mount(const struct options *o)
{
    if (o->cluster_id)
        return "-o cluster_id";
    if (o->chroot)
        return "--chroot";
    if (o->refresh_ms >= 0)
        return "-o refresh";
    return o->raw && o->command == COMMAND_CAT ? "-o raw" : NULL;
}

int mounted_check_use(const struct mounted *m, const struct options *o, char **ret_why)
{
    const char *name = m->is_named ? m->mount->source : o->source;
    if (o->ignore || o->max_lag_ms >= 0)
        return explain(-EINVAL, ret_why,
                "%s is mounted at %s, and that mount gives the verdict: pass --ignore and -o max_lag to it", name,
                m->mount->mountpoint);
    const char *option = find_option_of_mount(o);
    if (option)
        return explain(-EINVAL, ret_why, "%s is mounted at %s, and that mount shows the files: pass %s to it", name,
                m->mount->mountpoint, option);
    return m->err == -EHOSTDOWN ? mounted_explain(m, "", m->err, ret_why) : 0;
}
