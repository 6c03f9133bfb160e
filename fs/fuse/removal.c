#include "fs/fuse/removal.h"

#include <errno.h>
#include "fs/fuse/caller.h"
#include "fs/fuse/callers/programs.h"
#include "fs/fuse/refusal.h"
#include "fs/tree/path.h"

/* What one process may not remove. */
struct ban {
    struct process process;
    bool everything;
    GHashTable *paths;
    GHashTable *arguments; /* caller_argument_names(); NULL until they are needed */
    int64_t expires_us;    /* of the callers that cannot be identified */
};

static void ban_free(void *p)
{
    struct ban *ban = p;
    g_hash_table_unref(ban->paths);
    g_clear_pointer(&ban->arguments, g_hash_table_unref);
    g_free(ban);
}

GHashTable *removal_bans_new(void)
{
    return g_hash_table_new_full(g_int_hash, g_int_equal, NULL, ban_free);
}

static gboolean ban_has_ended(void *pid, void *item, void *unused)
{
    const struct ban *ban = item;
    return ban->process.pid == 0 ? g_get_monotonic_time() > ban->expires_us : process_has_ended(ban->process);
}

/* Does the command line name each permanent directory in the root, as a glob does? */
static bool names_whole_root(fuse_req_t req)
{
    struct mount *m = mount_of(req);
    g_autoptr(GHashTable) arguments = caller_argument_names(req);
    g_autoptr(GPtrArray) names = mirror_children(m->mirror, "/");
    unsigned named = 0;
    for (guint i = 0; i < names->len; i++) {
        g_autofree char *path = path_join("/", names->pdata[i]);
        if (!policy_path_is(m->policy, path, PATH_PERMANENT) || !policy_path_is(m->policy, path, PATH_DIRECTORY))
            continue;
        if (!g_hash_table_contains(arguments, names->pdata[i]))
            return false;
        named++;
    }
    return named > 1;
}

static bool removes_root_in_name_order(fuse_req_t req)
{
    g_autofree char *program = caller_program(req);
    if (program_is(program, PROGRAM_RSYNC)) {
        g_autofree char *directory = caller_directory(req);
        return directory && path_is_under(mount_of(req)->config.mountpoint, directory);
    }
    return program_is(program, PROGRAM_RM) && names_whole_root(req);
}

static struct ban *ban_of(fuse_req_t req, struct process process)
{
    GHashTable *bans = mount_of(req)->bans;
    struct ban *ban = g_hash_table_lookup(bans, &process.pid);
    if (ban && (process.pid == 0 ? !ban_has_ended(NULL, ban, NULL) : process_equal(ban->process, process)))
        return ban;
    g_hash_table_foreach_remove(bans, ban_has_ended, NULL);
    ban = g_new0(struct ban, 1);
    ban->process = process;
    ban->everything = process.pid != 0 && removes_root_in_name_order(req);
    ban->paths = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_hash_table_replace(bans, &ban->process.pid, ban);
    return ban;
}

/* NULL: the caller cannot be identified. */
static struct ban *ban_of_caller(fuse_req_t req)
{
    struct process process = caller_process(req);
    return process.pid == 0 ? NULL : ban_of(req, process);
}

/* Other permanent files do not count: tar removes each file that it replaces. */
static bool shows_recursion(const struct policy *policy, const struct entry *entry)
{
    if (entry->type != ENTRY_NODE)
        return false;
    return entry->directory ? policy_path_is(policy, entry->path, PATH_PERMANENT)
                            : g_strv_contains(policy->sentinels, entry->path);
}

bool removal_refused(fuse_req_t req, const struct entry *entry)
{
    const struct policy *policy = mount_of(req)->policy;
    struct ban *ban = policy->guard ? ban_of_caller(req) : NULL;
    if (!ban)
        return false;
    if (ban->everything) {
        refuse(req, EPERM, entry->path,
                "process %d appears to be removing the mount recursively, so its removals are refused: unmount with "
                "fusermount3 -u first, or remove this entry with a separate rm",
                ban->process.pid);
        return true;
    }
    if (g_hash_table_contains(ban->paths, entry->path)) {
        refuse(req, EPERM, entry->path, "an editor may not remove the file that it saves: overwrite it, or use rm");
        return true;
    }
    ban->everything = shows_recursion(policy, entry); /* the policy refuses this one, with its own reason */
    return false;
}

unsigned removal_recursion(fuse_req_t req, const struct entry *entry)
{
    if (!mount_of(req)->policy->asks_recursion)
        return 0;
    struct ban *ban = ban_of_caller(req);
    unsigned depth = (unsigned)path_depth(entry->path);
    if (!ban) /* Any file may be part of a recursive removal, which would have emptied a directory first. */
        return entry->directory ? 0 : depth;
    if (!ban->arguments)
        ban->arguments = caller_argument_names(req);
    for (unsigned level = 1; level < depth; level++) {
        g_autofree char *name = path_component(entry->path, level - 1);
        if (g_hash_table_contains(ban->arguments, name))
            return depth - level;
    }
    return 0;
}

void removal_ban_path(fuse_req_t req, const char *path)
{
    struct ban *ban = ban_of_caller(req);
    if (ban)
        g_hash_table_add(ban->paths, g_strdup(path));
}

void removal_note_visit(fuse_req_t req, const char *path)
{
    enum { UNIDENTIFIED_SECONDS = 5 };
    struct ban *ban = ban_of(req, caller_process(req));
    ban->expires_us = g_get_monotonic_time() + UNIDENTIFIED_SECONDS * G_TIME_SPAN_SECOND;
    g_hash_table_add(ban->paths, g_strdup(path));
}

bool removal_has_visited(fuse_req_t req, const char *path)
{
    return g_hash_table_contains(ban_of(req, caller_process(req))->paths, path);
}
