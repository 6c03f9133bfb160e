#include "controller/program/repository/ignored_paths.h"

#include <fnmatch.h>
#include <string.h>
#include "controller/program/repository/definitions.h"

static bool is_negated(const char *pattern)
{
    return *pattern == '!';
}

static bool matches(const char *pattern, const char *label)
{
    return fnmatch(pattern + is_negated(pattern), label, FNM_LEADING_DIR) == 0;
}

/* Returns whether the pattern may match a path below `directory`. It compares only the text before the first wildcard,
 * so it can return true although nothing matches. */
static bool may_match_below(const char *pattern, const char *directory)
{
    g_autofree char *prefix = g_strconcat(directory, "/", NULL);
    const char *text = pattern + is_negated(pattern);
    size_t literal = strcspn(text, "*?[\\");
    if (!text[literal] && literal < strlen(prefix))
        return matches(pattern, directory);
    return strncmp(text, prefix, MIN(literal, strlen(prefix))) == 0;
}

bool ignored_paths_match(const GPtrArray *patterns, const char *label)
{
    for (guint i = patterns->len; i-- > 0;)
        if (matches(patterns->pdata[i], label))
            return !is_negated(patterns->pdata[i]);
    return false;
}

bool ignored_paths_have_all(const GPtrArray *patterns, const char *directory)
{
    g_autofree char *prefix = g_strconcat(directory, "/", NULL);
    for (guint i = patterns->len; i-- > 0;) {
        const char *pattern = patterns->pdata[i];
        if (is_negated(pattern) && may_match_below(pattern, directory))
            return false;
        if (!is_negated(pattern) && matches(pattern, g_str_has_suffix(pattern, "*") ? prefix : directory))
            return true;
    }
    return false;
}

/* Returns the line's pattern, without a comment and without the slashes that .gitignore allows around a pattern. A
 * label never has a blank, so a # after a blank begins a comment. */
static char *pattern_of(char *line)
{
    for (char *hash = strchr(line, '#'); hash; hash = strchr(hash + 1, '#')) {
        if (hash == line || g_ascii_isspace(hash[-1])) {
            *hash = '\0';
            break;
        }
    }
    g_strstrip(line);
    char *text = line + is_negated(line);
    if (strlen(text) > 1 && g_str_has_suffix(text, "/"))
        text[strlen(text) - 1] = '\0';
    return g_strconcat(is_negated(line) ? "!" : "", text + (text[0] == '/' && text[1]), NULL);
}

GPtrArray *ignored_paths_parse(const char *file, const char *text, struct complaints *c)
{
    GPtrArray *patterns = g_ptr_array_new_with_free_func(g_free);
    g_autoptr(GPtrArray) parents = definition_parents();
    g_auto(GStrv) lines = g_strsplit(text, "\n", -1);
    for (guint n = 0; lines[n]; n++) {
        g_autofree char *pattern = pattern_of(lines[n]), *where = g_strdup_printf("%s: line %u", file, n + 1);
        if (!*pattern)
            continue;
        bool can_match = may_match_below(pattern, "brokers/topics");
        for (guint i = 0; !can_match && i < parents->len; i++)
            can_match = may_match_below(pattern, (char *)parents->pdata[i] + 1);
        if (strpbrk(pattern, " \t"))
            complain(c, where, "a pattern cannot have a blank: write one pattern on each line, and %%20 for a space");
        else if (!can_match)
            complaints_warn(c, where,
                    "this pattern matches nothing. Paths are those that --diff prints, such as brokers/topics/orders "
                    "and kafka-acl/Topic/orders");
        g_ptr_array_add(patterns, g_steal_pointer(&pattern));
    }
    return patterns;
}
