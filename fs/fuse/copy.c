#include "fs/fuse/copy.h"

#include <errno.h>
#include <string.h>
#include "fs/fuse/caller.h"
#include "fs/fuse/callers/programs.h"
#include "fs/fuse/name.h"
#include "fs/fuse/refusal.h"
#include "fs/tree/path.h"

#define LATEST 64
#define ENOUGH_LOOKS 8

/* A thread that uses, creates or removes files which the cluster keeps. */
struct client {
    pid_t pid;
    unsigned looks; /* lookups since it last created or removed a file */
    uint64_t taken; /* number of the last file that it could not create, since it is there */
    bool removed;   /* it has then removed that file */
};

struct copies {
    struct client clients[LATEST];
    uint64_t hidden[LATEST]; /* numbers of nodes that a lookup has not shown */
    unsigned next_client, next_hidden;
};

struct copies *copies_new(void)
{
    return g_new0(struct copies, 1);
}

/* ---- who has made a directory ---- */

void copy_made(fuse_req_t req, struct inode *directory)
{
    struct znode *n = inode_node(mount_of(req)->inodes, directory);
    if (n)
        znode_set_maker(n, fuse_req_ctx(req)->pid);
    znode_unref(n);
}

static bool made_by_caller(fuse_req_t req, const char *path)
{
    struct mirror *mirror = mount_of(req)->mirror;
    mirror_rdlock(mirror);
    const struct znode *n = mirror_find(mirror, path);
    pid_t maker = n ? znode_maker(n) : 0;
    mirror_unlock(mirror);
    return maker != 0 && caller_is(req, maker);
}

static bool is_kept(const struct mount *m, const char *path, bool data)
{
    return !m->raw && policy_path_is(m->policy, path, data ? PATH_DATA_KEPT : PATH_KEPT);
}

static bool entry_is_kept(const struct mount *m, const struct entry *entry)
{
    return (entry->type == ENTRY_NODE || entry->type == ENTRY_DATA) &&
           is_kept(m, entry->path, entry->type == ENTRY_DATA);
}

/* Has the caller made this directory, and those above it up to the first that the cluster does not keep by itself? */
static bool made_all(fuse_req_t req, const char *path)
{
    if (!made_by_caller(req, path))
        return false;
    g_autofree char *above = is_kept(mount_of(req), path, false) ? path_parent(path) : NULL;
    return !above || made_all(req, above);
}

bool copy_makes(fuse_req_t req, const struct entry *entry)
{
    if (!entry_is_kept(mount_of(req), entry))
        return false;
    g_autofree char *directory = entry->type == ENTRY_DATA ? g_strdup(entry->path) : path_parent(entry->path);
    return made_all(req, directory) && !(entry->directory && made_by_caller(req, entry->path));
}

/* The kernel gives the EEXIST itself, after a lookup, so this is the last request that is known to belong to a copy. */
void copy_warn_if_unseen(fuse_req_t req, const struct entry *directory, mode_t mode)
{
    const struct mount *m = mount_of(req);
    if (fuse_req_ctx(req)->pid != 0 || !mode_may_be_copied(mode) || !is_kept(m, directory->path, true))
        return;
    g_autofree char *path = g_strconcat(m->config.mountpoint, directory->path, "/" NAME_DATA, NULL);
    g_autofree char *quoted = g_shell_quote(path);
    journal_error(m->errors, 0, directory->path,
            "created by a process outside the daemon's PID namespace, where a recursive copy fails (\"File exists\") "
            "on the entries that the cluster creates itself; copy only the assignment: cp SOURCE/" NAME_DATA " %s",
            quoted);
}

/* ---- who replaces a file ---- */

static struct client *client_of(fuse_req_t req)
{
    struct copies *c = mount_of(req)->copies;
    pid_t pid = fuse_req_ctx(req)->pid;
    for (size_t i = 0; i < LATEST; i++)
        if (c->clients[i].pid == pid)
            return &c->clients[i];
    struct client *client = &c->clients[c->next_client++ % LATEST];
    *client = (struct client){.pid = pid};
    return client;
}

/* Of a file that is there. */
static uint64_t number_of(const struct entry *entry)
{
    return znode_ino(entry->node) + (entry->type == ENTRY_DATA);
}

