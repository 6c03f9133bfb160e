#include "controller/source/source.h"

#include <errno.h>
#include <glib.h>
#include <string.h>
#include <sys/stat.h>
#include "controller/engine/cluster_dir.h"
#include "fs/base/directory.h"
#include "fs/base/explain.h"
#include "fs/fuse/mountpoint.h"
#include "controller/source/adopted.h"
#include "controller/source/ensemble.h"
#include "controller/source/observed.h"
#include "controller/source/predecessor.h"
#include "fs/store/local/local.h"
#include "fs/store/tree_text.h"

static char *not_found(const struct options *o, int err)
{
    const char *hint = "";
    if (err == ENOENT && g_regex_match_simple("^([a-z]+://)?[^/]+:[0-9]+(,|/|$)", o->source, 0, 0))
        hint = " (a running cluster is zk://HOST:PORT[,HOST:PORT...][/CHROOT])";
    else if (err == ENOENT && o->command == COMMAND_MOUNT)
        hint = " (--brokers=N makes a new cluster there)";
    return g_strdup_printf("%s: %s%s", o->source, strerror(err), hint);
}

int source_find(const struct options *o, struct source *ret, char **ret_why)
{
    const char *name = o->source;
    struct stat st;
    *ret = (struct source){.read_only = o->read_only};
    if (ensemble_is_source(name)) {
        *ret = (struct source){.name = g_strdup(name),
                .read_only = !o->write || o->read_only,
                .observed = true,
                .live = true,
                .ensemble = o};
        return ensemble_check_options(o, ret_why);
    }
    bool stream = strcmp(name, "-") == 0 || (stat(name, &st) == 0 && !S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode));
    ret->name = stream ? g_strdup(name) : directory_resolve(name); /* what a pipe's link says is no path */
    ret->observed = o->command != COMMAND_LOAD && ret->name && !cluster_dir_has_store(ret->name) &&
                    observed_is_source(ret->name);
    if (ret->observed) {
        ret->read_only = true;
        ret->live = observed_is_live(ret->name);
        ret->say = observed_say(ret->name);
        return observed_check_options(o, ret_why);
    }
    int err = ret->name && stat(ret->name, &st) == 0 ? 0 : errno;
    bool may_be_new = o->command == COMMAND_LOAD || (o->command == COMMAND_MOUNT && o->brokers > 0 && !o->read_only);
    if (err != 0 && !(ret->name && err == ENOENT && may_be_new)) {
        *ret_why = not_found(o, err);
        return -err;
    }
    if (err == 0 && !S_ISDIR(st.st_mode))
        return explain(-ENOTDIR, ret_why, "%s: not a directory", name);
    ret->metadata = g_build_filename(ret->name, "metadata", NULL);
    ret->cluster_dir = o->read_only ? NULL : ret->name; /* a read-only mount looks at the tree and starts nothing */
    return cluster_dir_check(ret->name, ret_why);
}

void source_clear(struct source *s)
{
    g_free(s->name);
    g_free(s->metadata);
    *s = (struct source){0};
}

/* Has the store become free since `rc`? Then it is worth another try. Else `*why` says where it is mounted. */
static bool is_free_now(const struct source *s, int rc, char **why)
{
    if (rc != -EBUSY)
        return false;
    pid_t holder = store_holder(s->metadata);
    bool ended = predecessor_ends(s->name, holder);
    g_autofree char *mountpoint = ended ? NULL : mounted_at(s->name);
    if (ended || mountpoint)
        g_clear_pointer(why, g_free);
    if (mountpoint)
        *why = g_strdup_printf("%s is mounted at %s, by process %d: `umount %s` ends that", s->name, mountpoint,
                (int)holder, mountpoint);
    return ended;
}

int source_open(const struct source *s, const struct source_mount *mount, const struct store_config *config,
        struct store **ret, char **ret_why)
{
    if (s->ensemble)
        return ensemble_open(s->ensemble, mount, config, ret, ret_why);
    if (s->observed)
        return observed_open(s->name, mount, config, ret, ret_why);
    bool create = !s->read_only;
    int rc = store_open_lmdb(s->metadata, create, s->read_only, config, ret, ret_why);
    if (is_free_now(s, rc, ret_why))
        rc = store_open_lmdb(s->metadata, create, s->read_only, config, ret, ret_why);
    return rc;
}

/* ---- offline ---- */

static int load_observed(const struct source *s, node_visitor *visit, void *arg, char **ret_why)
{
    return s->ensemble ? ensemble_load(s->ensemble, visit, arg, ret_why) : observed_load(s->name, visit, arg, ret_why);
}

static int dump_observed(const struct source *s, char **ret_why)
{
    struct tree_text *text = tree_text_new();
    int rc = load_observed(s, tree_text_add, text, ret_why);
    int written = rc == 0 || rc == -EUCLEAN ? tree_text_print(text, stdout) : 0;
    if (written < 0) {
        g_free(*ret_why);
        *ret_why = g_strdup("the text cannot be written");
        rc = written;
    }
    tree_text_free(text);
    return rc;
}

int source_read(const struct source *s, struct mirror *tree,
        void (*fault)(void *arg, const char *where, const char *what), void *arg, char **ret_why)
{
    if (s->observed)
        return load_observed(s, mirror_load, tree, ret_why);
    int faults = store_check(s->metadata, fault, arg, ret_why);
    if (is_free_now(s, faults, ret_why))
        faults = store_check(s->metadata, fault, arg, ret_why);
    if (faults < 0)
        return faults;
    int rc = store_salvage(s->metadata, mirror_load, tree, ret_why);
    if (rc != -EUCLEAN || faults == 0)
        return rc;
    g_clear_pointer(ret_why, g_free); /* the faults say it better */
    return 0;
}

int source_dump(const struct source *s, char **ret_why)
{
    if (s->observed)
        return dump_observed(s, ret_why);
    int rc = store_dump(s->metadata, stdout, ret_why);
    if (is_free_now(s, rc, ret_why))
        rc = store_dump(s->metadata, stdout, ret_why);
    if (rc == 0)
        adopted_say(s->metadata);
    return rc;
}

/* Without a second try: the text has been read. */
int source_load(const struct source *s, char **ret_why)
{
    return store_load_text(s->metadata, stdin, ret_why);
}
