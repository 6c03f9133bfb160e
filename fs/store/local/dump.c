/* What can be read of an embedded store, damaged or not; `--dump` prints it. */
#include "fs/store/local/local.h"

#include <errno.h>
#include <inttypes.h>
#include <unistd.h>
#include "fs/store/local/lmdb_dir.h"
#include "fs/store/local/lmdb_walk.h"
#include "fs/tree/path.h"

struct salvage {
    node_visitor *visit;
    void *arg;
    GHashTable *paths; /* id -> path; a child's id is above its parent's, so the parent comes first */
    size_t damaged;    /* records, or pages with some */
    size_t orphans;
};

static int visit_record(void *arg, const struct record_view *view)
{
    struct salvage *s = arg;
    s->damaged += view->err < 0;
    if (view->err < 0 || view->meta)
        return 0;
    const char *parent = g_hash_table_lookup(s->paths, &view->parent_id);
    if (!parent && view->parent_id != 0) {
        s->orphans++;
        return 0;
    }
    char *path = parent ? path_join(parent, view->name) : g_strdup("/");
    s->visit(s->arg, path, view->node.data, &view->node.stat);
    g_hash_table_insert(s->paths, g_memdup2(&view->node.id, sizeof view->node.id), path);
    return 0;
}

static int salvage_file(int fd, const char *dir, node_visitor *visit, void *arg, char **ret_why)
{
    struct salvage s = {.visit = visit, .arg = arg};
    s.paths = g_hash_table_new_full(g_int64_hash, g_int64_equal, g_free, g_free);
    int err = lmdb_walk(fd, visit_record, &s);
    if (err < 0) {
        *ret_why = g_strdup_printf("%s: %s", dir, g_strerror(-err));
    } else if (s.damaged > 0 || s.orphans > 0) {
        err = -EUCLEAN;
        *ret_why = g_strdup_printf("%s: damaged: left out %zu damaged parts of the store, and %zu records below them",
                dir, s.damaged, s.orphans);
    }
    g_hash_table_unref(s.paths);
    return err;
}

int store_salvage(const char *dir, node_visitor *visit, void *arg, char **ret_why)
{
    struct lmdb_dir lock;
    int err = lmdb_dir_open(dir, false, true, &lock, ret_why);
    if (err < 0)
        return err;
    int fd = lmdb_dir_open_file(&lock, dir, ret_why);
    if (fd >= 0) {
        err = salvage_file(fd, dir, visit, arg, ret_why);
        close(fd);
    }
    lmdb_dir_close(&lock);
    return fd < 0 ? fd : err;
}
