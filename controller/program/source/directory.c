#include "controller/program/source/directory.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "controller/brokers/engine/cluster_dir.h"
#include "controller/brokers/engine/cluster_files.h"
#include "controller/program/source/adopted.h"
#include "controller/program/source/chroot.h"
#include "controller/program/source/new_store.h"
#include "controller/program/source/predecessor.h"
#include "fs/base/directory.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"
#include "fs/saved/layout.h"
#include "fs/saved/saved_file.h"
#include "fs/store/local/local.h"

#define EXTRACT "to extract one cluster, run `kafkafs --dump --chroot=PATH SOURCE | kafkafs --load NEW`"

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
        hint = " (for a live cluster, use zk://HOST:PORT[,HOST:PORT...][/CHROOT], or kafka://HOST:PORT for a broker)";
    else if (err == ENOENT && o->use == SOURCE_MOUNT)
        hint = " (--brokers=N creates a new cluster there)";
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
    if (o->chroot && o->use != SOURCE_READ)
        return explain(-EINVAL, ret_why,
                "%s: --chroot is not supported for a mount or --load of a cluster directory; " EXTRACT, o->source);
    int rc = new_store_check(s->name, o->broker_paths, ret_why);
    bool names_brokers = o->brokers || (o->broker_paths && o->broker_paths->len > 0);
    return rc == 0 && o->use == SOURCE_MOUNT && !o->read_only && !names_brokers
                   ? new_store_check_unused(s->name, ret_why)
                   : rc;
}

static char *store_dir(const struct source *s)
{
    return g_build_filename(s->name, "metadata", NULL);
}

/* Returns whether another try is worthwhile after `rc`, because the store has become free. Otherwise `*why` says where
 * the store is mounted. It advises no unmount, because the mount may have the only copy of a store that has failed. */
static bool may_try_again(const struct source *s, int rc, char **why)
{
    if (rc != -EBUSY)
        return false;
    g_autofree char *metadata = store_dir(s);
    pid_t holder = store_holder(metadata);
    g_autofree char *mountpoint = s->options.find_mount(s->name);
    bool has_ended = predecessor_ends(holder, mountpoint != NULL);
    if (!has_ended && !mountpoint)
        mountpoint = s->options.find_mount(s->name);
    if (has_ended || mountpoint)
        g_clear_pointer(why, g_free);
    g_autofree char *word = mountpoint && !has_ended ? text_shell_word(mountpoint) : NULL;
    if (word)
        *why = g_strdup_printf("%s is already mounted at %s, by process %d; to use that mount: cd %s", s->name,
                mountpoint, (int)holder, word);
    return has_ended;
}

static int open_store(
        struct source *s, const struct source_mount *mount, const struct store_config *config, char **ret_why)
{
    g_autofree char *metadata = store_dir(s);
    bool create = s->kind.writable, read_only = !s->kind.writable;
    /* The store's lock does not keep a second daemon out after `metadata` was removed or replaced. */
    g_autofree char *other = create && store_is_idle(metadata) ? s->options.find_mount(s->name) : NULL;
    if (other)
        return explain(-EBUSY, ret_why, "%s is already mounted at %s", s->name, other);
    int rc = store_open_lmdb(metadata, create, read_only, config, &s->store, ret_why);
    if (may_try_again(s, rc, ret_why))
        rc = store_open_lmdb(metadata, create, read_only, config, &s->store, ret_why);
    return rc;
}

static enum chroot_result judge(const struct source *s, enum chroot_result result, char **text)
{
    g_autoptr(GPtrArray) files = NULL;
    g_autofree char *why = NULL;
    if (result != CHROOT_EMPTY && result != CHROOT_UNUSED)
        return result;
    if (cluster_files_list(s->name, &files, &why) == 0 && files->len > 0) {
        if (result == CHROOT_EMPTY) /* its brokers create the nodes at their first start */
            g_clear_pointer(text, g_free);
        return CHROOT_UNUSED;
    }
    if (!layout_exists(s->name))
        return CHROOT_UNUSED; /* an empty store is one whose first start has not finished */
    g_free(*text);            /* release 690d6de created a store when it mounted the directory above a backup */
    *text = g_strdup("its kafkafs store has no brokers or topics, and hides the ZooKeeper data in the same directory: "
                     "move the subdirectory `metadata` away to read that data");
    return CHROOT_FOREIGN;
}

