#include "controller/brokers/engine/broker_files.h"
#include "controller/brokers/engine/cluster_files.h"
#include "controller/brokers/engine/hosted_broker.h"
#include "controller/brokers/engine/known_brokers.h"
#include "controller/brokers/engine/properties_file.h"
#include "fs/base/directory.h"
#include <errno.h>
#include <string.h>
#include "fs/base/relocation.h"

/* ---- one broker ---- */

static int load_if_it_is(
        const struct dialect *d, const char *file, int32_t id, struct broker_config **ret, char **ret_why)
{
    struct broker_config *config;
    int r = broker_config_load(d, file, &config, ret_why);

    if (r < 0)
        return r;
    if (config->broker_id != id && config->broker_id >= 0) {
        *ret_why = g_strdup_printf("%s: configures broker %d, not broker %d", file, config->broker_id, id);
        broker_config_free(config);
        return -EINVAL;
    }
    *ret = config;
    return 0;
}

static int find(const struct dialect *d, struct known_brokers *known, int32_t id, const char *known_file,
        struct broker_config **ret, char **ret_why)
{
    if (known_file && g_file_test(known_file, G_FILE_TEST_EXISTS)) {
        int32_t said = cluster_files_guess_id(known_file);
        if (!known || said == id || said < 0)
            return load_if_it_is(d, known_file, id, ret, ret_why);
    }
    if (!known) {
        *ret_why = known_file ? g_strdup_printf("%s: the file no longer exists", known_file)
                              : g_strdup_printf(
                                        "broker %d has no properties file in this mount; add one with -b FILE", id);
        return -ENOENT;
    }
    const char *dir = known_brokers_dir(known);
    g_autofree char *file = cluster_files_find(dir, id);
    if (file)
        return load_if_it_is(d, file, id, ret, ret_why);
    int r = known_brokers_may_make(known, id, /* told= */ false, ret_why);
    return r < 0 ? r : cluster_files_make(dir, id, ret, ret_why);
}

int broker_file_find(const struct dialect *d, struct known_brokers *known, int32_t id, const char *known_file,
        struct broker_config **ret, char **ret_why)
{
    g_autofree char *file = known_file ? relocated_path(known_file) : NULL;

    if (known)
        known_brokers_relocate(known);
    int r = find(d, known, id, file, ret, ret_why);
    if (r < 0 || !known)
        return r;
    r = known_brokers_admit(known, *ret, ret_why);
    if (r < 0)
        *ret = broker_config_free(*ret);
    if (r == 0) {
        known_brokers_started(known, id);
        known_brokers_save(known);
    }
    return r;
}

void broker_file_warn(const struct engine *e, const struct broker_config *config)
{
    for (guint i = 0; i < config->warnings->len; i++)
        journal_error(e->config.errors, 0, config->file, "%s", (char *)config->warnings->pdata[i]);
}

/* ---- all that the mount was given ---- */

/* The files that have been read, and the log dirs that they name. */
struct taken {
    GHashTable *files; /* real path: a set */
    GHashTable *dirs;  /* real path of a log dir -> its broker's file; both owned */
};

static char *real_path(const char *path)
{
    char *real = directory_resolve(path);
    return real ? real : g_strdup(path);
}

/* The daemon leaves the working directory, and reads a file anew when its broker is started again. */
static char *absolute_path(const char *path)
{
    g_autofree char *here = g_get_current_dir();
    return g_path_is_absolute(path) ? g_strdup(path) : g_build_filename(here, path, NULL);
}

/* A log dir that an earlier broker has; NULL if none. */
static const char *dir_taken(const struct taken *t, const struct broker_config *config, const char **ret_owner)
{
    for (guint i = 0; i < config->log_dirs->len; i++) {
        g_autofree char *dir = real_path(config->log_dirs->pdata[i]);
        const char *owner = g_hash_table_lookup(t->dirs, dir);
        if (owner) {
            *ret_owner = owner;
            return config->log_dirs->pdata[i];
        }
    }
    return NULL;
}

static void take_dirs(struct taken *t, const struct broker_config *config)
{
    for (guint i = 0; i < config->log_dirs->len; i++)
        g_hash_table_replace(t->dirs, real_path(config->log_dirs->pdata[i]), g_strdup(config->file));
}

/* `why` without the file's name at its beginning, for a line that names the file already. */
static const char *without_file(const char *why, const char *file)
{
    size_t len = strlen(file);
    return strncmp(why, file, len) == 0 && g_str_has_prefix(why + len, ": ") ? why + len + 2 : why;
}

