#include "controller/config/log_level.h"

#include <string.h>
#include "fs/base/text.h"

/* The logger that a key names, also as in log4j.properties. NULL: it may be a plugin's, such as audit.log.level. */
static const char *logger_of(const char *key)
{
    static const char *const names[] = {"root", "kafka", "state.change.logger", NULL};
    const char *dot = strrchr(key, '.');
    if (g_str_has_suffix(key, "rootLogger") || strcmp(key, "rootLogger.level") == 0 || strcmp(key, "ROOT") == 0)
        return "root";
    if (g_str_has_prefix(key, "log4j.logger."))
        return key + strlen("log4j.logger.");
    bool is_kafkas = g_str_has_prefix(key, "kafka.") || g_str_has_prefix(key, "org.apache.");
    bool is_class = dot && g_ascii_isupper(dot[1]);
    return g_strv_contains(names, key) || ((is_kafkas || is_class) && g_ascii_strcasecmp(dot, ".level") != 0) ? key
                                                                                                              : NULL;
}

char *log_level_advice(const struct config_entity *e, const char *key, const char *value)
{
    static const char *const levels[] = {"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL", "OFF", NULL};
    const char *logger = e->kind == ENTITY_BROKER && !config_entity_def(e, key) ? logger_of(key) : NULL;
    g_autofree char *level = logger ? g_ascii_strup(value, (gssize)strcspn(value, ",")) : NULL; /* appenders follow */
    if (!level || !g_strv_contains(levels, level))
        return NULL;
    bool is_default = strcmp(e->name, ENTITY_DEFAULT) == 0;
    g_autofree char *pair = g_strconcat(text_clip(logger), "=", level, NULL), *word = text_shell_word(pair);
    return g_strdup_printf("a log level has no effect in a broker's config. %s: kafka-configs.sh --bootstrap-server "
                           "\"$(cat .state/bootstrap)\" --alter --entity-type broker-loggers --entity-name %s "
                           "--add-config %s",
            is_default ? "For each broker, use" : "Use", is_default ? "ID" : e->name, word);
}
