#include "fs/fuse/replacement.h"

#include <string.h>
#include "fs/base/clock.h"
#include "fs/base/text.h"
#include "fs/fuse/caller.h"
#include "fs/fuse/callers/programs.h"
#include "fs/tree/path.h"

enum { REMEMBER_MS = 5000, PRUNE_MS = 1000 };

/* The last refused write of a process. */
struct refused_save {
    char *path;
    struct bytes *old_value;
    uint64_t fh;
    int64_t at_ms;
    bool bars_removal;
};

/* A process that has removed a file, or has had a write refused. Callers that cannot be identified share the id 0. */
struct replacer {
    pid_t process;
    bool is_git;
    unsigned edits;     /* While it waits for any, its clock stands still. */
    int64_t clock_ms;   /* the time of that clock at `resumed_ms` */
    int64_t resumed_ms; /* CLOCK_MONOTONIC */
    struct refused_save save;
};

struct removal {
    struct replacer *by;
    enum removal_outcome outcome;
    struct bytes *old_value; /* with REMOVAL_DONE */
    int64_t at_ms;           /* on the clock of `by` */
};

struct replacements {
    pthread_mutex_t lock;
    GHashTable *replacers; /* &replacer->process -> struct replacer */
    GHashTable *removals;  /* path -> its latest struct removal */
    int64_t now_ms, pruned_ms;
};

static void replacer_free(void *item)
{
    struct replacer *r = item;
    g_free(r->save.path);
    bytes_unref(r->save.old_value);
    g_free(r);
}

static void removal_free(void *item)
{
    bytes_unref(((struct removal *)item)->old_value);
    g_free(item);
}

struct replacements *replacements_new(void)
{
    struct replacements *all = g_new0(struct replacements, 1);
    pthread_mutex_init(&all->lock, NULL);
    all->replacers = g_hash_table_new_full(g_int_hash, g_int_equal, NULL, replacer_free);
    all->removals = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, removal_free);
    return all;
}

void replacements_free(struct replacements *all)
{
    g_hash_table_unref(all->removals);
    g_hash_table_unref(all->replacers);
    pthread_mutex_destroy(&all->lock);
    g_free(all);
}

/* ---- the tables; these functions need the lock ---- */

static int64_t clock_of(const struct replacements *all, const struct replacer *r)
{
    return r->clock_ms + (r->edits > 0 ? 0 : all->now_ms - r->resumed_ms);
}

static void update_clock(const struct replacements *all, struct replacer *r)
{
    r->clock_ms = clock_of(all, r);
    r->resumed_ms = all->now_ms;
}

static gboolean removal_has_expired(void *path, void *item, void *all)
{
    const struct removal *removal = item;
    return clock_of(all, removal->by) > removal->at_ms + REMEMBER_MS;
}

/* Its clock was updated for each of its removals, so these have expired too. */
static gboolean replacer_has_expired(void *process, void *item, void *all)
{
    const struct replacer *r = item;
    return clock_of(all, r) > r->clock_ms + REMEMBER_MS;
}

static struct replacements *lock(struct mount *m)
{
    struct replacements *all = m->replacements;
    pthread_mutex_lock(&all->lock);
    all->now_ms = monotonic_ms();
    if (all->now_ms > all->pruned_ms + PRUNE_MS) {
        all->pruned_ms = all->now_ms;
        g_hash_table_foreach_remove(all->removals, removal_has_expired, all);
        g_hash_table_foreach_remove(all->replacers, replacer_has_expired, all);
    }
    return all;
}

static void unlock(struct replacements **all)
{
    pthread_mutex_unlock(&(*all)->lock);
}

/* Holds the result of lock() until the end of the block. */
#define LOCKED __attribute__((cleanup(unlock))) struct replacements

