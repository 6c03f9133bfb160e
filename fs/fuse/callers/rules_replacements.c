/* Many programs replace a file by removing it and writing a new one. If that fails, the files (PATH_RESTORED) that the
 * process has just removed get their old values back. */
#include <fcntl.h>
#include <string.h>
#include "fs/fuse/callers/rule.h"
#include "fs/tree/path.h"

enum { CLEANUP_MS = 1000, MAX_REAL_AGE_MS = 15000 };

/* A shell removes no file itself. So among callers that cannot be identified, it is known not to be the remover. */
static struct history_entry *removal_of(struct history *h, struct operation *op, const char *path)
{
    return op->is_redirection && operation_process(op) == 0 ? NULL : history_find(h, op, OPERATION_UNLINK, path);
}

static struct history_entry *recent_removal_of(struct history *h, struct operation *op, const char *path)
{
    struct history_entry *removal = removal_of(h, op, path);
    return removal && history_age_ms(h, removal) <= HISTORY_RECENT_MS ? removal : NULL;
}

/* The real age of a removal counts up to the start of the write, so that a slow write does not lose the old value. A
 * held removal has no such limit, because discarding it changes nothing in the cluster. */
static struct history_entry *undoable_removal_of(struct history *h, struct operation *op, const char *path)
{
    struct history_entry *removal = recent_removal_of(h, op, path);
    if (!removal || removal->state != REMOVAL_DONE)
        return removal;
    bool precedes_write = removal->real_at_ms <= op->began_ms;
    int64_t until_ms = precedes_write ? op->began_ms : history_real_clock(h, removal->process);
    return until_ms - removal->real_at_ms <= MAX_REAL_AGE_MS ? removal : NULL;
}

static bool is_restored(const struct history_entry *removal)
{
    return removal->state == REMOVAL_RESTORED || removal->state == REMOVAL_RESTORED_HIDDEN ||
           removal->state == REMOVAL_KEPT;
}

/* ---- following changes ---- */

void note_change_for_replacements(struct history *h, struct operation *op, enum outcome outcome)
{
    struct process_history *p = outcome == OUTCOME_DONE ? history_find_process(h, op) : NULL;
    if (p)
        history_thread(h, op)->last_change = ++p->changes;
    bool is_written = outcome == OUTCOME_DONE && (op->type == OPERATION_WRITE || op->type == OPERATION_CREATE);
    if (!is_written && op->type != OPERATION_UNLINK)
        return;
    struct history_entry *latest = history_latest(h, OPERATION_UNLINK, op->file.path);
    if (latest) /* Another process's restoration keeps its state, so that its cleanup does not remove the new value. */
        history_note_removal(h, latest, ON_ANY_CHANGE);
    struct history_entry *own =
            is_written ? removal_of(h, op, op->file.path) : history_add(h, op, OPERATION_UNLINK, op->file.path);
    if (own)
        history_note_removal(h, own, ON_OWN_CHANGE);
    if (is_written)
        return;
    history_set_value(h, own, op->old_value);
    if (outcome == OUTCOME_HELD || (outcome == OUTCOME_DONE && op->old_value))
        history_note_removal(h, own, outcome == OUTCOME_HELD ? ON_HELD : ON_REMOVED);
    if (op->was_skipped)
        history_note_removal(h, own, ON_PRETENDED);
}

enum removal_state rules_removal(struct history *h, struct operation *op)
{
    /* A close must report an incomplete value even if it is too late to restore the file, or mv removes its source. */
    const struct history_entry *removal = op->type == OPERATION_CLOSE ? recent_removal_of(h, op, op->file.path)
                                                                      : undoable_removal_of(h, op, op->file.path);
    return removal ? removal->state : REMOVAL_NONE;
}

/* ---- between the removal and the write ---- */

/* No later write can undo a cancellation, so a guard refuses it before the program shows what it meant. Without guards,
 * a copier is told that the file is gone, and its plan joins the running one. rsync replaces by renaming. */
