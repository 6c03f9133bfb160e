#include "controller/repository/complaints.h"

#include "fs/base/text.h"

enum { MAX_SUBJECTS = 20 };

struct complaint {
    const char *prefix, *cause;
    GPtrArray *subjects;
};

G_GNUC_PRINTF(4, 0)
static void add(struct complaints *c, const char *prefix, const char *subject, const char *fmt, va_list args)
{
    g_autofree char *cause = g_strdup_vprintf(fmt, args);
    if (!c->by_cause)
        c->by_cause = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    struct complaint *same = g_hash_table_lookup(c->by_cause, cause);
    if (!same) {
        same = g_new(struct complaint, 1);
        *same = (struct complaint){prefix, cause, g_ptr_array_new_with_free_func(g_free)};
        g_hash_table_insert(c->by_cause, g_steal_pointer(&cause), same);
        g_queue_push_tail(&c->all, same);
    }
    if (subject)
        g_ptr_array_add(same->subjects, g_strdup(subject));
}

void complain(struct complaints *c, const char *subject, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add(c, "", subject, fmt, args);
    va_end(args);
    c->errors++;
}

void complaints_warn(struct complaints *c, const char *subject, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add(c, "warning: ", subject, fmt, args);
    va_end(args);
}

GPtrArray *complaints_take(struct complaints *c)
{
    GPtrArray *lines = g_ptr_array_new_with_free_func(g_free);
    for (struct complaint *next; (next = g_queue_pop_head(&c->all));) {
        g_autofree char *subjects = text_list(next->subjects, MAX_SUBJECTS);
        g_ptr_array_add(lines, g_strconcat(next->prefix, subjects, *subjects ? ": " : "", next->cause, NULL));
        g_ptr_array_unref(next->subjects);
    }
    g_clear_pointer(&c->by_cause, g_hash_table_unref);
    return lines;
}

void complaints_clear(struct complaints *c)
{
    g_ptr_array_unref(complaints_take(c));
}
