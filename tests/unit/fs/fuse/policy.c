#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "tests/unit/fs/fuse/kernel.h"

#include <errno.h>
#include <string.h>
#include "fs/tree/path.h"

static bool ends(const char *path, const char *suffix)
{
    return g_str_has_suffix(path, suffix);
}

bool kernel_always_directory(void *ctx, const char *path)
{
    return path[1] == '\0' || ends(path, ".dir");
}

static enum node_format format(void *ctx, const char *path)
{
    return ends(path, ".json") || ends(path, ".dir") || g_str_has_prefix(path, "/seq/") ? FORMAT_JSON
           : ends(path, ".num")                                                         ? FORMAT_NUMBER
           : ends(path, ".cfg")                                                         ? FORMAT_CONFIG
                                                                                        : FORMAT_OPAQUE;
}

static int may_write(const char *path, bool creates, char **ret_reason)
{
    if (strcmp(path, "/fixed") != 0)
        return 0;
    *ret_reason = g_strdup("it is fixed");
    return EPERM;
}

/* A line without `=` that has ended, or has a space, is none. */
static int check_lines(
        void *ctx, const char *path, const char *text, size_t len, GHashTable *keys, bool ended, char **ret_reason)
{
    for (const char *line = text, *end = text + len, *stop; line < end; line = stop + 1) {
        const char *newline = memchr(line, '\n', (size_t)(end - line));
        stop = newline ? newline : end;
        size_t n = (size_t)(stop - line);
        if (n == 0 || memchr(line, '=', n) || (!newline && !ended && !memchr(line, ' ', n)))
            continue;
        *ret_reason = g_strdup("no key=value");
        return EINVAL;
    }
    return 0;
}

/* As the real one: the final newline of a format goes, bad JSON of a special kind is refused, lines become text. */
static void command(void *ctx, const char *path, gen_t gen, void (*answer)(void *arg, int err), void *arg)
{
    struct kernel *k = ctx;
    pthread_mutex_lock(&k->lock);
    k->commands++;
    bool hold = k->hold_commands;
    int err = k->command_err;
    if (hold) {
        k->command_answer = answer;
        k->command_arg = arg;
    }
    pthread_mutex_unlock(&k->lock);
    if (!hold)
        answer(arg, err);
}

static bool plan_blocks(void *ctx, const char *path)
{
    return g_str_has_prefix(path, "/remote");
}

static void end_record(void *kernel, enum txn_fate fate)
{
    struct kernel *k = kernel;
    if (fate == TXN_NOT_COMMITTED)
        return;
    pthread_mutex_lock(&k->server);
    g_string_append(k->calls, "[undo]");
    pthread_mutex_unlock(&k->server);
}

static void plan_remote(struct kernel *k, const struct request *r, struct plan *ret)
{
    const char *value = r->value ? r->value->data : "";
    k->blocking_plans++;
    if (pthread_equal(pthread_self(), k->loop))
        k->stalls++;
    pthread_mutex_lock(&k->server);
    g_string_append_printf(
            k->calls, "[%s%s %s]", r->dry_run ? "dry " : "", r->type == REQ_SET ? "set" : "create", value);
    pthread_mutex_unlock(&k->server);
    if (strstr(value, "busy=1")) {
        plan_refuse(ret, EBUSY, "the server is busy");
    } else {
        plan_default(k->mirror, r, ret);
        ret->reason = g_strdup("a warning");
    }
    plan_on_end(ret, end_record, k);
}

static bool plans_state(void *ctx, const char *path)
{
    return strcmp(path, "/.state/steps") == 0;
}

/* Each byte before the last newline is a step. A letter writes the step's number to the node of that name, `!` is
 * refused, and any other does nothing. */
static void plan_step(struct kernel *k, const struct request *r, struct plan *ret)
{
    if (r->type != REQ_SET || r->value->len == 0)
        return;
    const char path[] = {'/', r->value->data[r->step], '\0'};
    g_autofree char *number = g_strdup_printf("%u", r->step);
    struct bytes *value = bytes_from_string(number);
    enum request_type type = mirror_exists(k->mirror, path) ? REQ_SET : REQ_CREATE;
    if (path[1] == '!')
        plan_refuse(ret, EBUSY, "step %u is refused", r->step);
    else if (g_ascii_isalpha(path[1]))
        plan_default(k->mirror, &(struct request){.type = type, .path = path, .value = value}, ret);
    ret->more = r->step + 1 < r->value->len - ends(r->value->data, "\n");
    ret->refusal = REFUSAL_FINAL;
    bytes_unref(value);
}

