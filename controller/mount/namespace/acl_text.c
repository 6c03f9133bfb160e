#include "controller/mount/namespace/acl_text.h"

#include <errno.h>
#include <string.h>
#include "controller/kafka/lookup.h"
#include "controller/mount/namespace/values.h"
#include "fs/base/encoding.h"
#include "fs/base/explain.h"

#define BLANKS " \t"
#define LETTERS G_CSET_a_2_z G_CSET_A_2_Z
#define FORM "expected PERMISSION OPERATION HOST PRINCIPAL, as in 'Allow Read * User:app'"

void acl_edits_clear(struct acl_edits *edits)
{
    g_clear_pointer(&edits->add, g_array_unref);
    g_clear_pointer(&edits->remove, g_array_unref);
    g_clear_pointer(&edits->expected, g_array_unref);
}

static const char *skip_blanks(const char *at, const char *end)
{
    at += encoding_mark(at, (size_t)(end - at));
    while (at < end && (*at == ' ' || *at == '\t' || *at == '\r'))
        at++;
    return at;
}

/* Returns the end of the JSON object, or NULL. A newline in a string ends it too, so that the parser can refuse it. */
static const char *document_end(const char *at, const char *end)
{
    bool quoted = false;
    for (size_t depth = 0; at < end; at++) {
        if (quoted && *at == '\\' && at + 1 < end)
            at++;
        else if (*at == '"')
            quoted = !quoted;
        else if (!quoted && *at == '{')
            depth++;
        else if (quoted ? *at == '\n' : *at == '}' && --depth == 0)
            return at + 1;
    }
    return NULL;
}

/* Returns the end of the line or document that begins at `at`, or NULL if it is not finished. */
static const char *item_end(const char *at, const char *end)
{
    if (at < end && *at == '{')
        return document_end(at, end);
    const char *newline = memchr(at, '\n', (size_t)(end - at));
    return newline ? newline + 1 : NULL;
}

size_t acl_text_finished(const char *text, size_t len)
{
    const char *at = text, *end = text + len;
    for (const char *next; (next = item_end(skip_blanks(at, end), end));)
        at = next;
    return (size_t)(at - text);
}

bool acl_text_is_line(const char *text, size_t len)
{
    const char *at = skip_blanks(text, text + len);
    g_autofree char *start = g_strndup(at, MIN((size_t)(text + len - at), 80));
    return g_regex_match_simple("^-?(allow|deny)[ \\t]+\\w+[ \\t]", start, G_REGEX_CASELESS | G_REGEX_RAW, 0);
}

/* Returns the word at `*at`, which it terminates in place, and advances `*at` to the next word. */
static char *take_word(char **at)
{
    char *word = *at, *end = word + strcspn(word, BLANKS);
    *at = end + strspn(end, BLANKS);
    *end = '\0';
    return word;
}

/* Returns EINVAL. The reason quotes the word only if it looks like a keyword, as other text could be a password. */
static int refuse_word(const char *word, const char *wanted, char **ret_why)
{
    enum { SHOWN = 40 };
    bool shown = strlen(word) <= SHOWN && strspn(word, LETTERS "-_,") == strlen(word);
    return shown ? explain(EINVAL, ret_why, "\"%s\" is not %s; " FORM, word, wanted) : explain(EINVAL, ret_why, FORM);
}

int8_t acl_text_operation(const struct dialect *d, const char *word)
{
    g_auto(GStrv) parts = g_strsplit(word, "_", 3);
    g_autofree char *name = g_strjoinv("", parts);
    return (int8_t)(acl_is_operation(d, name) ? acl_operation_number(name) : 0);
}

static bool has_invisible_character(const char *text)
{
    for (; *text; text = g_utf8_next_char(text)) {
        gunichar c = g_utf8_get_char(text);
        if (g_unichar_iscntrl(c) || g_unichar_type(c) == G_UNICODE_FORMAT || (c != ' ' && g_unichar_isspace(c)))
            return true;
    }
    return false;
}

/* Returns why the host or principal looks like a mistake, or NULL. The principal is the rest of the line, so it would
 * otherwise absorb stray text, such as a comment. */
