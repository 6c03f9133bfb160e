#include "fs/net/java_options.h"

#include <glib.h>
#include <stdbool.h>
#include <string.h>
#include <unistd.h>
#include "fs/base/account.h"
#include "fs/base/log.h"

static char *default_property(const char *name)
{
    if (strcmp(name, "/") == 0 || strcmp(name, "file.separator") == 0)
        return g_strdup("/");
    if (strcmp(name, "user.dir") == 0)
        return g_get_current_dir();
    bool is_home = strcmp(name, "user.home") == 0;
    if (!is_home && strcmp(name, "user.name") != 0)
        return NULL;
    char *value = is_home ? account_home() : account_name();
    if (!value)
        log_warning("${%s} in the JAAS file is not replaced, because uid %u is not in the user database: set %s", name,
                getuid(), is_home ? "HOME" : "USER");
    return value;
}

/* Kafka's scripts split KAFKA_OPTS at blanks, without regard to quotes. Java takes the last value. */
char *java_property(const char *name)
{
    g_auto(GStrv) words = g_strsplit_set(g_getenv("KAFKA_OPTS") ?: "", " \t\n", -1);
    const char *value = NULL;
    for (char **word = words; *word; word++) {
        char *end = strchrnul(*word, '=');
        const char *rest = *end ? end + 1 : end;
        *end = '\0';
        if (g_str_has_prefix(*word, "-D") && strcmp(*word + 2, name) == 0)
            value = rest;
    }
    return value ? g_strdup(value) : default_property(name);
}

char *java_expand(const char *text)
{
    GString *out = g_string_new(NULL);
    for (const char *start, *end; (start = strstr(text, "${")) && (end = strchr(start, '}')); text = end + 1) {
        g_autofree char *name = g_strndup(start + 2, (gsize)(end - start - 2)), *value = java_property(name);
        g_string_append_len(out, text, (value ? start : end + 1) - text);
        g_string_append(out, value ?: "");
    }
    return g_string_free(g_string_append(out, text), FALSE);
}
