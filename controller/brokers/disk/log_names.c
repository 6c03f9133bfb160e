#include "controller/brokers/disk/log_names.h"
#include <errno.h>
#include <glib.h>
#include <string.h>
#include "fs/tree/path.h"

enum log_name_kind log_name_parse(const char *name, char *topic, int32_t *partition)
{
    static const struct {
        const char *suffix;
        enum log_name_kind kind;
    } suffixes[] = {{"-delete", LOG_DELETED}, {"-future", LOG_FUTURE}, {"-stray", LOG_STRAY}};
    enum log_name_kind kind = LOG_CURRENT;
    char base[NAME_MAX + 1];
    int32_t p;

    if (strlen(name) > NAME_MAX)
        return LOG_UNKNOWN;
    if (strcmp(name, "__cluster_metadata-0") == 0 || strcmp(name, "remote-log-index-cache") == 0)
        return LOG_SKIPPED;
    strcpy(base, name);
    for (size_t i = 0; i < G_N_ELEMENTS(suffixes); i++) {
        if (!g_str_has_suffix(name, suffixes[i].suffix))
            continue;
        kind = suffixes[i].kind;
        /* at the last dot: topics may have dots of their own (KAFKA-5232) */
        char *dot = strrchr(base, '.');
        if (!dot || strlen(dot) <= strlen(suffixes[i].suffix) + 1)
            return LOG_UNKNOWN;
        *dot = '\0';
    }
    char *dash = strrchr(base, '-');
    if (!dash || dash == base || !path_number(dash + 1, &p))
        return LOG_UNKNOWN;
    *dash = '\0';
    strcpy(topic, base);
    *partition = p;
    return kind;
}

int log_name_current(const char *topic, int32_t partition, char ret[NAME_MAX + 1])
{
    int n = g_snprintf(ret, NAME_MAX + 1, "%s-%d", topic, partition);

    return n > NAME_MAX ? -ENAMETOOLONG : 0;
}

void log_name_unique(const char *topic, int32_t partition, const char *suffix, char ret[NAME_MAX + 1])
{
    char tail[80];
    int n = g_snprintf(tail, sizeof tail, "-%d.%08x%08x%08x%08x-%s", partition, g_random_int(), g_random_int(),
            g_random_int(), g_random_int(), suffix);

    g_snprintf(ret, NAME_MAX + 1, "%.*s%s", NAME_MAX - n, topic, tail);
}
