#include "fs/fuse/callers/restoration.h"

#include <errno.h>
#include <string.h>
#include "fs/fuse/callers/edits.h"

static void note_failure(struct edit *e, const char *path, int err, const char *why)
{
    journal_error(e->mount->errors, err, path, "the old value of this removed file was not restored: %s", why);
    e->restoration.failed++;
}

static bool take_removal(struct edit *e, const char *path, struct bytes **ret_value)
{
    struct operation op = callers_describe_edit(e);
    bool is_due = rules_take_removal(callers_lock(e->mount), &op, path, ret_value);
    callers_unlock(e->mount, &op);
    return is_due;
}

const char *restoration_next(struct edit *e, bool only_target, struct bytes **ret_value)
{
    struct restoration *r = &e->restoration;
    struct operation op = callers_describe_edit(e);
    if (op.type != OPERATION_WRITE)
        return NULL;
    op.type = OPERATION_FAILED_WRITE;
    if (!r->paths)
        r->paths = callers_judge(e->mount, &op).paths;
    if (!r->paths)
        return NULL;
    guint end = only_target ? 1 : r->paths->len;
    while (r->next < end) {
        const char *path = r->paths->pdata[r->next++];
        if (!take_removal(e, path, ret_value))
            continue;
        if (!r->has_timed_out || !*ret_value)
            return path;
        /* Each further file would keep the caller waiting for another timeout. */
        bytes_unref(*ret_value);
        note_failure(e, path, ETIMEDOUT, "the cluster is unreachable");
    }
    return NULL;
}

void restoration_note(struct edit *e, const struct edit *done)
{
    struct restoration *r = &e->restoration;
    if (!done->value)
        return;
    if (done->err != 0) {
        note_failure(e, done->path, done->err, done->reason);
        r->has_timed_out |= done->err == ETIMEDOUT;
        return;
    }
    e->has_changed = true;
    if (strcmp(done->path, edit_target(e)) == 0)
        r->has_restored_target = true;
    else
        r->others++;
}

char *restoration_summary(const struct edit *e)
{
    const struct restoration *r = &e->restoration;
    GString *text = g_string_new(NULL);
    if (r->has_restored_target)
        g_string_append(text, "the program had removed this file, so its old value was restored; ");
    if (r->others == 1)
        g_string_append(text, "1 other file that the program had removed was restored; ");
    else if (r->others > 1)
        g_string_append_printf(text, "%u other files that the program had removed were restored; ", r->others);
    if (r->failed > 0)
        g_string_append_printf(text, "%u removed file%s could not be restored%s; ", r->failed,
                r->failed == 1 ? "" : "s", r->has_timed_out ? " (.state/undo has the old values)" : "");
    if (text->len > 0)
        g_string_append(text, "the write failed: ");
    return g_string_free(text, text->len == 0);
}
