#pragma once
/* The entities of dynamic configuration, the nodes below /config (kafka.server.ConfigType and ConfigEntityName). Pure.
 */
#include <glib.h>
#include "controller/config/definition.h"

#define ENTITY_DEFAULT "<default>"

enum entity_kind { ENTITY_TOPIC, ENTITY_CLIENT, ENTITY_USER, ENTITY_PAIR, ENTITY_BROKER, ENTITY_IP, N_ENTITY_KINDS };

struct config_entity {
    struct dialect dialect;
    enum entity_kind kind;
    char *path;   /* below /config: topics/t, users/u/clients/c */
    char *name;   /* the topic, client, user, broker or ip */
    char *client; /* ENTITY_PAIR; NULL otherwise */
};

/* Takes `<type>/<name...>` apart. 0, or -EINVAL with the reason: unknown type, or a name that none of its kind has. */
int config_entity_parse(const struct dialect *d, const char *path, struct config_entity *ret, char **ret_why);
void config_entity_clear(struct config_entity *e);
/* The keys it can have; NULL for a broker (config_def_broker()). */
const struct config_table *config_entity_table(const struct dialect *d, enum entity_kind kind);
/* The definition of a key of that entity; NULL: Kafka knows no such key there. */
const struct config_def *config_entity_def(const struct config_entity *e, const char *key);
/* May the key be set there? 0, or -EINVAL where Kafka's own tools refuse it; the reason (may be NULL if not wanted)
 * names the key that was probably meant. */
int config_entity_check_key(const struct config_entity *e, const char *key, char **ret_why);
/* The same for one pair: 0 with the value as Kafka prints it (a key without definition: as it is), or -EINVAL with the
 * reason. Outputs may be NULL. */
int config_entity_parse_value(
        const struct config_entity *e, const char *key, const char *value, char **ret, char **ret_why);
/* The value as a tree of its dialect shows it after a write, newly allocated. An invalid one is unchanged. */
char *config_entity_stored_value(const struct config_entity *e, const char *key, const char *value);
/* Returns one text for all spellings of a value. An invalid value and NULL stay as they are. The caller frees it. */
char *config_entity_canonical_value(const struct config_entity *e, const char *key, const char *value);
/* Returns whether Kafka reads the two values alike, such as 01 and 1. NULL is equal only to NULL. */
bool config_entity_same_value(const struct config_entity *e, const char *key, const char *a, const char *b);
/* Can a pair that may be set begin so? `value` NULL: the key itself has not ended yet. True also where only the end
 * shows that it is wrong. */
bool config_entity_may_begin(const struct config_entity *e, const char *key, const char *value);
