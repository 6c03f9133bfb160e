#include "fs/fuse/callers/history.h"

#include <string.h>
#include "fs/base/text.h"

enum { SWEEP_MS = 1000 };

struct history {
    const struct mount_facts *mount;
    bool (*has_ended)(pid_t process);
    GHashTable *processes; /* &key -> struct process_history */
    GQueue entries;        /* oldest first */
    size_t bytes;          /* of their values */
    int64_t now_ms, swept_ms;
};

static guint entry_hash(const void *entry)
{
    const struct history_entry *e = entry;
    return g_str_hash(e->path) ^ e->type;
}

static gboolean entry_equal(const void *left, const void *right)
{
    const struct history_entry *a = left, *b = right;
    return a->type == b->type && strcmp(a->path, b->path) == 0;
}

void history_set_value(struct history *h, struct history_entry *e, struct bytes *value)
{
    g_autoptr(Bytes) old = e->value;
    e->value = bytes_ref(value);
    h->bytes += value ? value->len : 0;
    h->bytes -= old ? old->len : 0;
}

static void drop_entry(struct history *h, struct history_entry *e)
{
    g_hash_table_remove(e->process->entries, e);
    g_queue_unlink(&h->entries, &e->link);
    history_set_value(h, e, NULL);
    g_free(e->path);
    g_free(e);
}

/* ---- processes ---- */

static bool is_identified(const struct process_history *p)
{
    return p->key > 0;
}

static int64_t key_of(struct operation *op)
{
    return operation_process(op) != 0 ? operation_process(op) : -(int64_t)op->user;
}

static void clear_command(struct command *c)
{
    g_free(c->program);
    g_clear_pointer(&c->names, g_hash_table_unref);
    *c = (struct command){0};
}

static void clear_process(struct history *h, struct process_history *p)
{
    g_autoptr(GList) entries = g_hash_table_get_keys(p->entries);
    for (const GList *e = entries; e; e = e->next)
        drop_entry(h, e->data);
    clear_command(&p->command);
    p->recursion = RECURSION_UNCHECKED;
}

static gboolean drop_process(void *key, void *process, void *history)
{
    struct process_history *p = process;
    clear_process(history, p);
    g_hash_table_unref(p->entries);
    g_free(p);
    return TRUE;
}

/* The start time shows that an id has been used again. /proc counts it in ticks, so one read in each tick is enough.
 * Lookups go without it, because they are frequent and change nothing. */
static void verify_identity(struct history *h, struct process_history *p, struct operation *op)
{
    enum { TICK_MS = 10 };
    bool is_verified = p->started != 0 && h->now_ms < p->verified_ms + TICK_MS;
    if (is_verified || op->type == OPERATION_LOOKUP)
        return;
    uint64_t started = operation_fact(op, FACT_STARTED)->started;
    if (started == 0)
        return;
    if (p->started != 0 && p->started != started)
        clear_process(h, p);
    p->started = started;
    p->verified_ms = h->now_ms;
}

struct process_history *history_find_process(struct history *h, struct operation *op)
{
    if (g_hash_table_size(h->processes) == 0) /* This saves identifying the caller. */
        return NULL;
    int64_t key = key_of(op);
    struct process_history *p = g_hash_table_lookup(h->processes, &key);
    if (p)
        verify_identity(h, p, op);
    return p;
}

struct process_history *history_process(struct history *h, struct operation *op)
{
    struct process_history *p = history_find_process(h, op);
    if (!p) {
        p = g_new0(struct process_history, 1);
        p->key = key_of(op);
        p->entries = g_hash_table_new(entry_hash, entry_equal);
        g_hash_table_insert(h->processes, &p->key, p);
        verify_identity(h, p, op);
    }
    p->active_ms = h->now_ms;
    return p;
}