void rule_replaced_plan(struct history *h, struct operation *op, struct ruling *r)
{
    if (op->mount->is_raw || !operation_is_on(op, PATH_CANCELS))
        return;
    if (!op->mount->policy->guard) {
        if (op->file.exists && operation_runs(op, PROGRAM_COPIER) && !operation_runs(op, PROGRAM_RSYNC)) {
            history_note_removal(h, history_add(h, op, OPERATION_UNLINK, op->file.path), ON_PRETENDED);
            r->type = RULING_PRETEND_DONE;
        }
        return;
    }
    enum git_command git = history_command(h, op)->git;
    bool replaces = operation_runs(op, PROGRAM_REPLACER) || operation_runs(op, PROGRAM_COPIER) ||
                    operation_runs(op, PROGRAM_PATCH) || operation_runs(op, PROGRAM_VIM) || git == GIT_PATCH ||
                    git == GIT_CHECKOUT;
    if (!replaces)
        return;
    g_autofree char *why = g_strdup_printf("this program removes the file in order to replace or move it, which would "
                                           "cancel the running moves. To add a plan: "
                                           "cat PLAN > %s. To cancel the moves, use rm",
            op->file.path + 1);
    ruling_refuse(r, EPERM, why);
}

void rule_checkout(struct history *h, struct operation *op, struct ruling *r)
{
    if (operation_is_on(op, PATH_RESTORED) && history_command(h, op)->git == GIT_CHECKOUT)
        r->type = RULING_PRETEND_IF_REFUSED;
}

/* A poll brings a topic's removed config back as an empty one. */
static bool expects_no_file(const struct operation *op, const struct history_entry *removal)
{
    if (!removal || op->file.is_directory)
        return false;
    if (removal->state == REMOVAL_DONE)
        return !op->file.exists || op->mount->is_polled;
    if (removal->state != REMOVAL_RESTORED_HIDDEN && removal->state != REMOVAL_KEPT)
        return removal->state == REMOVAL_PRETENDED || removal->state == REMOVAL_HELD_PRETENDED;
    g_autoptr(Bytes) value = NULL;
    mirror_get(op->mount->mirror, op->file.path, &value, NULL);
    return bytes_equal(value, removal->value); /* If somebody has written the file since, it is a new one. */
}

/* The kernel refuses an exclusive creation by itself if it finds the name. So the remover's lookup must miss it. */
void rule_removed_name(struct history *h, struct operation *op, struct ruling *r)
{
    if (!op->file.exists) { /* A restored file must be visible as soon as the failed write returns. */
        const struct history_entry *latest = history_latest(h, OPERATION_UNLINK, op->file.path);
        if (latest && latest->state != REMOVAL_NONE && latest->state != REMOVAL_PRETENDED)
            r->type = RULING_PRETEND_ABSENT;
        return;
    }
    if (!expects_no_file(op, removal_of(h, op, op->file.path)) || operation_process(op) == 0)
        return;
    enum system_call call = operation_syscall(op);
    bool may_create = call == SYSCALL_UNKNOWN && recent_removal_of(h, op, op->file.path);
    if (call == SYSCALL_CREATE_EXCLUSIVE || call == SYSCALL_LINK || may_create)
        r->type = RULING_PRETEND_ABSENT;
}

/* An open without O_EXCL can also mean the existing file, so it counts only soon after the removal. */
static bool creates_again(struct history *h, struct operation *op)
{
    if (op->flags & (O_EXCL | O_TRUNC))
        return true;
    return recent_removal_of(h, op, op->file.path) && (op->type == OPERATION_CREATE || operation_may_create(op));
}

/* A process that has removed a file can create it as new, even if the tree has it. */
void rule_new_file(struct history *h, struct operation *op, struct ruling *r)
{
    struct history_entry *removal = removal_of(h, op, op->file.path);
    if (!expects_no_file(op, removal))
        return;
    bool is_next_attempt = is_restored(removal) && creates_again(h, op);
    if (!is_next_attempt && !(op->flags & O_EXCL))
        return;
    r->flags = (op->flags & ~O_EXCL) | O_TRUNC;
    history_note_removal(h, removal, ON_CREATED);
    if (is_next_attempt)
        history_renew(h, removal);
    if (is_next_attempt && (op->flags & O_APPEND)) /* Appended lines change the stored value, even with O_TRUNC. */
        r->type = RULING_REMOVE_FIRST;
}

/* ---- after a failure ---- */

