/* What could not be read, and why. */
#include <errno.h>
#include "controller/remote/bootstrap/reader_core.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"

static void omission_free(void *item)
{
    struct omission *o = item;
    g_free(o->subject);
    g_free(o->why);
    g_free(o);
}

GHashTable *omissions_new(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, NULL, omission_free);
}

int omission_of(const struct reader *r, const char *subject)
{
    const struct omission *o = g_hash_table_lookup(r->omissions, subject);
    return o ? o->err : 0;
}

/* Services refuse a request that they have switched off as invalid, or by a policy. */
static int read_errno(int err)
{
    return err == EINVAL ? EOPNOTSUPP : err == EACCES || err == EOPNOTSUPP || err == EHOSTDOWN ? err : ETIMEDOUT;
}

void omission_note(struct reader *r, const char *subject, int err, const char *why)
{
    if (err == 0) {
        g_hash_table_remove(r->omissions, subject);
    } else if (omission_of(r, subject) != read_errno(err)) {
        struct omission *o = g_new(struct omission, 1);
        *o = (struct omission){g_strdup(subject), read_errno(err), g_strdup(why), r->is_late};
        g_hash_table_replace(r->omissions, o->subject, o);
        if (r->config.omitted && !client_is_stopping(r->config.client))
            r->config.omitted(r->config.ctx, o);
    }
}

struct bytes *placeholder_for(int err)
{
    err = read_errno(err);
    return bytes_ref(err == EACCES ? &bytes_denied : err == EOPNOTSUPP ? &bytes_unsupported : &bytes_unreachable);
}

int omit_subtree(struct reader *r, const char *top, const Request *failed, char **ret_why)
{
    bool unanswered = read_errno(failed->err) == ETIMEDOUT;
    omission_note(r, top, failed->err, failed->why);
    if (!unanswered || !r->loaded) {
        update_remove(&r->update, top);
        ages_forget(r->ages, top);
        update_set(&r->update, top, placeholder_for(failed->err));
    }
    return unanswered ? explain(ETIMEDOUT, ret_why, "%s", failed->why) : 0;
}

GPtrArray *reader_omissions(const struct reader *r)
{
    g_autoptr(GPtrArray) subjects = text_sorted_keys(r->omissions);
    GPtrArray *all = g_ptr_array_new_with_free_func(omission_free);
    for (guint i = 0; i < subjects->len; i++) {
        const struct omission *o = g_hash_table_lookup(r->omissions, subjects->pdata[i]);
        const struct omission copy = {g_strdup(o->subject), o->err, g_strdup(o->why), o->is_late};
        g_ptr_array_add(all, g_memdup2(&copy, sizeof copy));
    }
    return all;
}

void reader_note_read(struct reader *r, const char *path)
{
    g_ptr_array_add(r->just_read, g_strdup(path));
}
