#include "controller/config/saved_secret.h"

#include <string.h>
#include "controller/config/credential.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"

bool saved_secret_is_placeholder(const struct config_entity *e, const char *key, const char *value)
{
    if (!value)
        return false;
    bool is_hidden = strcmp(value, HIDDEN_VALUE) == 0;
    if (e->kind == ENTITY_USER && credential_mechanism(key) != 0)
        return is_hidden || g_regex_match_simple("^iterations=\\d+\\z", value, G_REGEX_RAW, 0);
    return is_hidden && e->kind == ENTITY_BROKER;
}

char *saved_secret_advice(const struct config_entity *e, const char *key)
{
    g_autofree char *name = name_encode_path(e->path), *path = g_strconcat("config/", name, NULL);
    g_autofree char *file = text_shell_word(path), *word = text_shell_word(key);
    if (e->kind == ENTITY_USER && credential_mechanism(key) != 0)
        return g_strdup_printf("passwords cannot be copied: leave %s out of the file. To set one: mkdir -p %s && "
                               "echo \"%s=[password=${PASSWORD:?}]\" >> %s/.data",
                key, file, key, file);
    return g_strdup_printf("%s: " HIDDEN_VALUE " is a placeholder for a secret, and passwords cannot be copied. To set "
                           "the real value: printf '%%s\\n' %s=\"${VALUE:?}\" >> %s",
            text_clip(key), word, file);
}