/* A new FILE.SUFFIX counts as a temporary file of FILE, unless the cluster uses that name, as for a topic. */
static bool writes_temporary_of_removed(struct history *h, struct operation *op)
{
    const char *path = op->file.path, *suffix = op->has_created ? strrchr(path_name(path), '.') : NULL;
    if (!suffix)
        return false;
    g_autofree char *original = g_strndup(path, (size_t)(suffix - path));
    return undoable_removal_of(h, op, original) && !op->mount->policy->name_in_use(op->mount->mirror, path);
}

void rule_failed_replacement(struct history *h, struct operation *op, struct ruling *r)
{
    const struct process_history *p = history_find_process(h, op);
    if (!p)
        return;
    bool has_removed_target = undoable_removal_of(h, op, op->file.path) && operation_is_on(op, PATH_RESTORED);
    /* git stops at any failure in its work tree. In its own directory, it only tries whether links work. */
    bool stops_git =
            p->command.git != GIT_NONE && (op->type == OPERATION_FAILED_WRITE || operation_is_on(op, PATH_MANAGED));
    if (!has_removed_target && !writes_temporary_of_removed(h, op) && !stops_git)
        return;
    r->type = RULING_RESTORE;
    /* Among callers that cannot be identified, another one may have removed the other files on purpose. */
    bool is_identified = operation_process(op) != 0;
    r->paths = is_identified ? history_paths(h, op, OPERATION_UNLINK) : g_ptr_array_new_with_free_func(g_free);
    g_ptr_array_insert(r->paths, 0, g_strdup(op->file.path));
}

/* The kernel refuses a link from another filesystem by itself, so its lookup is the only request. */
void rule_hard_link(struct history *h, struct operation *op, struct ruling *r)
{
    if (rules_removal(h, op) == REMOVAL_DONE && operation_syscall(op) == SYSCALL_LINK)
        r->type = RULING_RESTORE;
}

bool rules_take_removal(struct history *h, struct operation *op, const char *path, struct removed_file *ret)
{
    struct history_entry *removal = undoable_removal_of(h, op, path);
    enum removal_state state = removal ? removal->state : REMOVAL_NONE;
    bool is_due = state == REMOVAL_DONE || state == REMOVAL_HELD || state == REMOVAL_HELD_PRETENDED;
    /* A second attempt has nothing to undo, but can be followed by a cleanup like the first. */
    if (!is_due && state != REMOVAL_REOPENED && state != REMOVAL_KEPT)
        return false;
    *ret = (struct removed_file){.topic = removal->topic};
    if (state == REMOVAL_DONE)
        ret->value = bytes_ref(removal->value);
    /* A program that could not make a link may copy the file instead. */
    bool may_copy_instead = op->type != OPERATION_WRITE && operation_process(op) != 0;
    history_note_removal(h, removal, may_copy_instead ? ON_FAILED_CREATE : ON_FAILED_WRITE);
    removal->thread = op->thread;
    removal->changes = removal->process->changes;
    history_renew(h, removal);
    return is_due;
}

/* A process can copy several files at once, so other threads' changes do not count for the one that failed. */
static bool is_next_change(struct history *h, struct operation *op, const struct history_entry *restored)
{
    bool has_failed_itself = op->thread == restored->thread;
    uint64_t last_change = has_failed_itself ? history_thread(h, op)->last_change : restored->process->changes;
    return last_change <= restored->changes;
}

/* Many libraries remove their output after a failed copy, which would be the restored file. */
void rule_cleanup(struct history *h, struct operation *op, struct ruling *r)
{
    struct history_entry *removal = removal_of(h, op, op->file.path);
    if (!removal || !is_restored(removal) || history_age_ms(h, removal) > CLEANUP_MS || !is_next_change(h, op, removal))
        return;
    if (operation_process(op) == 0) {
        r->reason = g_strdup("the file that was just restored is being removed again; outside the daemon's PID "
                             "namespace, a program's cleanup cannot be told from a separate rm");
        return;
    }
    ruling_refuse(r, EPERM,
            "the file stays: it was not removed, because this program has just failed to replace it; to remove it, use "
            "a separate rm");
    if (op->mount->policy->refuses_cleanup)
        return;
    r->type = RULING_PRETEND_DONE; /* The program can make a second attempt at once. */
    r->err = 0;
    g_autoptr(Bytes) value = NULL;
    mirror_get(op->mount->mirror, op->file.path, &value, NULL);
    if (removal->state != REMOVAL_KEPT)
        history_set_value(h, removal, value);
    history_note_removal(h, removal, ON_PRETENDED);
}
