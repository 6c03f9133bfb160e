#include "fs/fuse/callers/restoration.h"

#include <errno.h>
#include <string.h>
#include "fs/fuse/callers/edits.h"
#include "fs/tree/path.h"

static void note_failure(struct edit *e, const char *path, const struct bytes *value, int err, const char *why)
{
    enum { MAX_REPEATED = 1000 }; /* A longer value would hide the cause, which follows it in the summary. */
    const struct policy *policy = e->mount->policy;
    g_autofree char *text = policy->without_secrets(policy->ctx, path, value);
    journal_error(e->mount->errors, err, path,
            "the old value of this removed file was not restored: %s; the old value was %s", why, text);
    if (!e->restoration.lost_value && strcmp(path, edit_target(e)) == 0 && strlen(text) <= MAX_REPEATED)
        e->restoration.lost_value = g_steal_pointer(&text);
    e->restoration.failed++;
}

static bool take_removal(struct edit *e, const char *path, struct removed_file *ret)
{
    struct operation op = callers_describe_edit(e);
    bool is_due = rules_take_removal(callers_lock(e->mount), &op, path, ret);
    callers_unlock(e->mount, &op);
    return is_due;
}

const char *restoration_next(struct edit *e, bool only_target, struct removed_file *ret)
{
    struct restoration *r = &e->restoration;
    struct operation op = callers_describe_edit(e);
    if (op.type != OPERATION_WRITE && op.type != OPERATION_CREATE)
        return NULL;
    op.type = op.type == OPERATION_WRITE ? OPERATION_FAILED_WRITE : OPERATION_FAILED_CREATE;
    if (!r->paths)
        r->paths = callers_judge(e->mount, &op).paths;
    if (!r->paths)
        return NULL;
    guint end = only_target ? 1 : r->paths->len;
    while (r->next < end) {
        const char *path = r->paths->pdata[r->next++];
        if (!take_removal(e, path, ret))
            continue;
        if (!r->has_timed_out || !ret->value)
            return path;
        /* Each further file would keep the caller waiting for another timeout. */
        note_failure(e, path, ret->value, ETIMEDOUT, "the cluster is unreachable");
        bytes_unref(ret->value);
    }
    return NULL;
}

void restoration_note(struct edit *e, const struct edit *done)
{
    struct restoration *r = &e->restoration;
    if (!done->value)
        return;
    if (done->err != 0) {
        note_failure(e, done->path, done->value, done->err, done->reason);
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
    const char *target =
            e->plan.of_source && e->path && !path_is_under(e->path, edit_target(e)) ? "the target" : "this file";
    if (r->has_restored_target)
        g_string_append_printf(text, "the program had removed %s, so its old value was restored; ", target);
    if (r->others == 1)
        g_string_append(text, "1 other file that the program had removed was restored; ");
    else if (r->others > 1)
        g_string_append_printf(text, "%u other files that the program had removed were restored; ", r->others);
    if (r->failed > 0)
        g_string_append_printf(text, "%u removed file%s could not be restored%s; ", r->failed,
                r->failed == 1 ? "" : "s", r->has_timed_out ? " (.state/undo has the old values)" : "");
    if (r->lost_value)
        g_string_append_printf(text, "%s had %s; ", target, r->lost_value);
    if (text->len > 0)
        g_string_append(text, "the write failed: ");
    return g_string_free(text, text->len == 0);
}