int engine_add_broker(struct engine *e, struct broker_config *config, char **ret_why)
{
    const struct hosted_broker *other = hosted_find(e, config->broker_id);

    if (!other) {
        hosted_set_config(hosted_new(e, config->broker_id, config->file), config);
        return 0;
    }
    *ret_why = g_strdup_printf("%s: broker.id %d is already used by %s", config->file, config->broker_id, other->file);
    broker_config_free(config);
    return -EEXIST;
}

static void report_unused(struct engine *e, int err, const char *file, const char *why)
{
    journal_error(e->config.errors, err, file, "%s", without_file(why, file));
    hosted_note_unused_file(e, file, without_file(why, file));
}

void engine_add_failed_broker(struct engine *e, int32_t broker_id, const char *file, const char *why)
{
    if (broker_id >= 0 && !hosted_find(e, broker_id))
        hosted_fail(hosted_new(e, broker_id, file), EINVAL, g_strdup(why));
    else
        report_unused(e, EINVAL, file, why);
}

bool engine_has_brokers(const struct engine *e)
{
    return e->brokers->len > 0;
}

static void add_broker(struct engine *e, struct taken *t, struct broker_config *config)
{
    const char *owner, *dir = dir_taken(t, config, &owner);
    if (dir) {
        g_autofree char *why = g_strdup_printf("log dir %s is already used by %s", dir, owner);
        engine_add_failed_broker(e, config->broker_id, config->file, why);
        broker_config_free(config);
        return;
    }
    g_autofree char *file = g_strdup(config->file), *why = NULL;
    take_dirs(t, config);
    int rc = engine_add_broker(e, config, &why);
    if (rc != 0)
        report_unused(e, -rc, file, why);
}

/* `required`: the file was named on the command line. If it is bad, the cluster does not start. */
static int add_file(struct engine *e, struct taken *t, const char *file, bool required, char **ret_why)
{
    if (!g_hash_table_add(t->files, real_path(file)))
        return 0;
    struct broker_config *config;
    char *why = NULL;
    int rc = broker_config_load(&e->config.dialect, file, &config, &why);
    if (rc == 0) {
        broker_file_warn(e, config);
        rc = e->config.known ? known_brokers_admit(e->config.known, config, ret_why) : 0;
        if (rc == 0)
            add_broker(e, t, config);
        else
            broker_config_free(config);
        return rc;
    }
    if (required) {
        *ret_why = why;
        return rc;
    }
    engine_add_failed_broker(e, cluster_files_guess_id(file), file, why);
    g_free(why);
    return 0;
}

/* `--brokers=N`: writes the files that the cluster directory lacks. */
static int write_files(struct engine *e, int brokers, const GPtrArray *files, char **ret_why)
{
    g_autoptr(GArray) ids = NULL;
    const char *dir = known_brokers_dir(e->config.known);
    int rc = cluster_files_missing(brokers, files, &ids, ret_why);
    for (guint i = 0; rc == 0 && i < ids->len; i++)
        rc = known_brokers_may_make(e->config.known, g_array_index(ids, int32_t, i), /* told= */ true, ret_why);
    for (guint i = 0; rc == 0 && i < ids->len; i++) {
        struct broker_config *config;
        rc = cluster_files_make(dir, g_array_index(ids, int32_t, i), &config, ret_why);
        if (rc == 0)
            broker_config_free(config);
    }
    return rc;
}

/* The files of the cluster directory. */
static int add_found(struct engine *e, struct taken *t, int brokers, char **ret_why)
{
    const char *dir = known_brokers_dir(e->config.known);
    GPtrArray *files;
    int rc = cluster_files_list(dir, &files, ret_why);
    if (rc == 0 && brokers > 0) {
        rc = write_files(e, brokers, files, ret_why);
        g_ptr_array_unref(files);
        if (rc == 0)
            rc = cluster_files_list(dir, &files, ret_why);
    }
    if (rc != 0)
        return rc;
    for (guint i = 0; rc == 0 && i < files->len; i++)
        rc = add_file(e, t, files->pdata[i], /* required= */ false, ret_why);
    g_ptr_array_unref(files);
    return rc;
}

int broker_files_read(struct engine *e, const GPtrArray *named, int brokers, char **ret_why)
{
    struct taken t = {
            .files = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL),
            .dirs = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free),
    };
    int rc = 0;
    for (guint i = 0; rc == 0 && named && i < named->len; i++) {
        g_autofree char *file = absolute_path(named->pdata[i]);
        rc = add_file(e, &t, file, /* required= */ true, ret_why);
    }
    if (rc == 0 && e->config.known)
        rc = add_found(e, &t, brokers, ret_why);
    if (rc == 0 && e->config.known)
        known_brokers_save(e->config.known);
    g_hash_table_unref(t.files);
    g_hash_table_unref(t.dirs);
    return rc;
}
