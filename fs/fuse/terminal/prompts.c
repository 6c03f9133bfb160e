#include "fs/fuse/terminal/prompts.h"

#include <time.h>
#include <unistd.h>
#include "fs/base/clock.h"
#include "fs/base/terminal.h"
#include "fs/fuse/callers/caller.h"
#include "fs/fuse/callers/writer.h"
#include "fs/fuse/cache/notify.h"
#include "fs/fuse/terminal/notices.h"
#include "fs/tree/path.h"

/* The answer `a` lasts until no repetition has come for this long. */
enum { SERIES_GAP_MS = 2000 };

struct waiting {
    struct prompts *prompts;
    struct edit *edit;
    struct prompt *prompt;
    int64_t expires_ms;
    GArray *locked; /* uint64_t: the inodes that the kernel may have locked for its request */
};

struct prompts {
    struct prompts_config config;
    struct worker *worker;
    pthread_mutex_t lock; /* protects the members below */
    GQueue queue;         /* struct waiting, without the one that is being asked */
    bool closed;
    bool is_applying;      /* an edit that got a yes has not ended yet */
    bool applies_series;   /* the answer `a` covers that edit */
    GHashTable *series;    /* the set of those that it covers */
    int64_t series_end_ms; /* CLOCK_MONOTONIC */
};

/* ---- beginning and ending the wait ---- */

static void add_inode(GArray *inodes, struct mirror *m, const char *path, bool with_data)
{
    mirror_rdlock(m);
    const struct znode *n = mirror_find(m, path);
    if (n) {
        const uint64_t both[] = {znode_ino(n), znode_ino(n) + 1};
        g_array_append_vals(inodes, both, with_data ? 2 : 1);
    }
    mirror_unlock(m);
}

/* A write locks its file. A change of a name locks the directory, and what has that name. */
static GArray *find_locked(const struct edit *e)
{
    GArray *inodes = g_array_new(FALSE, FALSE, sizeof(uint64_t));
    const char *paths[] = {e->path, e->new_path};
    bool changes_name = !e->handle || e->call == CALL_CREATE;
    if (e->handle)
        g_array_append_val(inodes, e->handle->inode->ino);
    for (size_t i = 0; changes_name && e->request.context != CONTEXT_STATE && i < G_N_ELEMENTS(paths); i++) {
        if (!paths[i])
            continue;
        g_autofree char *parent = path_parent(paths[i]);
        add_inode(inodes, e->mount->mirror, paths[i], /* with_data= */ true);
        if (parent)
            add_inode(inodes, e->mount->mirror, parent, /* with_data= */ false);
    }
    return inodes;
}

static struct waiting *begin_wait(struct prompts *p, struct edit *e, struct prompt *prompt)
{
    struct waiting *w = g_new(struct waiting, 1);
    *w = (struct waiting){.prompts = p,
            .edit = e,
            .prompt = prompt,
            .expires_ms = boot_time_ms() + prompt->minutes * INT64_C(60000),
            .locked = find_locked(e)};
    notifier_avoid(e->mount->notifier, w->locked);
    settle_release(e->mount->settle, settle_background(e->gen));
    return w;
}

static struct edit *end_wait(struct waiting *w)
{
    struct edit *e = w->edit;
    e->gen = settle_hold_background_now(e->mount->settle);
    notifier_allow(e->mount->notifier, w->locked, e->gen);
    if (w->prompt)
        w->prompt->free(w->prompt);
    g_array_unref(w->locked);
    g_free(w);
    return e;
}

/* ---- the asking thread ---- */

/* NULL: the question stands. */
static const char *why_withdrawn(const struct waiting *w, bool closed)
{
    if (closed)
        return "kafkafs is shutting down";
    if (process_is_told_to_end(w->edit->pid, /* otherwise= */ false))
        return "the writer was interrupted";
    return boot_time_ms() >= w->expires_ms ? "the question was not answered in time" : NULL;
}

static bool is_closed(struct prompts *p)
{
    pthread_mutex_lock(&p->lock);
    bool closed = p->closed;
    pthread_mutex_unlock(&p->lock);
    return closed;
}

/* A killed writer cannot die before its request is answered, so it must not wait for its turn. Only this thread takes
 * edits from the queue. */
static void decline_withdrawn(struct prompts *p)
{
    pthread_mutex_lock(&p->lock);
    g_autoptr(GList) queued = g_list_copy(p->queue.head);
    bool closed = p->closed;
    pthread_mutex_unlock(&p->lock);
    for (const GList *l = queued; l; l = l->next) {
        const char *why = why_withdrawn(l->data, closed);
        if (!why)
            continue;
        pthread_mutex_lock(&p->lock);
        g_queue_remove(&p->queue, l->data);
        pthread_mutex_unlock(&p->lock);
        p->config.decline(end_wait(l->data), why);
    }
}

static bool is_withdrawn(void *waiting)
{
    const struct waiting *w = waiting;
    decline_withdrawn(w->prompts);
    return why_withdrawn(w, is_closed(w->prompts)) != NULL;
}

