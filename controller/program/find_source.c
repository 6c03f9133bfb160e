#include "controller/program/find_source.h"

#include <errno.h>
#include "controller/state/for_commands.h"
#include "fs/base/explain.h"

static char *find_mount(const char *directory, int *ret_copy)
{
    g_auto(Mounted) m = mounted_by_directory(directory, MOUNTED_PATIENCE_MS);
    if (!m.mount || m.err == -ENOTCONN)
        return NULL;
    if (ret_copy && m.directory)
        *ret_copy = mounted_file_copy(m.mount, STORE_COPY_FILE, MOUNTED_PATIENCE_MS);
    return g_strdup(m.mount->mountpoint);
}

/* If `*source` is a mount point, this replaces it with the path of the cluster directory, which is never freed. */
static int follow_mountpoint(const char **source, char **ret_why)
{
    g_auto(Mounted) m = mounted_by_mountpoint(*source, MOUNTED_PATIENCE_MS);
    if (m.directory)
        *source = g_intern_string(m.directory);
    if (!m.mount || m.directory)
        return 0;
    if (m.err == 0)
        return explain(-ENOENT, ret_why, "%s: its cluster directory %s was removed, or cannot be reached from here",
                *source, m.mount->source);
    if (m.err == -ENOENT)
        return explain(-EINVAL, ret_why,
                "%s is a mount of %s, and its daemon cannot serve this command: name that source", *source,
                m.mount->source);
    if (m.err == -EHOSTDOWN)
        return explain(m.err, ret_why, "%s: its daemon does not respond", *source);
    return explain(m.err, ret_why, "%s: %s", *source, g_strerror(-m.err));
}

int find_source(const struct options *o, struct source *ret, char **ret_why)
{
    bool mounts = o->command == COMMAND_MOUNT || o->command == COMMAND_RUN || o->command == COMMAND_CAT ||
                  o->command == COMMAND_STATUS || command_uses_repository(o->command);
    struct source_options options = {
            .source = o->source,
            .use = mounts                       ? SOURCE_MOUNT
                   : o->command == COMMAND_LOAD ? SOURCE_LOAD
                                                : SOURCE_READ,
            .read_only = o->read_only,
            .write = o->write,
            .adopt = o->adopt,
            .norepair = o->norepair,
            .autocreate = o->autocreate || o->noautocreate,
            .raw = o->raw,
            .broker_files = o->broker_files->len > 0,
            .broker_paths = o->broker_files,
            .chroot = o->chroot,
            .brokers = o->brokers > 0,
            .zk_tls_file = o->zk_tls_file,
            .zk_auth_file = o->zk_auth_file,
            .command_config = o->command_config,
            .listener = o->listener,
            .token_command = o->token_command,
            .cluster_id = o->cluster_id,
            .detour = &o->detour,
            .refresh_ms = o->refresh_ms,
            .find_mount = find_mount,
    };
    *ret = (struct source){0};
    int rc = options.use == SOURCE_READ ? follow_mountpoint(&options.source, ret_why) : 0;
    return rc < 0 ? rc : source_find(&options, ret, ret_why);
}

int find_source_or_mount(
        const struct options *o, int64_t patience_ms, struct source *ret, struct mounted *ret_mounted, char **ret_why)
{
    *ret_mounted = mounted_by_mountpoint(o->source, patience_ms);
    if (ret_mounted->mount)
        return 0;
    int rc = find_source(o, ret, ret_why);
    if (rc == 0 && ret->kind.is_cluster_dir)
        *ret_mounted = mounted_by_directory(ret->name, patience_ms);
    return rc;
}