static struct replacer *add_replacer(struct replacements *all, pid_t process)
{
    struct replacer *r = g_hash_table_lookup(all->replacers, &process);
    if (!r) {
        r = g_new0(struct replacer, 1);
        r->process = process;
        g_hash_table_insert(all->replacers, &r->process, r);
    }
    update_clock(all, r);
    return r;
}

static struct removal *find_removal(struct replacements *all, const char *path)
{
    struct removal *removal = g_hash_table_lookup(all->removals, path);
    return removal && !removal_has_expired(NULL, removal, all) ? removal : NULL;
}

/* ---- questions ---- */

enum removal_outcome replacement_outcome(struct mount *m, pid_t process, const char *path)
{
    LOCKED *all = lock(m);
    const struct removal *removal = find_removal(all, path);
    return removal && removal->by->process == process ? removal->outcome : REMOVAL_NONE;
}

static enum removal_outcome outcome_for_anyone(struct mount *m, const char *path)
{
    LOCKED *all = lock(m);
    const struct removal *removal = find_removal(all, path);
    return removal ? removal->outcome : REMOVAL_NONE;
}

enum removal_outcome replacement_outcome_for_caller(fuse_req_t req, const char *path)
{
    if (outcome_for_anyone(mount_of(req), path) == REMOVAL_NONE) /* This saves most requests a read of /proc. */
        return REMOVAL_NONE;
    return replacement_outcome(mount_of(req), caller_process_id(req), path);
}

/* A poll brings a topic's removed config back as an empty one. */
bool replacement_is_expected(fuse_req_t req, const struct entry *entry)
{
    enum removal_outcome outcome = entry->directory ? REMOVAL_NONE : replacement_outcome_for_caller(req, entry->path);
    if (outcome == REMOVAL_DONE)
        return !entry->exists || store_is_polled(mount_of(req)->config.store);
    return outcome == REMOVAL_SKIPPED;
}

bool replacement_is_pending(struct mount *m, const char *path)
{
    return outcome_for_anyone(m, path) == REMOVAL_DONE;
}

static bool was_just_refused(const struct replacements *all, const struct replacer *r, const char *path)
{
    return g_strcmp0(r->save.path, path) == 0 && clock_of(all, r) <= r->save.at_ms + REMEMBER_MS;
}

static bool has_replacers(struct mount *m)
{
    LOCKED *all = lock(m);
    return g_hash_table_size(all->replacers) > 0;
}

bool replacement_bars_removal(fuse_req_t req, const char *path)
{
    if (!has_replacers(mount_of(req)))
        return false;
    pid_t process = caller_process_id(req);
    LOCKED *all = lock(mount_of(req));
    const struct replacer *r = g_hash_table_lookup(all->replacers, &process);
    return r && was_just_refused(all, r, path) && r->save.bars_removal;
}

GPtrArray *replacement_paths(struct mount *m, pid_t process)
{
    LOCKED *all = lock(m);
    g_autoptr(GPtrArray) sorted = text_sorted_keys(all->removals);
    GPtrArray *paths = g_ptr_array_new_with_free_func(g_free);
    for (guint i = 0; i < sorted->len; i++) {
        const struct removal *removal = find_removal(all, sorted->pdata[i]);
        if (removal && removal->by->process == process)
            g_ptr_array_add(paths, g_strdup(sorted->pdata[i]));
    }
    return paths;
}

bool replacement_take(struct mount *m, pid_t process, const char *path, struct bytes **ret_value)
{
    LOCKED *all = lock(m);
    struct removal *removal = find_removal(all, path);
    if (!removal || removal->by->process != process)
        return false;
    if (removal->outcome != REMOVAL_DONE && removal->outcome != REMOVAL_HELD)
        return false;
    removal->outcome = REMOVAL_VOID;
    *ret_value = g_steal_pointer(&removal->old_value);
    return true;
}

/* ---- following edits ---- */

static bool is_write(const struct edit *e)
{
    return e->request.context != CONTEXT_STATE && (e->handle || e->type == REQ_RENAME);
}

