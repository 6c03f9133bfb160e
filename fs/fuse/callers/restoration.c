#include "fs/fuse/callers/restoration.h"

#include <errno.h>
#include <string.h>
#include "fs/fuse/replacement.h"

static void note_failure(struct edit *e, const char *path, int err, const char *why)
{
    journal_error(e->mount->errors, err, path, "the old value of this removed file was not restored: %s", why);
    e->restoration.failed++;
}

const char *restoration_next(struct edit *e, bool only_target, struct bytes **ret_value)
{
    struct restoration *r = &e->restoration;
    if (!e->is_replacement)
        return NULL;
    if (replacement_take(e->mount, e->process, edit_target(e), ret_value))
        return edit_target(e);
    /* Among callers that cannot be identified, another one may have removed the other files on purpose. */
    if (only_target || e->process == 0)
        return NULL;
    if (!r->paths)
        r->paths = replacement_paths(e->mount, e->process);
    while (r->next < r->paths->len) {
        const char *path = r->paths->pdata[r->next++];
        if (!replacement_take(e->mount, e->process, path, ret_value))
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
