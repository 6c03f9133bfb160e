#include "fs/fuse/callers/callers.h"

#include "fs/base/clock.h"
#include "fs/fuse/callers/caller.h"
#include "fs/fuse/callers/rule.h"
#include "fs/fuse/callers/copy.h"

struct callers {
    pthread_mutex_t lock; /* The mirror's lock may be taken under it. */
    struct history *history;
    struct mount_facts mount;
};

struct callers *callers_new(const struct mount *m)
{
    struct callers *c = g_new0(struct callers, 1);
    pthread_mutex_init(&c->lock, NULL);
    c->mount =
            (struct mount_facts){m->policy, m->mirror, m->config.mountpoint, m->raw, store_is_polled(m->config.store)};
    c->history = history_new(&c->mount, process_has_ended);
    return c;
}

void callers_free(struct callers *c)
{
    history_free(c->history);
    pthread_mutex_destroy(&c->lock);
    g_free(c);
}

static void read_fact(struct operation *op, enum fact fact)
{
    fuse_req_t req = op->source;
    struct proc_facts *facts = &op->facts;
    switch (fact) {
    case FACT_PROCESS:
        facts->process = caller_process_id(req);
        break;
    case FACT_STARTED:
        facts->started = caller_process(req).started;
        break;
    case FACT_PROGRAM:
        facts->program = caller_program(req);
        break;
    case FACT_ARGUMENTS:
        facts->arguments = caller_arguments(req);
        break;
    case FACT_DIRECTORY:
        facts->directory = caller_directory(req);
        break;
    case FACT_VIM:
        facts->is_vim = process_is_vim(op->thread);
        break;
    case FACT_ORIGINAL:
        facts->has_original_open = copy_has_original_open(req, op->file.path);
        break;
    }
}

struct operand callers_operand(const struct entry *entry)
{
    static const enum operand_type types[] = {[ENTRY_NODE] = OPERAND_ZNODE,
            [ENTRY_DATA] = OPERAND_DATA,
            [ENTRY_TEMP] = OPERAND_PRIVATE,
            [ENTRY_VIRTUAL] = OPERAND_STATE};
    return (struct operand){types[entry->type], entry->path, entry->exists, entry->directory, entry->ino};
}

struct operation callers_describe(fuse_req_t req, enum operation_type type, struct operand file)
{
    return (struct operation){.type = type,
            .mount = &mount_of(req)->callers->mount,
            .file = file,
            .thread = fuse_req_ctx(req)->pid,
            .user = fuse_req_ctx(req)->uid,
            .unread_facts = UINT_MAX,
            .read_fact = read_fact,
            .source = req};
}

struct operation callers_describe_handle(
        struct mount *m, const struct handle *h, enum operation_type type, const char *path)
{
    return (struct operation){.type = type,
            .mount = &m->callers->mount,
            .file.path = path,
            .flags = h->flags,
            .handle = h->fh,
            .has_created = h->created,
            .has_emptied = h->fresh,
            .thread = h->opener,
            .user = h->user,
            .facts = {.is_vim = h->is_of_vim, .process = h->process}};
}

struct history *callers_lock(struct mount *m)
{
    pthread_mutex_lock(&m->callers->lock);
    history_set_time(m->callers->history, monotonic_ms());
    return m->callers->history;
}

void callers_unlock(struct mount *m, struct operation *op)
{
    pthread_mutex_unlock(&m->callers->lock);
    if (!op)
        return;
    g_clear_pointer(&op->facts.program, g_free);
    g_clear_pointer(&op->facts.arguments, g_strfreev);
    g_clear_pointer(&op->facts.directory, g_free);
}

struct ruling callers_judge(struct mount *m, struct operation *op)
{
    struct ruling r = rules_judge(callers_lock(m), op);
    callers_unlock(m, op);
    if (r.reason && r.type != RULING_REFUSE) {
        journal_error(m->errors, 0, r.subject, "%s", r.reason);
        g_clear_pointer(&r.reason, g_free);
    }
    return r;
}

void callers_note_failed_lookup(fuse_req_t req, int err, const char *path, const char *why)
{
    struct operation op = callers_describe(req, OPERATION_FAILED_LOOKUP, (struct operand){.path = path});
    op.err = err;
    op.why = why;
    struct mount *m = mount_of(req);
    const struct ruling r = rules_judge(callers_lock(m), &op);
    callers_unlock(m, &op);
    if (r.reason && r.is_quiet)
        journal_error_quietly(m->errors, err, path, r.reason);
    else if (r.reason)
        journal_error(m->errors, err, path, "%s", r.reason);
    g_free(r.reason);
}

bool callers_makes_directories(fuse_req_t req)
{
    struct operation op = callers_describe(req, OPERATION_LOOKUP, (struct operand){0});
    callers_lock(mount_of(req));
    bool is_mkdir = operation_runs(&op, PROGRAM_MKDIR);
    callers_unlock(mount_of(req), &op);
    return is_mkdir;
}
