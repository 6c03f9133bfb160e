#include "controller/config/nearest.h"
#include <glib.h>
#include <string.h>

enum { MAX_KEY = 64, MAX_NAME = 255 };

static bool is_synonym(const struct config_def *def, const char *key)
{
    for (const struct config_synonym *s = def->synonyms; s && s->key; s++)
        if (strcmp(s->key, key) == 0)
            return true;
    return false;
}

/* Levenshtein's distance, whatever the case: letters put in, taken out or replaced. Both have MAX_NAME at most.
 * Gives up at `limit`. */
static size_t distance(const char *a, const char *b, size_t limit)
{
    /* Topic names often share a long prefix, which does not change the distance. */
    while (*a && *a == *b) {
        a++;
        b++;
    }
    size_t row[MAX_NAME + 1], len = strlen(b);
    for (size_t i = 0; i <= len; i++)
        row[i] = i;
    for (size_t n = 1; *a; a++, n++) {
        size_t diagonal = row[0], least = n;
        row[0] = n;
        for (size_t i = 1; i <= len; i++) {
            size_t replaced = diagonal + (g_ascii_tolower(*a) != g_ascii_tolower(b[i - 1]));
            diagonal = row[i];
            row[i] = MIN(replaced, MIN(row[i], row[i - 1]) + 1);
            least = MIN(least, row[i]);
        }
        if (least >= limit)
            return limit;
    }
    return row[len];
}

const char *config_nearest_key(const struct config_table *table, const char *key)
{
    const char *nearest = NULL;
    size_t len = strlen(key), best = MAX(len / 3, 2) + 1;
    for (size_t i = 0; i < table->n && len <= MAX_KEY; i++) {
        const struct config_def *def = &table->defs[i];
        if (is_synonym(def, key))
            return def->name;
        size_t d = strlen(def->name) <= MAX_KEY ? distance(key, def->name, best) : best;
        if (d < best) {
            best = d;
            nearest = def->name;
        }
    }
    return nearest;
}

const char *config_meant_broker_key(const struct dialect *d, const char *key)
{
    const struct config_table *table = config_release(d)->broker;
    enum { MAX_TYPOS = 2 };
    const struct config_def *topic = config_def_find(config_release(d)->topic, key);
    size_t len = strlen(key), best = MAX_TYPOS + 1;
    const char *nearest = NULL;
    if (len > MAX_KEY || len <= 4 * (size_t)MAX_TYPOS || config_def_broker(d, key) ||
            config_is_broker_key_of_any_release(key))
        return NULL;
    if (topic && topic->synonyms)
        return topic->synonyms[0].key;
    for (size_t i = 0; i < table->n; i++) {
        const char *name = table->defs[i].name;
        size_t n = strlen(name);
        size_t typos = n <= MAX_KEY && MAX(n, len) - MIN(n, len) < best ? distance(key, name, best) : best;
        if (typos < best) {
            best = typos;
            nearest = name;
        }
    }
    return nearest;
}

const char *config_nearest_name(const GPtrArray *names, const char *name)
{
    enum { MAX_TYPOS = 8 }; /* This bounds the work for long names. */
    const char *nearest = NULL;
    size_t len = strlen(name);
    if (len > MAX_NAME)
        return NULL;
    size_t best = CLAMP(len / 3, 2, MAX_TYPOS) + 1;
    for (guint i = 0; i < names->len; i++) {
        const char *candidate = names->pdata[i];
        size_t n = strlen(candidate);
        if (n > MAX_NAME || MAX(n, len) - MIN(n, len) >= best)
            continue;
        size_t typos = distance(name, candidate, best);
        if (typos < best) {
            best = typos;
            nearest = candidate;
        }
    }
    return nearest;
}
