#include "fs/fuse/terminal/notices.h"

#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>
#include "fs/base/text.h"
#include "fs/fuse/callers/caller.h"
#include "fs/fuse/terminal/tty_output.h"

/* For this long after a change has ended, a line without a requester counts as its consequence. */
enum { CHANGE_LASTS_US = 5 * G_USEC_PER_SEC };
/* After such a pause, a refusal counts as that of a new command, as when an editor saves again. */
enum { COMMAND_GAP_US = G_USEC_PER_SEC };
/* How many different refusals of one command are shown. */
enum { MAX_REFUSALS = 10 };

struct notices {
    struct tty_output *output;
    tty_id log_tty;
    _Atomic tty_id run_tty;

    pthread_mutex_t lock; /* protects all below */
    struct {
        uint64_t number;
        tty_id tty;
        int64_t until_us;
    } change;
    /* The process that was refused last. */
    struct {
        pid_t pid;
        int64_t refused_us;
        GHashTable *reasons;
    } command;
};

struct notices *notices_new(enum own_stderr own)
{
    struct notices *n = g_new0(struct notices, 1);
    struct tty tty;
    n->output = tty_output_new();
    n->command.reasons = text_set_new();
    pthread_mutex_init(&n->lock, NULL);
    /* The daemon of --run has a session of its own, but its parent is in the terminal's. */
    if (own == STDERR_UNUSED || !tty_find_own(process_proc_id(getppid()), &tty))
        return n;
    if (own == STDERR_HAS_LOG)
        n->log_tty = tty_output_add(n->output, tty);
    else
        n->run_tty = tty_output_add(n->output, tty);
    return n;
}

void notices_free(struct notices *n)
{
    if (!n)
        return;
    tty_output_free(n->output);
    g_hash_table_unref(n->command.reasons);
    pthread_mutex_destroy(&n->lock);
    g_free(n);
}

struct requester notices_requester(struct notices *n)
{
    struct requester *r = requester_current();
    struct tty tty;
    if (n && r->exists && !r->knows_tty && tty_find(process_proc_id(r->pid), r->uid, &tty))
        r->tty = tty_output_add(n->output, tty);
    r->knows_tty = true;
    return *r;
}

/* ---- the last change ---- */

uint64_t notices_begin_change(struct notices *n)
{
    if (!n)
        return 0;
    tty_id tty = notices_requester(n).tty;
    pthread_mutex_lock(&n->lock);
    uint64_t number = ++n->change.number;
    n->change.tty = tty;
    n->change.until_us = INT64_MAX;
    pthread_mutex_unlock(&n->lock);
    return number;
}

void notices_end_change(struct notices *n, uint64_t change)
{
    if (!n)
        return;
    pthread_mutex_lock(&n->lock);
    if (n->change.number == change)
        n->change.until_us = g_get_monotonic_time() + CHANGE_LASTS_US;
    pthread_mutex_unlock(&n->lock);
}

static tty_id tty_of_last_change(struct notices *n)
{
    pthread_mutex_lock(&n->lock);
    tty_id tty = g_get_monotonic_time() <= n->change.until_us ? n->change.tty : NO_TTY;
    pthread_mutex_unlock(&n->lock);
    return tty;
}

/* ---- a command that is refused many times ---- */

/* Returns the line to show, or NULL if this command has already been given the same reason, or too many others. A
 * shell is one process for many commands, so its refusals are always shown. */
static const char *filter_refusal(struct notices *n, pid_t pid, const char *path, const char *line)
{
    if (pid == 0 || tty_process_is_shell(process_proc_id(pid)))
        return line;
    g_autoptr(GString) reason = g_string_new(line);
    g_string_replace(reason, path, "", 1);
    int64_t now_us = g_get_monotonic_time();
    pthread_mutex_lock(&n->lock);
    if (n->command.pid != pid || now_us > n->command.refused_us + COMMAND_GAP_US)
        g_hash_table_remove_all(n->command.reasons);
    n->command.pid = pid;
    n->command.refused_us = now_us;
    guint earlier = g_hash_table_size(n->command.reasons);
    bool is_new = earlier <= MAX_REFUSALS && g_hash_table_add(n->command.reasons, g_strdup(reason->str));
    pthread_mutex_unlock(&n->lock);
    if (!is_new)
        return NULL;
    return earlier < MAX_REFUSALS ? line : "the reasons for the further refusals of this command are in .state/errors";
}

/* ---- showing ---- */

static bool show(struct notices *n, tty_id tty, const char *line, bool is_late)
{
    g_autofree char *whole = g_strconcat("kafkafs: ", line, NULL);
    return tty != NO_TTY && tty_output_line(n->output, tty, whole, is_late);
}

void notices_show_error(struct notices *n, int err, const char *path, const char *line)
{
    if (!n)
        return;
    const struct requester r = notices_requester(n);
    tty_id tty = r.exists ? r.tty : tty_of_last_change(n);
    if (tty == n->log_tty && n->run_tty == NO_TTY)
        return;
    if (err != 0 && !(line = filter_refusal(n, r.pid, path, line)))
        return;
    bool is_late = !r.exists || r.has_left;
    if (!show(n, tty, line, is_late))
        show(n, n->run_tty, line, is_late);
}

void notices_show_hint(struct notices *n, const char *line)
{
    const struct requester r = notices_requester(n);
    if (n && r.exists)
        show(n, r.tty, line, r.has_left);
}

bool notices_show_to_run(struct notices *n, const char *line)
{
    return n && show(n, n->run_tty, line, /* is_late= */ !requester_current()->exists);
}

void notices_set_asking(struct notices *n, bool is_asking)
{
    if (n)
        tty_output_set_asking(n->output, n->run_tty, is_asking);
}

char *notices_end_run(struct notices *n)
{
    return n ? tty_output_take_waiting(n->output, atomic_exchange(&n->run_tty, NO_TTY)) : g_strdup("");
}

void notices_show_progress(struct notices *n, const struct requester *r, const char *text)
{
    if (n && (!text || tty_process_is_in_foreground(process_proc_id(r->pid))))
        tty_output_progress(n->output, r->tty, text);
}
