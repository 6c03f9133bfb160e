#include "fs/fuse/callers/restoration.h"

#include <errno.h>
#include <string.h>
#include "fs/base/text.h"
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

/* The journal cuts a very long line, so a long list of names continues in another one. */
static void note_other_file(struct edit *e, const char *path)
{
    enum { MAX_NAMES_BYTES = 4000 };
    struct restoration *r = &e->restoration;
    g_autofree char *earlier = r->names, *name = text_shell_word(path);
    bool is_full = earlier && strlen(earlier) + strlen(name) > MAX_NAMES_BYTES;
    if (is_full)
        journal_error(e->mount->errors, 0, edit_target(e), "these removed files were restored: %s", earlier);
    r->has_logged_names |= is_full;
    r->names = earlier && !is_full ? g_strconcat(earlier, ", ", name, NULL) : g_strdup(name);
    r->others++;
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
        note_other_file(e, done->path);
}

char *restoration_summary(const struct edit *e)
{
    const struct restoration *r = &e->restoration;
    GString *text = g_string_new(NULL);
    bool is_about_source = e->plan.of_source && e->path && !path_is_under(e->path, edit_target(e));
    g_autofree char *name = text_shell_word(edit_target(e));
    g_autofree char *target = is_about_source ? g_strconcat("the target ", name, NULL) : g_strdup("this file");
    if (r->has_restored_target)
        g_string_append_printf(text, "the program had removed %s, so its old value was restored; ", target);
    if (r->others == 1)
        g_string_append_printf(text, "1 other file that the program had removed was restored: %s; ", r->names);
    else if (r->others > 1)
        g_string_append_printf(text, "%u other files that the program had removed were restored: %s%s; ", r->others,
                r->names, r->has_logged_names ? " and those in the warnings above" : "");
    if (r->failed > 0)
        g_string_append_printf(text, "%u removed file%s could not be restored%s; ", r->failed,
                r->failed == 1 ? "" : "s", r->has_timed_out ? " (.state/undo has the old values)" : "");
    if (r->lost_value)
        g_string_append_printf(text, "%s had %s; ", target, r->lost_value);
    if (text->len > 0)
        g_string_append(text, "the write failed: ");
    return g_string_free(text, text->len == 0);
}
