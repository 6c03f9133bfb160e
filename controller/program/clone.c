#include "controller/program/clone.h"

#include <errno.h>
#include <ftw.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>
#include "controller/program/clone/clone.h"
#include "controller/mount/namespace/paths.h"
#include "controller/program/cluster.h"
#include "controller/brokers/engine/cluster_dir.h"
#include "controller/brokers/engine/cluster_files.h"
#include "controller/brokers/engine/known_brokers.h"
#include "controller/brokers/engine/properties_file.h"
#include "controller/kafka/dialect.h"
#include "controller/kafka/znodes.h"
#include "controller/remote/client/settings.h"
#include "controller/admin/readers/query.h"
#include "fs/base/directory.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"
#include "controller/program/asked.h"
#include "controller/program/clone_offsets.h"
#include "controller/program/daemon.h"
#include "controller/program/find_source.h"
#include "fs/store/local/local.h"

#define NODES_PER_LOOK 10000
#define READINGS 3 /* of a cluster that changes meanwhile */

static int fail(int err, char **ret_why, const char *path)
{
    return explain(-err, ret_why, "%s: %s", path, strerror(err));
}

/* On a terminal only, in the place of what was shown before. */
static void show(const char *text)
{
    if (isatty(STDERR_FILENO))
        fprintf(stderr, "\r\033[K%s", text);
}

/* ---- the original ---- */

static void keep_first(void *arg, const char *where, const char *what)
{
    char **first = arg;
    if (!*first)
        *first = g_strdup_printf("%s: %s", where, what);
}

static int read_original(const struct source *s, struct mirror *tree, char **ret_why)
{
    g_autofree char *fault = NULL, *why = NULL, *source = text_shell_word(s->name);
    show("reading");
    int rc = source_read(s, &(struct source_reader){mirror_load, tree, keep_first, .fault_arg = &fault}, &why);
    show("");
    if (rc == 0 && !fault)
        return 0;
    if (rc == 0 || rc == -EUCLEAN)
        return explain(-EUCLEAN, ret_why,
                "%s (to clone the readable part, run kafkafs --dump %s > FILE with the same options, then clone FILE)",
                fault ? fault : why, source);
    *ret_why = g_steal_pointer(&why);
    return rc;
}

/* The tree is the caller's, also after a failure. */
static int read_with_offsets(const struct source *s, struct mirror **tree, struct contents **ret, char **ret_why)
{
    for (int earlier = 0;; earlier++) {
        int rc = read_original(s, *tree, ret_why);
        if (rc < 0)
            return rc;
        show("reading offsets, sizes and groups");
        rc = clone_read_offsets(s, *tree, ret, ret_why);
        show("");
        if (rc != -EBUSY || earlier + 1 == READINGS)
            return rc;
        g_clear_pointer(ret_why, g_free);
        mirror_free(*tree);
        *tree = mirror_new(kafka_always_directory, NULL);
        query_pause(earlier);
    }
}

static void free_config(void *config)
{
    broker_config_free(config);
}

/* The properties files of a cluster directory. Without one of them, its broker would get other settings. */
static int read_files(const struct dialect *d, const char *dir, GPtrArray *configs, char **ret_why)
{
    g_autoptr(GPtrArray) files = NULL;
    int rc = dir ? cluster_files_list(dir, &files, ret_why) : 0;
    for (guint i = 0; rc == 0 && files && i < files->len; i++) {
        struct broker_config *config;
        rc = broker_config_load(d, files->pdata[i], &config, ret_why);
        if (rc == 0)
            g_ptr_array_add(configs, config);
    }
    return rc;
}

/* A clone has no registrations until its first mount. Adds the brokers that this mount would start. */
static int find_starting(const char *dir, struct mirror *tree, const GPtrArray *configs, GArray *ids, char **ret_why)
{
    g_autoptr(GPtrArray) registered = mirror_children(tree, "/brokers/ids");
    struct known_brokers *known;
    if (registered && registered->len > 0)
        return 0;
    int rc = known_brokers_open(dir, tree, NULL, &known, ret_why);
    if (rc < 0)
        return rc;
    for (guint i = 0; known_brokers_is_new_clone(known) && i < configs->len; i++) {
        const struct broker_config *config = configs->pdata[i];
        if (config->broker_id >= 0 && !known_brokers_is_stopped(known, config->broker_id))
            g_array_append_val(ids, config->broker_id);
    }
    known_brokers_free(known);
    return 0;
}

