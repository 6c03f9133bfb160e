#include "controller/brokers/faults/request_log.h"

#include <string.h>
#include "controller/kafka/fields.h"

/* The longest name of a topic fits, also inside a path. */
enum { MAX_VALUE = 300 };

static void append_cut(GString *out, const char *text, const char *after)
{
    g_autofree char *cut =
            text && strnlen(text, MAX_VALUE + 1) > MAX_VALUE
                    ? g_strdup_printf("%.*s...", (int)(g_utf8_find_prev_char(text, text + MAX_VALUE) - text), text)
                    : NULL;
    append_field(out, cut ? cut : text ? text : "", after);
}

void request_log_detail(GString *details, const char *key, const char *value)
{
    g_string_append(g_string_append_c(details, ' '), key);
    if (value)
        append_cut(g_string_append_c(details, '='), value, "");
}

void request_log_more(GString *details, size_t n_names)
{
    if (n_names > MAX_LOGGED_NAMES)
        g_string_append_printf(details, " more=%zu", n_names - MAX_LOGGED_NAMES);
}

void request_log_add(struct journal *requests, const struct logged_request *r)
{
    g_autoptr(GString) who = g_string_new(NULL);
    append_cut(who, r->client, " ");
    append_cut(who, r->principal, "");
    journal_event(requests, "%d %s %s %s%s", r->broker, who->str, r->request, r->result,
            r->details->len > 0 ? r->details->str : " -");
}
