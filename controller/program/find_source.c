#include "controller/program/find_source.h"

#include <errno.h>
#include <unistd.h>
#include "controller/mount/state/for_commands.h"
#include "fs/base/explain.h"
#include "fs/store/tree_text.h"

static char *find_mount(const char *directory)
{
    g_auto(Mounted) m = mounted_by_directory(directory, MOUNTED_PATIENCE_MS);
    return m.mount && m.err != -ENOTCONN ? g_strdup(m.mount->mountpoint) : NULL;
}

static const char *take_node(void *arg, const char *path, struct bytes *data, const struct zstat *stat)
{
    const struct source_reader *reader = arg;
    reader->visit(reader->arg, path, data, stat);
    return NULL;
}

/* A read-only mount shares its store. Another user's daemon would refuse, and could also be an impostor. */
static int read_mount(const char *directory, node_visitor *visit, void *arg, char **ret_why)
{
    g_auto(Mounted) m = mounted_by_directory(directory, MOUNTED_PATIENCE_MS);
    if (!m.mount || m.mount->is_read_only || m.mount->user != geteuid())
        return -ENOTCONN;
    g_autoptr(GString) text = g_string_new(NULL);
    int rc = m.err < 0 ? m.err : mounted_file_read(m.mount, STORE_COPY_FILE, MOUNTED_PATIENCE_MS, text);
    if (rc < 0)
        return rc == -ENOTCONN ? rc : mounted_explain(&m, STORE_COPY_FILE, rc, ret_why);
    FILE *in = fmemopen(text->str, text->len, "r");
    if (!in)
        return -errno;
    rc = tree_text_read(in, take_node, &(struct source_reader){.visit = visit, .arg = arg}, ret_why);
    fclose(in);
    return rc;
}

/* If `*source` is a mount point, this replaces it with the path of the cluster directory, which is never freed. If that
 * directory was removed, the daemon's dump takes its place. */
static int follow_mountpoint(const char **source, char **ret_why)
{
    g_auto(Mounted) m = mounted_by_mountpoint(*source, MOUNTED_PATIENCE_MS);
    if (!m.mount)
        return 0;
    if (m.err == 0) {
        g_autofree char *dump = g_strconcat(m.mount->mountpoint, STORE_COPY_FILE, NULL);
        *source = g_intern_string(m.directory ? m.directory : dump);
        return 0;
    }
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
            .noautocreate = o->noautocreate,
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
            .read_mount = read_mount,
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
