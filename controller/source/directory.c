#include "controller/source/directory.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include "controller/engine/cluster_dir.h"
#include "controller/source/adopted.h"
#include "controller/source/predecessor.h"
#include "fs/base/directory.h"
#include "fs/base/explain.h"
#include "fs/store/local/local.h"

char *source_path(const char *source)
{
    struct stat st;
    bool stream = strcmp(source, "-") == 0 || (stat(source, &st) == 0 && !S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode));
    return stream ? g_strdup(source) : directory_resolve(source);
}

static char *probe(const struct source_options *o)
{
    char *path = source_path(o->source);
    return path ? path : g_strdup(o->source); /* check() reports the error */
}

static char *not_found(const struct source_options *o, int err)
{
    const char *hint = "";
    if (err == ENOENT && g_regex_match_simple("^([A-Za-z_]+://)?[^/]+:[0-9]+(,|/|$)", o->source, 0, 0))
        hint = " (a running cluster is zk://HOST:PORT[,HOST:PORT...][/CHROOT], or kafka://HOST:PORT for a broker)";
    else if (err == ENOENT && o->use == SOURCE_MOUNT)
        hint = " (--brokers=N makes a new cluster there)";
    return g_strdup_printf("%s: %s%s", o->source, strerror(err), hint);
}

static int check(const struct source *s, char **ret_why)
{
    const struct source_options *o = &s->options;
    struct stat st = {0};
    g_autofree char *path = source_path(o->source);
    int err = path && stat(path, &st) == 0 ? 0 : errno;
    bool may_be_new = o->use == SOURCE_LOAD || (o->use == SOURCE_MOUNT && o->brokers && !o->read_only);
    if (err != 0 && !(path && err == ENOENT && may_be_new)) {
        *ret_why = not_found(o, err);
        return -err;
    }
    if (err == 0 && !S_ISDIR(st.st_mode))
        return explain(-ENOTDIR, ret_why, "%s: not a directory", o->source);
    return cluster_dir_check(s->name, ret_why);
}

static char *store_dir(const struct source *s)
{
    return g_build_filename(s->name, "metadata", NULL);
}

/* Has the store become free since `rc`? Then it is worth another try. Else `*why` says where it is mounted. */
static bool is_free_now(const struct source *s, int rc, char **why)
{
    if (rc != -EBUSY)
        return false;
    g_autofree char *metadata = store_dir(s);
    pid_t holder = store_holder(metadata);
    g_autofree char *mounted = s->options.mounted_at(s->name);
    bool ended = predecessor_ends(holder, mounted != NULL);
    g_autofree char *mountpoint = ended ? NULL : s->options.mounted_at(s->name);
    if (ended || mountpoint)
        g_clear_pointer(why, g_free);
    if (mountpoint)
        *why = g_strdup_printf("%s is mounted at %s, by process %d: `umount %s` ends that", s->name, mountpoint,
                (int)holder, mountpoint);
    return ended;
}

static int open_store(
        struct source *s, const struct source_mount *mount, const struct store_config *config, char **ret_why)
{
    g_autofree char *metadata = store_dir(s);
    bool create = s->can.writable, read_only = !s->can.writable;
    int rc = store_open_lmdb(metadata, create, read_only, config, &s->store, ret_why);
    if (is_free_now(s, rc, ret_why))
        rc = store_open_lmdb(metadata, create, read_only, config, &s->store, ret_why);
    return rc;
}

static void loaded(struct source *s)
{
    g_autofree char *metadata = store_dir(s);
    if (s->options.adopt && s->can.hosts_brokers)
        adopted_note(metadata);
}

static char *status(const struct source *s)
{
    return g_strdup("directory");
}

static int read_store(const struct source *s, const struct source_reader *reader, char **ret_why)
{
    g_autofree char *metadata = store_dir(s);
    int faults = store_check(metadata, reader->fault, reader->fault_arg, ret_why);
    if (is_free_now(s, faults, ret_why))
        faults = store_check(metadata, reader->fault, reader->fault_arg, ret_why);
    if (faults < 0)
        return faults;
    int rc = store_salvage(metadata, reader->visit, reader->arg, ret_why);
    if (rc != -EUCLEAN || faults == 0)
        return rc;
    g_clear_pointer(ret_why, g_free); /* the faults say it better */
    return 0;
}

static int dump(const struct source *s, char **ret_why)
{
    g_autofree char *metadata = store_dir(s);
    int rc = store_dump(metadata, stdout, ret_why);
    if (is_free_now(s, rc, ret_why))
        rc = store_dump(metadata, stdout, ret_why);
    if (rc == 0)
        adopted_say(metadata);
    return rc;
}

/* Without a second try: the text has been read. */
static int load(const struct source *s, char **ret_why)
{
    g_autofree char *metadata = store_dir(s);
    return store_load_text(metadata, stdin, ret_why);
}

const struct source_kind directory_kind = {
        .can = {.writable = true, .hosts_brokers = true},
        .probe = probe,
        .check = check,
        .open = open_store,
        .read = read_store,
        .status = status,
        .loaded = loaded,
        .dump = dump,
        .load = load,
};
