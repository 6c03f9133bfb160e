#include "fs/fuse/aftermath.h"

#include <string.h>
#include "fs/fuse/caller.h"
#include "fs/fuse/callers/programs.h"
#include "fs/fuse/callers/writer.h"

void aftermath_clear(struct aftermath *a)
{
    g_free(a->path);
    bytes_unref(a->value);
    *a = (struct aftermath){0};
}

static void note(struct mount *m, struct aftermath *a, pid_t pid, const char *path, struct bytes *value)
{
    pthread_mutex_lock(&m->lock);
    aftermath_clear(a);
    *a = (struct aftermath){pid, g_strdup(path), bytes_ref(value)};
    pthread_mutex_unlock(&m->lock);
}

static bool take(struct mount *m, struct aftermath *a, pid_t pid, const char *path, const struct edit *write)
{
    pthread_mutex_lock(&m->lock);
    bool same = a->path && a->pid == pid && strcmp(a->path, path) == 0 && (!write || edit_writes(write, a->value));
    if (same)
        aftermath_clear(a);
    pthread_mutex_unlock(&m->lock);
    return same;
}

void aftermath_stale(const struct edit *e)
{
    if (e->shown)
        note(e->mount, &e->mount->stale, e->handle->opener, e->path, e->shown);
}

bool aftermath_restores_stale(const struct edit *e)
{
    return take(e->mount, &e->mount->stale, e->handle->opener, e->path, e);
}

void aftermath_held(const struct edit *e)
{
    struct bytes *shown = NULL;
    if (writer_is_vim(e) && mirror_get(e->mount->mirror, edit_target(e), &shown, NULL) == ZOK && shown)
        note(e->mount, &e->mount->held, e->pid, edit_target(e), shown);
    bytes_unref(shown);
}

bool aftermath_restores_held(const struct edit *e)
{
    return !e->request.dry_run && take(e->mount, &e->mount->held, e->pid, edit_target(e), e);
}

void aftermath_marker_made(const struct edit *e)
{
    note(e->mount, &e->mount->marker, fuse_req_ctx(e->req)->pid, e->path, NULL);
}

void aftermath_not_found(fuse_req_t req, const char *path)
{
    struct mount *m = mount_of(req);
    g_autofree char *program = take(m, &m->marker, fuse_req_ctx(req)->pid, path, NULL) ? caller_program(req) : NULL;
    if (program_is(program, PROGRAM_MKDIR))
        journal_error(m->errors, 0, path,
                "mkdir -p has created this entry on its way, which has started the deletion, although mkdir fails");
}