static const char *why_entry_is_suspect(const char *host, const char *principal)
{
    size_t type = strspn(principal, LETTERS G_CSET_DIGITS "-_.");
    const char *hash = strstr(principal, " #");
    if (type == 0 || principal[type] != ':')
        return "the fourth field is no TYPE:NAME; " FORM ". Quote the line, or the shell expands the *";
    if (has_invisible_character(host) || has_invisible_character(principal))
        return "the host or principal has a tab or an invisible character. If that is meant, write the entry as JSON";
    if (hash && (hash[2] == ' ' || !memchr(principal, '=', (size_t)(hash - principal)))) /* allows OU=Team #1 */
        return "a comment needs a line of its own. If the # is part of the principal, write the entry as JSON";
    return NULL;
}

/* Parses `PERMISSION OPERATION HOST PRINCIPAL`. It splits the line in place, and the strings of `ret` point into it. */
static int parse_entry(const struct dialect *d, char *line, struct acl *ret, char **ret_why)
{
    const char *permission = take_word(&line), *operation = take_word(&line);
    char *host = take_word(&line);
    *ret = (struct acl){line, host, acl_text_operation(d, operation), acl_permission_number(permission)};
    if (!*permission)
        return explain(EINVAL, ret_why, "to remove an entry, put the - directly before Allow or Deny");
    if (!*line)
        return explain(EINVAL, ret_why, "a field is missing; " FORM);
    if (ret->permission == 0)
        return refuse_word(permission, "Allow or Deny", ret_why);
    if (ret->operation == 0)
        return refuse_word(operation, "an operation such as All, Read, Write or Describe", ret_why);
    const char *misread = why_entry_is_suspect(host, line);
    return misread ? explain(EINVAL, ret_why, "%s", misread) : 0;
}

static int add_edit(struct acl_edits *edits, const struct acl *acl, bool removes, char **ret_why)
{
    GArray *to = removes ? edits->remove : edits->add;
    if (acls_contain(to, acl))
        return 0;
    if (!acls_remove(removes ? edits->add : edits->remove, acl) && removes)
        acls_add(edits->expected, acl);
    acls_add(to, acl);
    if (edits->add->len + edits->remove->len > MAX_APPENDED_ACLS)
        return explain(EFBIG, ret_why, "one write can have at most %d entries", MAX_APPENDED_ACLS);
    return 0;
}

static int parse_line(const struct dialect *d, const char *text, size_t len, struct acl_edits *edits, char **ret_why)
{
    while (len > 0 && g_ascii_isspace(text[len - 1]))
        len--;
    if (memchr(text, '\r', len))
        return explain(EINVAL, ret_why, "a line ends with CR alone. Convert the text: tr '\\r' '\\n'");
    if (len == 0 || *text == '#')
        return 0;
    if (!g_utf8_validate_len(text, len, NULL))
        return explain(EINVAL, ret_why, "the line is not UTF-8 text");
    g_autofree char *line = g_strndup(text, len);
    bool removes = *line == '-';
    struct acl acl;
    int err = parse_entry(d, line + removes, &acl, ret_why);
    return err != 0 ? err : add_edit(edits, &acl, removes, ret_why);
}

static int parse_document(
        const struct dialect *d, const char *text, size_t len, struct acl_edits *edits, char **ret_why)
{
    g_autoptr(cJSON) doc = json_parse_with_nul(text, len, ret_why);
    if (!doc || json_find_unsupported(doc, acl_fields, NULL, ret_why) || !check_acl(d, doc, ret_why))
        return EINVAL;
    g_autoptr(Bytes) data = bytes_new(text, len);
    g_autoptr(GArray) acls = acls_decode(data);
    int err = 0;
    for (guint i = 0; err == 0 && i < acls->len; i++)
        err = add_edit(edits, &g_array_index(acls, struct acl, i), /* removes= */ false, ret_why);
    return err;
}

int acl_text_parse(const struct dialect *d, const char *text, size_t len, struct acl_edits *ret, char **ret_why)
{
    *ret = (struct acl_edits){acls_decode(NULL), acls_decode(NULL), acls_decode(NULL)};
    const char *end = text + len;
    for (unsigned number = 1; (text = skip_blanks(text, end)) < end;) {
        const char *next = item_end(text, end);
        if (!next)
            return explain(EINVAL, ret_why, "line %u is not finished", number);
        g_autofree char *why = NULL;
        int err = (*text == '{' ? parse_document : parse_line)(d, text, (size_t)(next - text), ret, &why);
        if (err != 0 && (number > 1 || (next < end && *text != '{')))
            return explain(err, ret_why, "line %u of this write: %s", number, why);
        if (err != 0)
            return explain(err, ret_why, "%s", why);
        for (; text < next; text++)
            number += *text == '\n';
    }
    return 0;
}
