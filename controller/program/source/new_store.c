#include "controller/program/source/new_store.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>
#include "controller/brokers/engine/cluster_dir.h"
#include "controller/brokers/engine/cluster_files.h"
#include "controller/brokers/engine/properties_file.h"
#include "fs/base/directory.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"
#include "fs/saved/folders.h"
#include "fs/saved/layout.h"
#include "fs/tree/path.h"

#define OWN_DIRECTORY "a cluster needs its own directory, new or empty"

struct search {
    const char *top;
    const GPtrArray *broker_files;
    GPtrArray *own; /* resolved paths of the cluster's log dirs; NULL: not read yet */
    int rc;
    char **why;
};

static void add_log_dirs(GPtrArray *own, const GPtrArray *files)
{
    const struct dialect dialect = {0}; /* there is no tree yet */
    for (guint i = 0; files && i < files->len; i++) {
        struct broker_config *config;
        g_autofree char *why = NULL, *file = directory_resolve(files->pdata[i]);
        if (!file || !g_file_test(file, G_FILE_TEST_IS_REGULAR) ||
                broker_config_load(&dialect, file, &config, &why) < 0)
            continue;
        for (guint k = 0; k < config->log_dirs->len; k++) {
            char *dir = directory_resolve(config->log_dirs->pdata[k]);
            if (dir)
                g_ptr_array_add(own, dir);
        }
        broker_config_free(config);
    }
}

/* Reading a broker file prints its warnings, so that waits until it is needed. */
static bool is_own(struct search *s, const char *dir)
{
    g_autofree char *real = directory_resolve(dir), *why = NULL;
    if (!s->own) {
        g_autoptr(GPtrArray) files = NULL;
        s->own = g_ptr_array_new_with_free_func(g_free);
        if (cluster_files_list(s->top, &files, &why) == 0)
            add_log_dirs(s->own, files);
        add_log_dirs(s->own, s->broker_files);
    }
    for (guint i = 0; real && i < s->own->len; i++)
        if (path_is_under(real, s->own->pdata[i]))
            return true;
    return false;
}

static enum folders_step refuse(struct search *s, const char *what, const char *dir, const char *source)
{
    g_autofree char *word = source ? text_shell_word(source) : NULL;
    s->rc = explain(-ENOTDIR, s->why, "%s: it contains %s (%s); " OWN_DIRECTORY "%s%s", s->top, what, dir,
            word ? "; to inspect the existing cluster, mount " : "", word ? word : "");
    return FOLDERS_STOP;
}

static enum folders_step visit(void *arg, const char *dir, int depth)
{
    struct search *s = arg;
    g_autofree char *entry = NULL;
    g_autofree char *log = g_build_filename(dir, "__cluster_metadata-0", NULL);
    if (g_file_test(log, G_FILE_TEST_IS_DIR))
        return refuse(s, "the metadata log of a KRaft cluster", log, log);
    if (depth > 0 && cluster_dir_has_store(dir))
        return refuse(s, "another cluster directory", dir, dir);
    if (layout_has_files(dir))
        return refuse(s, "ZooKeeper's data", dir, NULL);
    const char *what = cluster_dir_foreign(dir, &entry);
    if (!what && depth == 1 && access(dir, R_OK | X_OK) != 0 && !g_str_has_suffix(dir, "/lost+found"))
        what = "a directory that cannot be read, which may be Kafka's or ZooKeeper's";
    if (!what)
        return FOLDERS_ENTER;
    return is_own(s, dir) ? FOLDERS_SKIP : refuse(s, what, dir, NULL);
}

static char *nearest_existing(const char *dir)
{
    char *path = g_strdup(dir);
    while (path[1] && !g_file_test(path, G_FILE_TEST_EXISTS)) {
        g_autofree char *child = path;
        path = g_path_get_dirname(child);
    }
    return path;
}

/* It may be another user's store. Opening it fails, and names the cause. */
static bool has_unreadable_store(const char *dir)
{
    g_autofree char *metadata = g_build_filename(dir, "metadata", NULL);
    return access(metadata, R_OK | X_OK) != 0 && errno == EACCES && g_file_test(metadata, G_FILE_TEST_IS_DIR);
}

int new_store_check(const char *dir, const GPtrArray *broker_files, char **ret_why)
{
    g_autofree char *existing = nearest_existing(dir);
    int rc = cluster_dir_check(existing, ret_why);
    if (rc < 0 || strcmp(existing, dir) != 0 || cluster_dir_has_store(dir) || has_unreadable_store(dir))
        return rc;
    struct search s = {.top = dir, .broker_files = broker_files, .why = ret_why};
    if (!folders_search(dir, visit, &s))
        s.rc = explain(-E2BIG, ret_why,
                "%s: " FOLDERS_LIMIT ", and has found no cluster; name a directory that is nearer to the data, or an "
                "empty one for a new cluster",
                dir);
    g_clear_pointer(&s.own, g_ptr_array_unref);
    return s.rc;
}

int new_store_check_unused(const char *dir, char **ret_why)
{
    if (cluster_dir_has_store(dir) || has_unreadable_store(dir))
        return 0;
    g_autoptr(GDir) d = g_dir_open(dir, 0, NULL);
    g_autofree char *lock = g_build_filename(dir, "metadata", "lock", NULL);
    bool has_begun = g_file_test(lock, G_FILE_TEST_EXISTS), has_files = false; /* A first start can be interrupted. */
    for (const char *name; d && (name = g_dir_read_name(d));) {
        g_autofree char *path = g_build_filename(dir, name, NULL);
        if (cluster_files_may_be_broker(path))
            return 0;
        has_files |= !g_str_equal(name, "lost+found") && !(has_begun && g_str_equal(name, "metadata"));
    }
    return has_files
                   ? explain(-ENOTEMPTY, ret_why, "%s: it has files, but no cluster; --brokers=N makes one there", dir)
                   : 0;
}
