/* What a request means where the policy has no rule of its own: plain ZooKeeper. */
#include "fs/tree/policy.h"

#include <errno.h>
#include <string.h>
#include "fs/base/text.h"

size_t request_count_lines(const struct request *request)
{
    size_t n = 0;
    for (size_t i = 0; request->value && i < request->value->len; i++)
        n += request->value->data[i] == '\n' || i + 1 == request->value->len;
    return n;
}

void plan_refuse_with(struct plan *ret, int err, char *reason)
{
    ret->type = PLAN_REFUSE;
    ret->err = err;
    g_free(ret->reason);
    ret->reason = reason;
}

void plan_refuse(struct plan *ret, int err, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    plan_refuse_with(ret, err, g_strdup_vprintf(fmt, ap));
    va_end(ap);
}

void plan_warn(struct plan *ret, const char *fmt, ...)
{
    enum { ENOUGH = 8192 };
    va_list ap;
    va_start(ap, fmt);
    g_autofree char *text = g_strdup_vprintf(fmt, ap);
    va_end(ap);
    g_autoptr(GString) line = g_string_new(NULL);
    text_append_printable(line, text, strlen(text));
    bool is_full = !ret->keeps_all_warnings && ret->reason && strlen(ret->reason) > ENOUGH;
    const char *added = is_full ? "more warnings were left out" : line->str;
    if (ret->reason && strstr(ret->reason, added))
        return;
    g_autofree char *before = ret->reason;
    ret->reason = before ? g_strconcat(before, "\n", added, NULL) : g_strdup(added);
}

struct txn *plan_txn(struct plan *ret, bool plan_again)
{
    ret->type = PLAN_TXN;
    ret->plan_again = plan_again;
    return ret->txn = txn_new(TXN_CLIENT);
}

struct completion {
    completion_function *function;
    void *arg;
    struct completion *next;
};

void plan_on_end(struct plan *plan, completion_function *function, void *arg)
{
    struct completion **last = &plan->completions;
    while (*last)
        last = &(*last)->next;
    *last = g_memdup2(&(struct completion){function, arg, NULL}, sizeof **last);
}

void plan_take_completions(struct plan *plan, struct plan *from)
{
    struct completion **last = &from->completions;
    while (*last)
        last = &(*last)->next;
    *last = plan->completions;
    plan->completions = g_steal_pointer(&from->completions);
}

bool plan_has_completion(const struct plan *plan, completion_function *function)
{
    const struct completion *c = plan->completions;
    while (c && c->function != function)
        c = c->next;
    return c != NULL;
}

void completions_run(struct completion **list, enum txn_fate fate)
{
    while (*list) {
        g_autofree struct completion *c = *list;
        *list = c->next;
        c->function(c->arg, fate);
    }
}

void plan_clear(struct plan *plan)
{
    g_free(plan->reason);
    g_free(plan->hint);
    completions_run(&plan->completions, TXN_NOT_COMMITTED);
    txn_free(plan->txn);
    if (plan->prompt)
        plan->prompt->free(plan->prompt);
    *plan = (struct plan){0};
}

/* What there is to know about one end of a rename. */
struct end {
    bool exists, directory;
    struct bytes *data; /* a reference */
    struct zstat stat;
};

static struct end look(struct mirror *m, const char *path)
{
    struct end e = {0};
    mirror_rdlock(m);
    struct znode *n = mirror_find(m, path);
    if (n) {
        e.exists = true;
        e.directory = znode_is_directory(n);
        e.data = bytes_ref(znode_data(n));
        e.stat = *znode_stat(n);
    }
    mirror_unlock(m);
    return e;
}

/* A leaf moves: its data under the new name, in one transaction. The data was read here, so the node must still be that
 * one; a target that comes or goes meanwhile fails as well, and the request is judged again. */
static void plan_rename(struct mirror *m, const struct request *request, struct plan *ret)
{
    struct end from = {.exists = true, .data = bytes_ref((struct bytes *)request->value)};
    if (request->path)
        from = look(m, request->path);
    struct end to = look(m, request->new_path);
    ret->of_source = !from.exists || from.directory || from.stat.ephemeral_owner != 0;
    if (!from.exists)
        plan_refuse_with(ret, ENOENT, NULL);
    else if (from.directory)
        plan_refuse(ret, EPERM, "a directory cannot be renamed: ZooKeeper has no such operation");
    else if (from.stat.ephemeral_owner != 0)
        plan_refuse(ret, EPERM, "an ephemeral node belongs to its session and cannot be renamed");
    else if (to.exists && !request->replace)
        plan_refuse_with(ret, EEXIST, NULL);
    else if (to.exists && to.directory)
        plan_refuse_with(ret, EISDIR, NULL);
    else {
        struct txn *txn = plan_txn(ret, /* plan_again= */ true);
        if (to.exists)
            txn_expect(txn, ret->result_op = txn_set(txn, request->new_path, bytes_ref(from.data), -1), &to.stat);
        else
            ret->result_op = txn_create(txn, request->new_path, bytes_ref(from.data), 0);
        if (request->path)
            txn_expect(txn, txn_delete(txn, request->path, -1), &from.stat);
    }
    bytes_unref(from.data);
    bytes_unref(to.data);
}

/* The line is put after what is there. */
static void plan_append(struct mirror *m, const struct request *request, struct plan *ret)
{
    struct end e = look(m, request->path);
    g_autoptr(GByteArray) all = g_byte_array_new();
    if (e.data)
        g_byte_array_append(all, (const guint8 *)e.data->data, e.data->len);
    g_byte_array_append(all, (const guint8 *)request->value->data, request->value->len);
    struct txn *txn = plan_txn(ret, /* plan_again= */ true);
    if (e.exists)
        txn_expect(txn, txn_set(txn, request->path, bytes_new(all->data, all->len), -1), &e.stat);
    else
        txn_create(txn, request->path, bytes_new(all->data, all->len), 0);
    bytes_unref(e.data);
}

void plan_default(struct mirror *m, const struct request *request, struct plan *ret)
{
    *ret = (struct plan){0};
    switch (request->type) {
    case REQ_MKDIR:
        ret->result_op = txn_create(plan_txn(ret, false), request->path, NULL, 0);
        break;
    case REQ_CREATE:
        ret->result_op = txn_create(plan_txn(ret, false), request->path, bytes_ref((struct bytes *)request->value), 0);
        break;
    case REQ_SET:
        txn_set(plan_txn(ret, false), request->path, bytes_ref((struct bytes *)request->value), -1);
        if (request->seen)
            txn_expect(ret->txn, 0, request->seen);
        break;
    case REQ_APPEND:
        plan_append(m, request, ret);
        break;
    case REQ_UNLINK:
    case REQ_RMDIR:
        txn_delete(plan_txn(ret, false), request->path, -1);
        break;
    case REQ_RENAME:
        plan_rename(m, request, ret);
        break;
    case REQ_TOUCH:
        ret->type = PLAN_NOTHING;
        break;
    }
}

void plan_stored_value(struct mirror *m, const struct request *request, const struct bytes *stored, struct plan *ret)
{
    struct request judged = *request;
    judged.value = stored;
    char *warnings = ret->reason;
    plan_default(m, &judged, ret);
    ret->reason = warnings;
}