/* The mirror follows the store's feed, so it needs the whole tree. */
static int load_mirror(struct source *s, const struct source_mount *mount, char **ret_why)
{
    g_autofree char *metadata = store_dir(s), *text = NULL;
    struct chroot_filter *filter = chroot_filter_new(CHROOT_WHOLE, mirror_load, mount->mirror);
    int rc = store_load(s->store, chroot_filter_add, filter, ret_why);
    enum chroot_result result = judge(s, chroot_filter_finish(filter, &text), &text);
    chroot_filter_free(filter);
    if (rc == 0 && (result == CHROOT_OTHER || result == CHROOT_FOREIGN))
        journal_error(mount->errors, 0, "/", "%s: %s%s", s->name, text, result == CHROOT_OTHER ? "; " EXTRACT : "");
    if (rc == 0 && s->options.adopt && s->kind.hosted_brokers)
        adopted_note(metadata);
    return rc;
}

static char *status(const struct source *s)
{
    return g_strdup("directory");
}

/* A mount comes before the files, which may be lost, or may have been replaced by another store. */
static int read_store(const struct source *s, const struct source_reader *reader, char **ret_why)
{
    int rc = s->options.read_mount(s->name, reader->visit, reader->arg, ret_why);
    if (reader->is_mounted)
        *reader->is_mounted = rc == 0;
    if (rc != -ENOTCONN)
        return rc;
    g_autofree char *metadata = store_dir(s);
    int faults = store_check(metadata, reader->fault, reader->fault_arg, ret_why);
    if (may_try_again(s, faults, ret_why))
        faults = store_check(metadata, reader->fault, reader->fault_arg, ret_why);
    rc = faults < 0 ? faults : store_salvage(metadata, reader->visit, reader->arg, ret_why);
    if (rc != -EUCLEAN || faults <= 0)
        return rc;
    g_clear_pointer(ret_why, g_free); /* the faults say it better */
    return 0;
}

static int dump(const struct source *s, const struct source_reader *reader, char **ret_why)
{
    g_autofree char *metadata = store_dir(s);
    int rc = s->options.read_mount(s->name, reader->visit, reader->arg, ret_why);
    if (rc == -ENOTCONN)
        rc = store_salvage(metadata, reader->visit, reader->arg, ret_why);
    if (may_try_again(s, rc, ret_why))
        rc = store_salvage(metadata, reader->visit, reader->arg, ret_why);
    if (rc == 0)
        adopted_say(metadata);
    return rc;
}

/* Without a second try: the text has been read. */
static int load(const struct source *s, char **ret_why)
{
    g_autofree char *metadata = store_dir(s), *why = NULL;
    struct unpack *in;
    int rc = saved_file_open("-", SAVED_FILE_OR_PIPE, &in, &why);
    if (rc < 0)
        return explain(rc, ret_why, "stdin: %s", why);
    g_autofree char *lock = g_build_filename(metadata, "lock", NULL);
    bool is_new = !g_file_test(s->name, G_FILE_TEST_EXISTS);
    FILE *text = unpack_stream(in);
    rc = text ? store_load_text(metadata, text, ret_why) : -ENOMEM;
    if (text)
        fclose(text);
    if (rc == -ENOMEM && !cluster_dir_has_store(s->name) && unlink(lock) == 0 && rmdir(metadata) == 0 && is_new)
        rmdir(s->name);
    if (rc < 0 && unpack_error(in, &why) < 0) {
        g_free(*ret_why);
        *ret_why = g_strdup_printf("stdin: %s", why);
    }
    unpack_free(in);
    return rc;
}

const struct source_ops directory_source_ops = {
        .kind = {.writable = true, .is_cluster_dir = true, .hosted_brokers = true},
        .probe = probe,
        .check = check,
        .open = open_store,
        .read = read_store,
        .status = status,
        .load_mirror = load_mirror,
        .judge = judge,
        .dump = dump,
        .load = load,
};