/* ---- the new directory ---- */

struct work {
    struct clone *clone;
    struct contents *contents; /* NULL: none were read */
    char *target;              /* where the directory will be */
    char *made;                /* where it is made: beside that */
    mode_t mode;               /* of the directory */
    char *not_asked;           /* brokers that did not answer, and why; NULL: none */
    uint64_t n, all;           /* znodes */
    node_taker *add;
    void *store;
};

/* New or empty, and not among the logs of a broker, which would not start any more. */
static int check_target(struct work *w, char **ret_why)
{
    g_autofree char *parent = g_path_get_dirname(w->target);
    struct stat st;
    w->mode = 0755;
    if (stat(w->target, &st) == 0) {
        g_autoptr(GDir) d = g_dir_open(w->target, 0, NULL);
        if (!S_ISDIR(st.st_mode))
            return fail(ENOTDIR, ret_why, w->target);
        if (!d || g_dir_read_name(d))
            return explain(-ENOTEMPTY, ret_why, "%s: a clone needs a new or empty directory", w->target);
        w->mode = st.st_mode & 07777;
    }
    return cluster_dir_check(parent, ret_why);
}

static bool interrupted(void)
{
    sigset_t pending;
    return sigpending(&pending) == 0 &&
           (sigismember(&pending, SIGINT) || sigismember(&pending, SIGTERM) || sigismember(&pending, SIGHUP));
}

static const char *take(void *arg, const char *path, struct bytes *data, const struct zstat *stat)
{
    struct work *w = arg;
    if (w->n++ % NODES_PER_LOOK == 0) {
        g_autofree char *text = g_strdup_printf("%" G_GUINT64_FORMAT " of %" G_GUINT64_FORMAT " znodes", w->n, w->all);
        show(text);
        if (interrupted())
            return strerror(EINTR);
    }
    return w->add(w->store, path, data, stat);
}

static int fill(void *arg, node_taker *add, void *store, char **ret_why)
{
    struct work *w = arg;
    w->add = add;
    w->store = store;
    return clone_tree(w->clone, take, w, ret_why);
}

static int write_brokers(const struct work *w, const char *metadata, char **ret_why)
{
    const GArray *brokers = clone_brokers(w->clone);
    g_autoptr(GArray) dead = g_array_new(FALSE, FALSE, sizeof(int32_t));
    for (guint i = 0; i < brokers->len; i++) {
        const struct clone_broker *b = &g_array_index(brokers, struct clone_broker, i);
        g_autofree char *file = g_strdup_printf("%s/server-%d.properties", w->made, b->id);
        g_autoptr(GError) error = NULL;
        if (!g_file_set_contents_full(file, b->properties, -1, G_FILE_SET_CONTENTS_CONSISTENT, 0644, &error)) {
            *ret_why = g_strdup(error->message);
            return -EIO;
        }
        if (b->dead)
            g_array_append_val(dead, b->id);
    }
    return known_brokers_make(metadata, w->target, dead, ret_why);
}

static int place_replicas(const struct work *w, char **ret_why)
{
    const GPtrArray *replicas = contents_replicas(w->contents);
    show("placing replicas");
    for (guint i = 0; i < replicas->len; i++) {
        g_autofree char *path = g_build_filename(w->made, replicas->pdata[i], NULL);
        if (i % NODES_PER_LOOK == 0 && interrupted())
            return fail(EINTR, ret_why, w->target);
        if (g_mkdir_with_parents(path, 0755) != 0)
            return fail(errno, ret_why, path);
    }
    return 0;
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    return remove(path);
}

static int publish(const struct work *w, char **ret_why)
{
    if (chmod(w->made, w->mode) == 0 && rename(w->made, w->target) == 0)
        return 0;
    if (errno != EBUSY)
        return fail(errno, ret_why, w->target);
    return explain(-EBUSY, ret_why, "%s: cannot clone into a mount point; name a new directory inside it", w->target);
}

