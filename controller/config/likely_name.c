#include "controller/config/likely_name.h"

#include <string.h>
#include "controller/config/entity.h"
#include "controller/config/node_name.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"
#include "fs/tree/path.h"

#define USER_PREFIX "User:"

char *likely_subject(const char *name)
{
    /* The first alternative skips an escaped character or a quoted value, where a comma separates nothing. */
    static const char attribute[] = "(?:\\\\.|\"(?:\\\\.|[^\"])*+\")(*SKIP)(*FAIL)|(^|,) *([\\w.]+) *= *";
    if (!strchr(name, ' ') || !g_regex_match_simple("^[\\w.]+ *=", name, G_REGEX_RAW, 0))
        return NULL;
    g_autoptr(GRegex) regex = g_regex_new(attribute, G_REGEX_RAW, 0, NULL);
    g_autofree char *subject = g_regex_replace(regex, name, -1, 0, "\\1\\2=", 0, NULL);
    return g_strcmp0(subject, name) != 0 ? g_steal_pointer(&subject) : NULL;
}

bool likely_is_principal(const char *name)
{
    return g_ascii_strncasecmp(name, USER_PREFIX, strlen(USER_PREFIX)) == 0 && name[strlen(USER_PREFIX)];
}

/* Replaces `*node` with the node that was likely meant, and sets `*ret_why`. It changes neither for a good name. */
static void correct_node(char **node, bool is_user, const char **ret_why)
{
    g_autofree char *written = quota_real_name(*node);
    if (!written)
        return;
    bool has_prefix = is_user && likely_is_principal(written);
    const char *name = has_prefix ? written + strlen(USER_PREFIX) : written;
    g_autofree char *subject = is_user ? likely_subject(name) : NULL;
    if (g_strv_contains((const char *[]){"*", "default", ENTITY_DEFAULT, NULL}, name)) {
        *ret_why = "only " ENTITY_DEFAULT " stands for all users or clients";
        name = NULL;
    } else if (has_prefix) {
        *ret_why = "the prefix " USER_PREFIX " is only for ACLs";
    } else if (subject) {
        *ret_why = "Kafka spells a certificate's subject without these blanks";
    } else {
        return;
    }
    g_free(*node);
    *node = quota_node_name(subject ? subject : name);
}

static char *path_in_mount(struct mirror *m, const char *path, bool as_file)
{
    g_autofree char *file = mirror_offer_path(m, path + 1);
    bool has_data_file = as_file && path_child_of(path, "/config/users") && mirror_exists(m, path);
    return g_strconcat(file, has_data_file ? "/" NAME_DATA : "", NULL);
}

char *likely_name_warning(struct mirror *m, const char *path, bool as_file)
{
    const char *why = NULL;
    g_auto(GStrv) nodes = g_strsplit(path, "/", -1);
    /* In /config/users/USER/clients/CLIENT, each name follows its type. */
    for (guint i = 3; i < g_strv_length(nodes); i += 2)
        correct_node(&nodes[i], strcmp(nodes[i - 1], "users") == 0, &why);
    if (!why)
        return NULL;
    g_autofree char *likely = g_strjoinv("/", nodes), *file = path_in_mount(m, likely, as_file);
    g_autofree char *word = text_shell_word(file);
    return g_strdup_printf("this name probably matches nobody, because %s: use %s", why, word);
}

char *likely_name_encoding_advice(struct mirror *m, const char *encoded, bool as_file)
{
    g_autofree char *warning = likely_name_warning(m, encoded, as_file), *file = path_in_mount(m, encoded, as_file);
    if (!warning)
        return g_strdup_printf("Kafka percent-encodes this name; %s %s", as_file ? "write to" : "use", file);
    g_autofree char *word = text_shell_word(file);
    return g_strdup_printf("%s (if you do mean this name, Kafka percent-encodes it: %s)", warning, word);
}