/* Another name shows that the process has called execve(2). */
const struct command *history_command(struct history *h, struct operation *op)
{
    struct command *c = &history_process(h, op)->command;
    const char *program = operation_fact(op, FACT_PROGRAM)->program;
    if (c->names && g_strcmp0(c->program, program) == 0)
        return c;
    char **arguments = operation_fact(op, FACT_ARGUMENTS)->arguments;
    clear_command(c);
    c->program = g_strdup(program);
    c->names = text_set_new();
    for (char **argument = arguments; argument && *argument; argument++)
        g_hash_table_add(c->names, g_path_get_basename(*argument));
    c->is_git_update = program_is(program, PROGRAM_GIT) && git_updates_files(arguments);
    return c;
}

/* ---- entries ---- */

int64_t history_age_ms(const struct history *h, const struct history_entry *e)
{
    return h->now_ms - e->at_ms;
}

static bool has_expired(const struct history *h, const struct history_entry *e)
{
    bool lasts = e->is_lasting && is_identified(e->process);
    return !lasts && history_age_ms(h, e) > HISTORY_RECENT_MS;
}

static bool is_valid(const struct history *h, const struct history_entry *e)
{
    return !has_expired(h, e) && e->topic == mount_topic_of(h->mount, e->path);
}

struct history_entry *history_find(struct history *h, struct operation *op, enum operation_type type, const char *path)
{
    const struct process_history *p = history_find_process(h, op);
    const struct history_entry key = {.type = type, .path = (char *)path};
    struct history_entry *e = p ? g_hash_table_lookup(p->entries, &key) : NULL;
    return e && is_valid(h, e) ? e : NULL;
}

struct history_entry *history_add(struct history *h, struct operation *op, enum operation_type type, const char *path)
{
    struct process_history *p = history_process(h, op);
    const struct history_entry key = {.type = type, .path = (char *)path};
    struct history_entry *e = g_hash_table_lookup(p->entries, &key);
    if (!e) {
        e = g_new(struct history_entry, 1);
        *e = (struct history_entry){.type = type, .path = g_strdup(path), .process = p, .link.data = e};
        g_hash_table_add(p->entries, e);
        g_queue_push_tail_link(&h->entries, &e->link);
    } else if (!is_valid(h, e)) {
        history_set_value(h, e, NULL);
        *e = (struct history_entry){.type = type, .path = e->path, .process = p, .link = e->link};
    }
    e->topic = mount_topic_of(h->mount, path);
    e->at_ms = h->now_ms;
    g_queue_unlink(&h->entries, &e->link);
    g_queue_push_tail_link(&h->entries, &e->link);
    return e;
}

/* ---- the whole ---- */

/* Recent entries outlive their process, because its files can be closed, or written by a child, after its end. */
static gboolean drop_if_ended(void *key, void *process, void *history)
{
    const struct history *h = history;
    const struct process_history *p = process;
    bool is_idle = h->now_ms > p->active_ms + HISTORY_RECENT_MS;
    if (!is_idle || (is_identified(p) && !h->has_ended((pid_t)p->key)))
        return FALSE;
    return drop_process(key, process, history);
}

static void sweep(struct history *h)
{
    h->swept_ms = h->now_ms;
    g_hash_table_foreach_remove(h->processes, drop_if_ended, h);
    for (GList *item = h->entries.head, *next; item; item = next) {
        next = item->next;
        if (has_expired(h, item->data))
            drop_entry(h, item->data);
    }
}

void history_set_time(struct history *h, int64_t now_ms)
{
    h->now_ms = now_ms;
    if (now_ms > h->swept_ms + SWEEP_MS)
        sweep(h);
    while (h->entries.length > HISTORY_MAX_ENTRIES || h->bytes > HISTORY_MAX_BYTES)
        drop_entry(h, g_queue_peek_head(&h->entries));
}

struct history *history_new(const struct mount_facts *mount, bool (*has_ended)(pid_t process))
{
    struct history *h = g_new0(struct history, 1);
    h->mount = mount;
    h->has_ended = has_ended;
    h->processes = g_hash_table_new(g_int64_hash, g_int64_equal);
    return h;
}

void history_free(struct history *h)
{
    g_hash_table_foreach_remove(h->processes, drop_process, h);
    g_hash_table_unref(h->processes);
    g_free(h);
}