static bool was_taken(const struct client *c, const struct entry *entry)
{
    return entry->exists && entry->node && c->taken == number_of(entry);
}

bool copy_replaces(fuse_req_t req, const struct entry *entry)
{
    struct client *c = client_of(req);
    c->looks = 0;
    c->removed = was_taken(c, entry);
    return c->removed;
}

bool copy_has_replaced(fuse_req_t req, const struct entry *entry)
{
    struct client *c = client_of(req);
    bool replaced = c->removed && was_taken(c, entry);
    *c = (struct client){.pid = c->pid};
    return replaced;
}

/* ---- lookups ---- */

/* Nobody knows what the lookup is for. The first one is taken for a creation, all later ones for a use. */
static bool is_first(struct copies *c, uint64_t ino)
{
    for (size_t i = 0; i < LATEST; i++)
        if (c->hidden[i] == ino)
            return false;
    c->hidden[c->next_hidden++ % LATEST] = ino;
    return true;
}

void copy_closed(struct mount *m, struct inode *file)
{
    struct znode *n = inode_node(m->inodes, file);
    g_autofree char *path = n ? znode_path(n) : NULL;
    if (n && is_kept(m, path, inode_is_data(file)))
        (void)is_first(m->copies, znode_ino(n) + inode_is_data(file));
    znode_unref(n);
}

bool copy_hides(fuse_req_t req, const struct entry *entry)
{
    if (!entry_is_kept(mount_of(req), entry))
        return false;
    bool makes = copy_makes(req, entry);
    struct client *c = client_of(req);
    if (!makes && (entry->directory || c->looks >= ENOUGH_LOOKS)) /* to ask takes longer than the lookup */
        return false;
    enum purpose purpose = caller_purpose(req);
    if (purpose != PURPOSE_MAKE) {
        c->looks++;
        return makes && purpose == PURPOSE_UNKNOWN && is_first(mount_of(req)->copies, number_of(entry));
    }
    if (makes || (c->removed && was_taken(c, entry)))
        return true;
    c->taken = number_of(entry);
    c->removed = false;
    return false;
}

/* ---- what a value is made from ---- */

/* The last two names of a path, with the slashes before them; of a shorter path all of it. */
static const char *tail(const char *path)
{
    const char *end = path + strlen(path);
    for (int names = 0; end > path && names < 2; names += *end == '/')
        end--;
    return end;
}

bool copy_has_source(fuse_req_t req, const char *path, bool data)
{
    const struct mount *m = mount_of(req);
    if (!is_kept(m, path, data) || (data && !made_by_caller(req, path)))
        return false;
    g_autofree char *itself = g_strconcat(m->config.mountpoint, path, data ? "/" NAME_DATA : NULL, NULL);
    return caller_has_open(req, data ? "/" NAME_DATA : tail(path), itself);
}

/* ---- delete markers ---- */

/* A marker is shown without the owner's write bit, and a copy keeps that mode. */
static bool is_copied_mode(fuse_req_t req, mode_t mode)
{
    if (!(mode & S_IWUSR))
        return true;
    if (!mode_may_be_copied(mode))
        return false;
    g_autofree char *program = caller_program(req);
    return !program || program_is(program, PROGRAM_COPIER) || program_is(program, PROGRAM_BUSYBOX);
}

/* Python sets the mode of a copy afterwards. But while it copies a file, it has the original open. */
static bool has_original_open(fuse_req_t req, const char *path)
{
    g_autofree char *itself = g_strconcat(mount_of(req)->config.mountpoint, path, NULL);
    return caller_has_open(req, tail(path), itself);
}

bool copy_refuses_marker(fuse_req_t req, const struct entry *entry, mode_t mode)
{
    const struct policy *policy = mount_of(req)->policy;
    if (!policy->guard || entry->node || !policy_path_is(policy, entry->path, PATH_MARKER))
        return false;
    if (!is_copied_mode(req, mode) && !(S_ISREG(mode) && has_original_open(req, entry->path)))
        return false;
    g_autofree char *quoted = g_shell_quote(entry->path + 1);
    refuse(req, EPERM, entry->path, "a copied delete marker starts no deletion; to start one: mkdir %s", quoted);
    return true;
}
