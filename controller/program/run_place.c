#include "controller/program/run_place.h"

#include <errno.h>
#include <glib.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "fs/base/explain.h"
#include "fs/fuse/mountpoint.h"

static char *directory_name(const char *text)
{
    enum { MAX_LEN = 100 };
    g_autofree char *name = g_strcanon(g_strdup(text), G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "._-", '-');
    const char *start = name + strspn(name, ".-");
    return g_strndup(*start ? start : "cluster", MAX_LEN);
}

char *run_place_name(const char *source)
{
    const char *servers = g_path_is_absolute(source) ? NULL : strstr(source, "://");
    g_autofree char *name = NULL;
    if (servers)
        name = g_strndup(servers + strlen("://"), strcspn(servers + strlen("://"), ",/"));
    else
        name = g_path_get_basename(source);
    return directory_name(name);
}

/* Prefers the user's runtime directory to /tmp, where a script that empties /tmp would descend into the mount. */
static const char *choose_parent(void)
{
    const char *runtime = getenv("XDG_RUNTIME_DIR");
    struct stat st;
    bool is_own = runtime && g_path_is_absolute(runtime) && stat(runtime, &st) == 0 && st.st_uid == geteuid();
    return is_own && access(runtime, W_OK) == 0 ? runtime : g_get_tmp_dir();
}

int run_place_make(const char *source, const char *given_name, bool is_shared, char **ret_mountpoint, char **ret_why)
{
    int rc = mountpoint_check_device(ret_why);
    if (rc < 0)
        return rc;
    const char *parent = choose_parent();
    g_autofree char *real = mountpoint_resolve(parent);
    g_autofree char *name = given_name ? directory_name(given_name) : run_place_name(source);
    g_autofree char *outer = real ? g_build_filename(real, "kafkafs.XXXXXX", NULL) : NULL;
    if (!outer || !mkdtemp(outer)) {
        rc = -errno;
        return explain(rc, ret_why, "cannot create a mount point in %s: %s; set TMPDIR", parent, strerror(-rc));
    }
    *ret_mountpoint = g_build_filename(outer, name, NULL);
    if (mkdir(*ret_mountpoint, 0700) < 0 || chmod(outer, is_shared ? 0711 : 0700) < 0) {
        rc = -errno;
        return explain(rc, ret_why, "cannot create %s: %s", *ret_mountpoint, strerror(-rc));
    }
    return 0;
}

void run_place_remove(const char *mountpoint)
{
    g_autofree char *outer = g_path_get_dirname(mountpoint), *why = NULL;
    mountpoint_detach_dead(mountpoint, &why);
    rmdir(mountpoint);
    rmdir(outer);
}