static int make_directory(struct work *w, char **ret_why)
{
    w->made = g_strdup_printf("%s.XXXXXX", w->target);
    if (!mkdtemp(w->made)) {
        int err = errno;
        g_autofree char *parent = g_path_get_dirname(w->target);
        return fail(err, ret_why, parent);
    }
    daemon_unfinished = w->made;
    g_autofree char *metadata = g_build_filename(w->made, "metadata", NULL);
    int rc = store_build(metadata, fill, w, ret_why);
    daemon_unfinished = "";
    if (rc == 0)
        rc = write_brokers(w, metadata, ret_why);
    if (rc == 0 && w->contents)
        rc = place_replicas(w, ret_why);
    if (rc == 0 && interrupted())
        rc = fail(EINTR, ret_why, w->target);
    if (rc == 0)
        rc = publish(w, ret_why);
    if (rc < 0)
        nftw(w->made, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
    return rc;
}

/* ---- the whole ---- */

static void report(const struct work *w, const char *original)
{
    const GArray *brokers = clone_brokers(w->clone);
    g_autofree char *text = clone_report(w->clone), *quoted = g_shell_quote(w->target);
    g_autoptr(GString) alive = g_string_new(NULL), dead = g_string_new(NULL);
    for (guint i = 0; i < brokers->len; i++) {
        const struct clone_broker *b = &g_array_index(brokers, struct clone_broker, i);
        g_string_append_printf(b->dead ? dead : alive, " %d", b->id);
    }
    printf("%s is a clone of %s\nbrokers that start with a mount:%s\n", w->target, original,
            alive->len > 0 ? alive->str : " none");
    if (dead->len > 0)
        printf("brokers that stay dead until `touch brokers/ids/B`:%s\n", dead->str);
    if (w->not_asked)
        printf("could not read the settings of: %s\n", w->not_asked);
    printf("%smount it: kafkafs -o guard %s MOUNTPOINT\n", text, quoted);
}

static uint32_t random_bits(void *arg)
{
    uint32_t v;
    return getrandom(&v, sizeof v, 0) == sizeof v ? v : g_random_int();
}

/* Adds what the brokers of a running cluster say of their settings to `files`. */
static int ask_brokers(const struct source *s, struct mirror *tree, GPtrArray *files, struct work *w, char **ret_why)
{
    g_autoptr(GArray) settings = NULL;
    if (s->kind.remote_brokers)
        show("asking the brokers");
    int rc = asked_settings(s, tree, &settings, ret_why);
    show("");
    for (guint i = 0; rc == 0 && i < settings->len; i++) {
        struct remote_settings *r = &g_array_index(settings, struct remote_settings, i);
        if (!r->config)
            continue;
        r->config->broker_id = r->broker; /* it may have been generated */
        g_ptr_array_add(files, g_steal_pointer(&r->config));
    }
    if (rc == 0)
        w->not_asked = asked_in_vain(settings);
    return rc;
}

static int clone_tree_of(const struct source *s, struct mirror *tree, struct work *w, char **ret_why)
{
    const struct dialect dialect = dialect_of(tree);
    g_autoptr(GPtrArray) files = g_ptr_array_new_with_free_func(free_config);
    g_autoptr(GArray) starting = g_array_new(FALSE, FALSE, sizeof(int32_t));
    char id[23];
    int rc = read_files(&dialect, s->cluster_dir, files, ret_why);
    if (rc == 0 && s->cluster_dir)
        rc = find_starting(s->cluster_dir, tree, files, starting, ret_why);
    if (rc == 0)
        rc = ask_brokers(s, tree, files, w, ret_why);
    if (rc < 0)
        return rc;
    uuid_generate(random_bits, NULL, id);
    w->clone = clone_new(tree, id, files, starting, w->contents);
    w->all = mirror_count(tree);
    if (w->contents)
        w->all += contents_count_nodes(w->contents);
    signals_block(); /* so that nothing half made is left */
    rc = make_directory(w, ret_why);
    show("");
    if (rc == 0)
        report(w, s->name);
    clone_free(w->clone);
    return rc;
}

int clone_source(const struct options *o, char **ret_why)
{
    struct source s;
    struct work w = {.target = directory_resolve(o->clone)};
    struct mirror *tree = mirror_new(kafka_always_directory, NULL);
    int rc = w.target ? find_source(o, &s, ret_why) : fail(errno, ret_why, o->clone);
    if (rc == 0)
        rc = check_target(&w, ret_why);
    if (rc == 0 && o->with_offsets)
        rc = read_with_offsets(&s, &tree, &w.contents, ret_why);
    else if (rc == 0)
        rc = read_original(&s, tree, ret_why);
    if (rc == 0)
        rc = clone_tree_of(&s, tree, &w, ret_why);
    if (w.target)
        source_clear(&s);
    mirror_free(tree);
    contents_free(w.contents);
    g_free(w.target);
    g_free(w.not_asked);
    g_free(w.made);
    return rc;
}