static void plan(void *ctx, const struct request *request, struct plan *ret)
{
    struct kernel *k = ctx;
    struct request r = *request;
    struct bytes *stripped = NULL;
    const char *path = r.path ? r.path : r.new_path;
    *ret = (struct plan){0};
    if (plan_blocks(k, path) || (r.new_path && plan_blocks(k, r.new_path))) {
        plan_remote(k, request, ret);
        return;
    }
    if (plans_state(k, path)) {
        plan_step(k, request, ret);
        return;
    }
    k->user = r.user;
    if (strcmp(path, "/fixed") == 0 && r.type != REQ_TOUCH) {
        plan_refuse(ret, EPERM, "it is fixed");
        return;
    }
    if (r.context == CONTEXT_COPY && r.type != REQ_MKDIR) {
        ret->type = PLAN_NOTHING;
        ret->reason = g_strdup("not copied");
        return;
    }
    if (ends(path, ".cmd") && r.type == REQ_CREATE && r.value->len > 0) {
        plan_refuse(ret, EPERM, "a command has no value");
        return;
    }
    bool makes = r.type == REQ_CREATE || r.type == REQ_UNLINK;
    if ((ends(path, ".cmd") && makes) || (ends(path, ".mark") && r.type == REQ_TOUCH)) {
        ret->type = PLAN_COMMAND;
        ret->command = command;
        ret->command_ctx = k;
        return;
    }
    if (r.type == REQ_CREATE && r.value->len == 0 && !r.raw && format(NULL, path) != FORMAT_OPAQUE) {
        plan_refuse(ret, EINVAL, "it begins with a value");
        return;
    }
    if (r.type == REQ_APPEND && r.value->len == 1) /* an empty line; the type is PLAN_NOTHING */
        return;
    if (r.value && strstr(r.value->data, "\"wrong\"")) {
        plan_refuse(ret, EINVAL, "a wrong field");
        return;
    }
    if (r.value && !r.raw && format(NULL, path) != FORMAT_OPAQUE && r.type != REQ_APPEND && r.value->len > 0 &&
            r.value->data[r.value->len - 1] == '\n')
        r.value = stripped = bytes_new(r.value->data, r.value->len - 1);
    if (strcmp(path, "/seq/n-") == 0 && r.type == REQ_CREATE) {
        ret->type = PLAN_TXN;
        ret->txn = txn_new(TXN_CLIENT);
        txn_create(ret->txn, path, bytes_ref((struct bytes *)r.value), CREATE_SEQUENTIAL);
    } else {
        plan_default(k->mirror, &r, ret);
        if (ends(path, ".mark") && ret->type == PLAN_TXN)
            ret->reason = g_strdup("it is only a mark");
    }
    bytes_unref(stripped);
}

/* `/.state/dir` holds `file` (its content is its path), `set` (writable) and `link`; all else below `parked` waits,
 * and so does the lookup of `slow`. */
static void ask(void *ctx, struct state_question *q)
{
    struct kernel *k = ctx;
    const char *path = q->path, *name = path_name(path);
    enum state_query query = q->query;
    static const struct state_entry entries[] = {
            {"file", STATE_FILE}, {"set", STATE_WRITABLE_FILE}, {"link", STATE_LINK}};
    bool parked = query == STATE_LOOKUP ? strcmp(name, "slow") == 0 : strstr(path, "parked") != NULL;
    if (parked || query == STATE_WRITE) {
        pthread_mutex_lock(&k->lock);
        g_queue_push_tail(&k->questions, q);
        pthread_mutex_unlock(&k->lock);
    } else if (query == STATE_READ) {
        g_autofree char *text = g_strconcat(path, "\n", NULL);
        state_answer_bytes(q, text, strlen(text));
    } else if (query == STATE_READLINK) {
        state_answer_bytes(q, "/target", 7);
    } else if (query == STATE_LIST) {
        state_answer_list(q, entries, G_N_ELEMENTS(entries));
    } else if (strcmp(name, "dir") == 0 || strcmp(path, "/.state") == 0) {
        state_answer_kind(q, STATE_DIRECTORY);
    } else if (strcmp(name, "set") == 0 || plans_state(k, path)) {
        state_answer_kind(q, STATE_WRITABLE_FILE);
    } else if (strcmp(name, "link") == 0) {
        state_answer_kind(q, STATE_LINK);
    } else if (strcmp(name, "file") == 0 || strcmp(name, "parked") == 0) {
        state_answer_kind(q, STATE_FILE);
    } else {
        state_answer_error(q, ENOENT);
    }
}

static struct path_traits describe(void *ctx, const char *path)
{
    bool is_secret = path_is_under(path, "/secret") || strcmp(path, "/.state/dir/dir/file") == 0;
    unsigned flags = (kernel_always_directory(ctx, path) ? PATH_DIRECTORY : 0) | (is_secret ? PATH_SECRET : 0) |
                     (ends(path, ".cmd") || ends(path, ".mark") ? PATH_CREATED_EMPTY : 0) |
                     (ends(path, ".kept.json") ? PATH_KEPT : 0) | (strcmp(path, "/seq/n-") == 0 ? PATH_SEQUENTIAL : 0) |
                     (plan_blocks(ctx, path) ? PATH_BLOCKS : 0) | (plans_state(ctx, path) ? PATH_PLANNED : 0);
    return (struct path_traits){.flags = flags, .format = format(ctx, path)};
}

static char *why_needed(const char *path, bool is_data)
{
    return g_strdup("it begins with a value");
}

struct policy kernel_policy(struct kernel *k)
{
    return (struct policy){.ctx = k,
            .describe = describe,
            .may_write = may_write,
            .why_needed = why_needed,
            .check_lines = check_lines,
            .plan = plan,
            .ask = ask};
}
