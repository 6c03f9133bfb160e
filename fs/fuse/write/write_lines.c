/* Writing `key=value` lines (FORMAT_CONFIG): checked one by one, applied together, or one by one with O_APPEND. */
#include <string.h>
#include "fs/base/text.h"
#include "fs/fuse/write/write.h"
#include "fs/fuse/write/write_value.h"

static int check(struct mount *m, struct handle *h, size_t from, bool ended, char **ret_why)
{
    g_autofree char *path = inode_path(m->inodes, h->inode);
    size_t len = staging_len(h->staging), start = MIN(from, len);
    if (!h->checked_keys)
        h->checked_keys = text_set_new();
    if (from == 0)
        g_hash_table_remove_all(h->checked_keys);
    return m->policy->check_lines(
            m->policy->ctx, path, staging_data(h->staging) + start, len - start, h->checked_keys, ended, ret_why);
}

int lines_check(struct mount *m, struct handle *h, char **ret_why)
{
    const char *text = staging_data(h->staging), *newline = memrchr(text, '\n', staging_len(h->staging));
    int err = check(m, h, h->checked, /* ended= */ false, ret_why);
    if (err == 0 && newline)
        h->checked = (size_t)(newline + 1 - text);
    return err;
}

int lines_check_last(struct mount *m, struct handle *h, char **ret_why)
{
    if (h->batches)
        return batches_check_rest(h, ret_why);
    return check(m, h, h->appending ? 0 : h->checked, /* ended= */ true, ret_why);
}

/* ---- with O_APPEND: one line after the other ---- */

/* One write, or the close that ends the last line. Between two, what is staged is the line that is not finished yet. */
struct append {
    enum answer answer;
    size_t before; /* staged before the write */
    size_t len;    /* of the write */
    size_t taken;  /* bytes of it in lines that have been applied */
    size_t start;  /* of the line in work, in what is staged: those before it have been applied */
};

/* The length of the finished line that begins at `start`, or of `all` of them; 0: there is none. */
static size_t finished_line(const struct handle *h, size_t start, bool all)
{
    const char *line = staging_data(h->staging) + start;
    size_t len = staging_len(h->staging) - start;
    const char *newline = len == 0 ? NULL : all ? memrchr(line, '\n', len) : memchr(line, '\n', len);
    return newline ? (size_t)(newline + 1 - line) : 0;
}

void lines_keep_rest(struct handle *h, size_t start)
{
    size_t rest = staging_len(h->staging) - start;
    g_autofree char *text = g_memdup2(staging_data(h->staging) + start, rest);
    staging_set(h->staging, text, rest);
}

static void answer_append(struct edit *e, int err, enum write_state state)
{
    struct append *a = e->arg;
    enum answer answer = a->answer;
    e->handle->state = write_state_after(e->handle->state, state);
    e->count = a->taken;
    g_free(a);
    value_answer(e, answer, err);
}

/* The first line of a write that is refused fails it; a later one cuts it short, and its writer comes again with it. */
static void refused(struct edit *e, int err)
{
    struct append *a = e->arg;
    bool first = a->taken == 0 || e->was_dropped; /* If all lines are stored, the writer would not come again. */
    e->handle->refused_line = true;
    staging_truncate(e->handle->staging, first && a->answer == ANSWER_WRITE ? a->before : 0);
    answer_append(e, first ? err : 0, WRITE_REFUSED);
}

/* What follows the last newline waits for its end, if it can become a line. */
static void begin_last(struct edit *e)
{
    struct append *a = e->arg;
    g_autofree char *why = NULL;
    lines_keep_rest(e->handle, a->start);
    int err = check(e->mount, e->handle, 0, /* ended= */ false, &why);
    if (err != 0) {
        value_improve_reason(e->mount, e->handle, &why);
        if (a->taken == 0) /* No line was finished, so the edit has not been submitted. */
            edit_submit_refusal(e, err, why);
        else
            refused(e, err);
        return;
    }
    a->taken = a->len;
    answer_append(e, 0, staging_len(e->handle->staging) > 0 ? WRITE_BEGUN : WRITE_NONE);
}

/* Makes the next finished line the edit's value. Returns false if there is none. */
static bool take_line(struct edit *e)
{
    struct append *a = e->arg;
    struct handle *h = e->handle;
    size_t line = finished_line(h, a->start, e->mount->policy->holds_writes);
    if (a->answer != ANSWER_WRITE)
        line = staging_len(h->staging);
    else if (lines_wait_for_last(e->mount, h))
        return false;
    if (line <= a->before)
        return false;
    bytes_unref(e->value);
    e->value = bytes_new(staging_data(h->staging) + a->start, line);
    return true;
}

static bool next_line(struct edit *e, int err)
{
    struct append *a = e->arg;
    if (err != 0)
        return false;
    value_made(e);
    if (a->answer != ANSWER_WRITE)
        return false;
    a->start += e->value->len;
    a->taken += e->value->len - a->before;
    a->before = 0;
    return take_line(e);
}

static void appended(struct edit *e, int err)
{
    if (err != 0)
        refused(e, err);
    else if (e->call != CALL_OTHER)
        answer_append(e, 0, WRITE_TAKEN); /* it stays: what comes next may be the rest of this line */
    else
        begin_last(e);
}

static void begin(fuse_req_t req, struct handle *h, struct append append)
{
    struct edit *e = value_edit(req, h, REQ_APPEND, appended);
    e->next = next_line;
    e->arg = g_memdup2(&append, sizeof append);
    e->call = value_call(append.answer);
    if (take_line(e))
        edit_submit(e);
    else
        begin_last(e);
}

void lines_append(fuse_req_t req, struct handle *h, const char *data, size_t len)
{
    struct mount *m = mount_of(req);
    if (!h->staging)
        h->staging = staging_new(&m->budget, MAX_STAGED);
    size_t skip = 0;
    if (h->state == WRITE_TAKEN && len > 0 && data[0] == '\n') { /* the end of a line that a close has applied */
        staging_truncate(h->staging, 0);
        skip = 1;
    }
    size_t before = staging_len(h->staging);
    int rc = staging_write(h->staging, before, data + skip, len - skip);
    if (rc < 0) {
        h->refused_line = true;
        h->failed = h->batches ? -rc : 0;
        value_refuse_size(req, h, rc);
    } else if (batches_begin(m, h, staging_data(h->staging), staging_len(h->staging))) {
        batches_send(req, h, len);
    } else {
        begin(req, h, (struct append){.answer = ANSWER_WRITE, .before = before, .len = len, .taken = skip});
    }
}

void lines_append_last(fuse_req_t req, struct handle *h, enum answer answer)
{
    begin(req, h, (struct append){.answer = answer});
}
