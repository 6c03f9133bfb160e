#include "fs/fuse/consumed.h"

#include "fs/fuse/caller.h"
#include "fs/fuse/callers/programs.h"
#include "fs/fuse/entry.h"

/* rsync returns to all its directories at the end, so the table keeps many paths. A full table starts again. */
enum { MAX_PATHS = 10000 };

struct consumed {
    pid_t maker;
    enum entry_shape shape;
};

GHashTable *consumed_table_new(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
}

void consumed_note(const struct edit *e)
{
    struct mount *m = e->mount;
    bool has_made_znode = (e->type == REQ_MKDIR || e->type == REQ_CREATE) && e->request.context != CONTEXT_STATE;
    if (e->err != 0 || !has_made_znode || mirror_exists(m->mirror, e->result_path))
        return;
    const struct consumed consumed = {e->pid, e->type == REQ_MKDIR ? MADE_DIRECTORY : MADE_FILE};
    pthread_mutex_lock(&m->lock);
    if (g_hash_table_size(m->consumed) >= MAX_PATHS)
        g_hash_table_remove_all(m->consumed);
    g_hash_table_replace(m->consumed, g_strdup(e->result_path), g_memdup2(&consumed, sizeof consumed));
    pthread_mutex_unlock(&m->lock);
}

/* A second creation of the name is a new request, and must not meet the first. */
static bool is_finishing_copy(fuse_req_t req)
{
    g_autofree char *program = caller_program(req);
    if (program_is(program, PROGRAM_COPIER))
        return !caller_creates(req);
    return caller_sets_attributes(req);
}

struct inode *consumed_find(fuse_req_t req, const char *path)
{
    struct mount *m = mount_of(req);
    struct consumed consumed = {0};
    pthread_mutex_lock(&m->lock);
    const struct consumed *found = g_hash_table_lookup(m->consumed, path);
    if (found)
        consumed = *found;
    pthread_mutex_unlock(&m->lock);
    if (consumed.maker == 0 || consumed.maker != fuse_req_ctx(req)->pid || !is_finishing_copy(req))
        return NULL;
    return entry_made(m, path, path, consumed.shape);
}