static bool is_covered(struct prompts *p, const struct waiting *w)
{
    pthread_mutex_lock(&p->lock);
    if (w->edit->request.arrived_ms > p->series_end_ms + SERIES_GAP_MS)
        g_hash_table_remove_all(p->series);
    bool covered = w->prompt->series && g_hash_table_contains(p->series, w->prompt->series);
    pthread_mutex_unlock(&p->lock);
    return covered;
}

static enum terminal_answer get_answer(struct prompts *p, struct waiting *w)
{
    struct terminal *terminal = p->config.mount->config.terminal;
    /* vim has printed the name of the file, without a newline. */
    g_autofree char *text = g_strconcat(writer_is_vim(w->edit) ? "\n" : "", w->prompt->text, NULL);
    const struct terminal_question q = {.text = text,
            .group = getpgid(w->edit->pid),
            .offers_all = w->prompt->series != NULL,
            .is_withdrawn = is_withdrawn,
            .arg = w};
    if (!is_covered(p, w))
        return terminal_ask(terminal, &q);
    enum terminal_answer shown = terminal_show(terminal, &q);
    return shown == TERMINAL_YES ? TERMINAL_ALL : shown;
}

static void note_answer(struct prompts *p, const struct prompt *prompt, enum terminal_answer answer)
{
    pthread_mutex_lock(&p->lock);
    p->is_applying = answer == TERMINAL_YES || answer == TERMINAL_ALL;
    p->applies_series = answer == TERMINAL_ALL;
    if (answer == TERMINAL_ALL)
        g_hash_table_add(p->series, g_strdup(prompt->series));
    if (answer == TERMINAL_ALL && prompt->sequel)
        g_hash_table_add(p->series, g_strdup(prompt->sequel));
    if (!p->is_applying)
        g_hash_table_remove_all(p->series);
    pthread_mutex_unlock(&p->lock);
}

static void decide(struct prompts *p, struct waiting *w)
{
    struct notices *notices = p->config.mount->config.notices;
    notices_set_asking(notices, true);
    enum terminal_answer answer = get_answer(p, w);
    notices_set_asking(notices, false);
    const char *why = why_withdrawn(w, is_closed(p)); /* This may have happened just before the answer. */
    if (why && answer != TERMINAL_NO)
        answer = TERMINAL_WITHDRAWN;
    note_answer(p, w->prompt, answer);
    if (answer == TERMINAL_NO || answer == TERMINAL_WITHDRAWN) {
        p->config.decline(end_wait(w), answer == TERMINAL_NO ? NULL : why);
        return;
    }
    if (answer == TERMINAL_BACKGROUND)
        w->edit->has_left_foreground = true;
    else
        w->edit->agreed = g_steal_pointer(&w->prompt);
    p->config.go_on(end_wait(w));
}

static void ask_all(void *prompts, GPtrArray *unused)
{
    struct prompts *p = prompts;
    for (;;) {
        decline_withdrawn(p);
        pthread_mutex_lock(&p->lock);
        struct waiting *w = p->is_applying ? NULL : g_queue_pop_head(&p->queue);
        pthread_mutex_unlock(&p->lock);
        if (!w)
            return;
        decide(p, w);
    }
}

/* ---- other threads ---- */

int prompts_new(const struct prompts_config *config, struct prompts **ret)
{
    struct prompts *p = g_new0(struct prompts, 1);
    p->config = *config;
    p->worker = worker_new("ask", ask_all, p);
    p->series = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    pthread_mutex_init(&p->lock, NULL);
    *ret = p;
    return -worker_add(p->worker, p); /* This starts the thread, so that no later call can fail. */
}

void prompts_free(struct prompts *p)
{
    if (!p)
        return;
    worker_free(p->worker);
    g_hash_table_unref(p->series);
    pthread_mutex_destroy(&p->lock);
    g_free(p);
}

void prompts_close(struct prompts *p)
{
    if (!p)
        return;
    pthread_mutex_lock(&p->lock);
    p->closed = true;
    worker_add(p->worker, p);
    pthread_mutex_unlock(&p->lock);
}

/* With the lock held. */
static void end_turn(struct prompts *p, struct edit *e)
{
    e->agreed->free(e->agreed);
    e->agreed = NULL;
    p->is_applying = false;
    if (p->applies_series)
        p->series_end_ms = monotonic_ms();
}

void prompts_add(struct prompts *p, struct edit *e, struct prompt *prompt)
{
    struct waiting *w = begin_wait(p, e, prompt);
    pthread_mutex_lock(&p->lock);
    if (e->agreed) { /* An edit that is asked again keeps its turn. */
        end_turn(p, e);
        g_queue_push_head(&p->queue, w);
    } else {
        g_queue_push_tail(&p->queue, w);
    }
    worker_add(p->worker, p);
    pthread_mutex_unlock(&p->lock);
}

void prompts_end(struct prompts *p, struct edit *e)
{
    pthread_mutex_lock(&p->lock);
    end_turn(p, e);
    worker_add(p->worker, p);
    pthread_mutex_unlock(&p->lock);
}
