#include "controller/mount/namespace/written_text.h"

#include <glib.h>
#include <stdbool.h>
#include <string.h>
#include "controller/mount/namespace/acl_text.h"
#include "fs/base/encoding.h"

struct bytes *written_text_clean(const struct bytes *text)
{
    g_autoptr(GString) out = g_string_sized_new(text->len);
    bool after_cr = false;
    for (const char *at = text->data, *end = at + text->len; at < end; at++) {
        size_t mark = out->len == 0 || out->str[out->len - 1] == '\n' ? encoding_mark(at, (size_t)(end - at)) : 0;
        if (mark == 0 && !(after_cr && (*at == '\n' || *at == '\r')))
            g_string_append_c(out, *at == '\r' ? '\n' : *at);
        after_cr = *at == '\r';
        at += mark > 0 ? mark - 1 : 0;
    }
    return bytes_new(out->str, out->len);
}

static bool contains(const char *text, size_t len, const char *part)
{
    return memmem(text, len, part, strlen(part)) != NULL;
}

/* Returns whether a line begins with `{` after a `}`, with no comma between them. */
static bool has_two_documents(const char *text, size_t len)
{
    char last = '\0';
    for (size_t i = 0; i < len; i++) {
        if (last == '}' && text[i] == '{' && i > 0 && text[i - 1] == '\n')
            return true;
        if (!g_ascii_isspace(text[i]))
            last = text[i];
    }
    return false;
}

/* Finds curly quotes outside of JSON strings. Web pages and word processors turn straight quotes into curly ones. */
static bool has_curly_quotes(const char *text, size_t len)
{
    bool is_json = false, in_string = false;
    for (size_t i = 0; i < len; i++) {
        is_json |= text[i] == '{';
        if (!is_json && !g_ascii_isspace(text[i]))
            return false;
        if (in_string && text[i] == '\\')
            i++;
        else if (text[i] == '"')
            in_string = !in_string;
        else if (!in_string && len - i >= 3 && (contains(text + i, 3, "\u201C") || contains(text + i, 3, "\u201D")))
            return true;
    }
    return false;
}

/* Finds a heading or a setting as `kafka-configs.sh --describe` prints it, outside of comments. */
static bool is_described_config(const char *text, size_t len)
{
    g_autofree char *start = g_strndup(text, MIN(len, 65536));
    return g_regex_match_simple("^((Dynamic|All|Default|Quota|SCRAM credential) c|C)onfigs for |"
                                "^[ \\t]*+[\\w.-]++=.* sensitive=(true|false) synonyms=",
            start, G_REGEX_MULTILINE | G_REGEX_RAW, 0);
}

char *written_text_why_refused(const char *text, size_t len)
{
    const char *why = encoding_why_refused(text, len);
    if (why)
        return g_strdup(why);
    if (has_curly_quotes(text, len))
        return g_strdup("the JSON has curly quotes, as text from a web page often does: replace each with \"");
    if (acl_text_is_line(text, len))
        return g_strdup("an ACL line must be appended, with >>, to kafka-acl/TYPE/NAME or "
                        "kafka-acl-extended/prefixed/TYPE/NAME; a TYPE is Topic, Group, Cluster, TransactionalId, "
                        "DelegationToken or User");
    if (is_described_config(text, len))
        return g_strdup("this is the output of kafka-configs.sh --describe. Write only KEY=VALUE, one on each line, "
                        "without the heading, sensitive= and synonyms=");
    if (contains(text, len, "during rollback"))
        return g_strdup(
                "this is the output of kafka-reassign-partitions.sh --execute. To roll back, write only its line "
                "of JSON: grep '^{' FILE");
    if (contains(text, len, "Current partition replica assignment") ||
            contains(text, len, "Proposed partition reassignment configuration") ||
            (contains(text, len, "\"replicas\"") && has_two_documents(text, len)))
        return g_strdup(
                "the output of kafka-reassign-partitions.sh --generate contains two plans, the current assignment and "
                "the proposed one. Write only the JSON of one; `tail -n 1` gives the proposed plan");
    return NULL;
}
