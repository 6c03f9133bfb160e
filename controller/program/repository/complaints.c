#include "controller/program/repository/complaints.h"

#include <string.h>
#include "fs/base/text.h"

enum { MAX_SUBJECTS = 20 };

struct complaint {
    const char *prefix, *cause;
    GPtrArray *subjects;
};

/* Returns the format with [hidden] in place of its arguments. Of the full message, it keeps only the line number. */
static char *hide_arguments(const char *fmt, const char *message)
{
    g_autoptr(GRegex) arguments = g_regex_new("%\\w+((: )?%\\w+)*", G_REGEX_RAW, 0, NULL);
    g_autofree char *rest = g_regex_replace_literal(arguments, fmt, -1, 0, "[hidden]", 0, NULL);
    bool has_line = g_regex_match_simple("^line \\d+[,:]", message, G_REGEX_RAW, 0);
    return g_strdup_printf("%.*s%s%s. A link can lead to a secret, so to see the details, replace it with a copy",
            has_line ? (int)strcspn(message, ",:") : 0, message, has_line ? ": " : "", rest);
}

G_GNUC_PRINTF(4, 0)
static void add(struct complaints *c, const char *prefix, const char *subject, const char *fmt, va_list args)
{
    g_autofree char *message = g_strdup_vprintf(fmt, args);
    bool may_quote_secret = subject && g_str_has_suffix(subject, THROUGH_A_LINK) && strchr(fmt, '%');
    g_autofree char *cause = may_quote_secret ? hide_arguments(fmt, message) : g_strdup(message);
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
        /* An error's list comes last, so that it does not push the cause out of sight. */
        if (next->subjects->len > 1 && !*next->prefix)
            g_ptr_array_add(lines, g_strdup_printf("%s (for %s)", next->cause, subjects));
        else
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