/* A new FILE.SUFFIX counts as a temporary file of FILE, unless the cluster uses that name, as for a topic. */
static bool writes_temporary_of_removed(const struct edit *e)
{
    struct mount *m = e->mount;
    const char *suffix = e->handle && e->handle->created ? strrchr(path_name(e->path), '.') : NULL;
    if (!suffix)
        return false;
    g_autofree char *original = g_strndup(e->path, (size_t)(suffix - e->path));
    return replacement_outcome(m, e->process, original) != REMOVAL_NONE && !m->policy->name_in_use(m->mirror, e->path);
}

void replacement_begin(struct edit *e)
{
    if (!e->is_restorable && !is_write(e))
        return;
    e->process = e->handle ? e->handle->process : caller_process_id(e->req);
    g_autofree char *program = e->is_restorable ? caller_program(e->req) : NULL;
    bool has_removed_target =
            replacement_outcome(e->mount, e->process, edit_target(e)) != REMOVAL_NONE || writes_temporary_of_removed(e);
    LOCKED *all = lock(e->mount);
    if (!e->is_restorable && !g_hash_table_contains(all->replacers, &e->process))
        return;
    e->replacer = add_replacer(all, e->process);
    e->replacer->edits++;
    if (e->is_restorable)
        e->replacer->is_git = program_is(program, PROGRAM_GIT);
    else
        e->is_replacement = has_removed_target || e->replacer->is_git;
}

void replacement_end(struct edit *e)
{
    if (!e->replacer)
        return;
    LOCKED *all = lock(e->mount);
    update_clock(all, e->replacer);
    e->replacer->edits--;
}

static enum removal_outcome outcome_of(const struct edit *e)
{
    if (e->err != 0)
        return e->plan.refusal == REFUSAL_HELD ? REMOVAL_HELD : REMOVAL_VOID;
    if (e->plan.type == PLAN_REFUSE)
        return REMOVAL_SKIPPED;
    return e->shown ? REMOVAL_DONE : REMOVAL_VOID;
}

static void note_removal(struct replacements *all, const struct edit *e)
{
    struct removal removal = {.by = e->replacer, .outcome = outcome_of(e), .at_ms = clock_of(all, e->replacer)};
    if (removal.outcome == REMOVAL_DONE)
        removal.old_value = bytes_ref(e->plan.fresh_value ? e->plan.fresh_value : e->shown);
    g_hash_table_replace(all->removals, g_strdup(e->path), g_memdup2(&removal, sizeof removal));
}

static void note_refusal(struct replacements *all, const struct edit *e)
{
    struct replacer *r = add_replacer(all, e->process);
    struct refused_save *save = &r->save;
    if (!was_just_refused(all, r, e->path)) {
        g_free(save->path);
        bytes_unref(save->old_value);
        *save = (struct refused_save){.path = g_strdup(e->path), .old_value = bytes_ref(e->shown), .fh = e->handle->fh};
    } else if (save->fh != e->handle->fh && edit_writes(e, save->old_value)) {
        save->bars_removal = true;
    }
    if (e->handle->fresh && !e->handle->created && opens_like_libuv_copy(e->handle->flags))
        save->bars_removal = true;
    save->at_ms = clock_of(all, r);
}

static void note_success(struct replacements *all, const struct edit *e)
{
    struct removal *removal = find_removal(all, edit_target(e));
    if (removal)
        removal->outcome = REMOVAL_VOID;
    if (e->replacer && was_just_refused(all, e->replacer, edit_target(e)))
        g_clear_pointer(&e->replacer->save.path, g_free);
}

void replacement_note(const struct edit *e)
{
    LOCKED *all = lock(e->mount);
    if (e->is_restorable)
        note_removal(all, e);
    else if (is_write(e) && e->err == 0 && !e->request.dry_run)
        note_success(all, e);
    else if (is_write(e) && e->err != 0 && e->handle)
        note_refusal(all, e);
}
