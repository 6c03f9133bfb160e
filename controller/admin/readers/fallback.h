#pragma once
/* Finds the fallback of a topic config key: the value that a broker uses for a topic that does not set the key. */
#include "controller/config/config_edit.h"
#include "controller/admin/readers/query.h"

/* Where a broker's setting can come from, in order of precedence: its own dynamic config, the cluster-wide dynamic
 * default, and its properties file. */
enum settings_level { FROM_OWN, FROM_DEFAULT, FROM_FILE, N_LEVELS };

struct fallback {
    const struct config_def *def; /* the topic config key */
    GHashTable *levels[N_LEVELS]; /* char* -> char*; NULL if unknown */
    GHashTable *running;          /* the settings that the broker uses now; NULL if unknown */
    char *why;                    /* why the broker has not reported its settings, or NULL */
    bool never_told;              /* the broker does not report this setting, so a retry will not help */
};

/* Reads the dynamic levels from the tree, and asks the broker for the rest. If `why_not` is not NULL, the broker is not
 * asked, and that text becomes `ret->why`. */
void fallback_read(
        struct query *q, const struct config_def *def, int32_t broker, const char *why_not, struct fallback *ret);
void fallback_clear(struct fallback *f);

/* The next three functions return a value in the topic key's unit, or NULL if it is unknown. The caller frees it. */
/* Returns the value that results from the level `first` and the weaker ones. */
char *fallback_stored(const struct fallback *f, enum settings_level first);
/* Returns the value that the broker uses. It differs from the stored one while the broker lags behind the tree, or
 * after the broker has rejected a change. */
char *fallback_running(const struct fallback *f);
/* Returns the value that these broker settings give the topic key, in its unit, or else Kafka's default. */
char *fallback_of_settings(GHashTable *settings, const struct config_def *def);
/* Returns the value of a broker key in the broker's own dynamic config, or else in the cluster-wide one, or NULL. It
 * reads only the tree. The caller frees the result. */
char *fallback_dynamic(struct mirror *m, int32_t broker, const char *key);

/* Adds the broker of each replica of the topic to the set `brokers`. Brokers that are down are included, because their
 * settings will apply when they return. */
void fallback_add_hosts(GHashTable *brokers, struct mirror *m, const char *topic);
