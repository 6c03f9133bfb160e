#pragma once
/*
 * The configuration in force of one broker (kafka.server.DynamicBrokerConfig): its own entity over the cluster-wide
 * default entity over the properties file over Kafka's defaults. Pure, single-threaded.
 */
#include <glib.h>
#include "controller/kafka/properties.h"
#include "controller/config/definition.h"

struct dynamic_broker;

/* DescribeConfigsResponse.ConfigSource, the strongest first. */
enum config_source {
    SOURCE_TOPIC = 1,
    SOURCE_DYNAMIC_BROKER,
    SOURCE_DYNAMIC_DEFAULT_BROKER,
    SOURCE_STATIC_BROKER,
    SOURCE_DEFAULT,
};
enum broker_level { LEVEL_DEFAULT, LEVEL_BROKER, N_BROKER_LEVELS };

/* `config` is borrowed. */
struct dynamic_broker *dynamic_broker_new(const struct dialect *d, const struct broker_config *config);
void dynamic_broker_free(struct dynamic_broker *b);
const struct dialect *dynamic_broker_dialect(const struct dynamic_broker *b);

/* The value in force as Kafka prints it, newly allocated; NULL: null, or an unknown key. Secrets in clear. */
char *dynamic_broker_value(const struct dynamic_broker *b, const char *key);
/* The same as it was written, borrowed; NULL: the key is not set. */
const char *dynamic_broker_text(const struct dynamic_broker *b, const char *key);
/* The number in force; `fallback` if there is none. */
int64_t dynamic_broker_number(const struct dynamic_broker *b, const char *key, int64_t fallback);
/* Where it comes from, in the words of DescribeConfigs. */
const char *dynamic_broker_source(const struct dynamic_broker *b, const char *key);
/* What one source says for the key, as it was written; newly allocated, NULL: nothing. */
char *dynamic_broker_set_by(const struct dynamic_broker *b, enum config_source source, const char *key);
/* Does Kafka know the key, or is it set anywhere? */
bool dynamic_broker_has_key(const struct dynamic_broker *b, const char *key);
/* Adds the keys that a level declares or has in force to the set; they are borrowed. */
void dynamic_broker_add_keys(const struct dynamic_broker *b, GHashTable *set);
/* All keys to be shown, sorted; owned by the caller. */
GPtrArray *dynamic_broker_keys(const struct dynamic_broker *b);
/* What is in force of one level (char* -> char*), borrowed. */
GHashTable *dynamic_broker_level(const struct dynamic_broker *b, enum broker_level level);

/* What a level declares; takes the table over. It is not in force yet. */
void dynamic_broker_declare(struct dynamic_broker *b, enum broker_level level, GHashTable *config);
/* All that is declared comes in force. */
void dynamic_broker_enforce(struct dynamic_broker *b);
/* Returns what a level declares (char* -> char*), borrowed. */
GHashTable *dynamic_broker_declared(const struct dynamic_broker *b, enum broker_level level);
/* The same broker once more, to be freed; and with all that is declared in force. */
struct dynamic_broker *dynamic_broker_copy(const struct dynamic_broker *b);
struct dynamic_broker *dynamic_broker_as_declared(const struct dynamic_broker *b);

/* ---- reconfiguration.c ---- */
/* Replaces the configuration of one level (char* -> char*, borrowed). Values that no broker can have are left out,
 * each by itself. The rest comes in force as a whole, or not at all: it is refused if values contradict each
 * other, or if `running` and a running broker cannot make the change (a thread count may only be halved or
 * doubled). Returns what was left out or refused (char*, never NULL, usually empty). */
GPtrArray *dynamic_broker_set(struct dynamic_broker *b, enum broker_level level, GHashTable *config, bool running);
/* The two halves of dynamic_broker_set(). The first declares the values of the level, and returns what it has left
 * out. The second brings both levels into force, or returns why it cannot. */
GPtrArray *dynamic_broker_take(struct dynamic_broker *b, enum broker_level level, GHashTable *config);
GPtrArray *dynamic_broker_try(struct dynamic_broker *b, bool running);
/* What a running broker answers to one that asks for a new configuration of a level (DynamicBrokerConfig.validate):
 * NULL: it would be taken. Newly allocated. Nothing is changed. */
char *dynamic_broker_refusal(const struct dynamic_broker *b, enum broker_level level, GHashTable *config);
/* May a level carry this key? If not, why, in a static string (may be NULL if not wanted). */
bool dynamic_broker_key_allowed(const struct dialect *d, const char *key, bool per_broker, const char **ret_why);
/* Does it have the fields of an encoded password (PasswordEncoder)? What is in them is never looked at. */
bool dynamic_broker_password_encoded(const char *text);
/* One value of a dynamic key, with what KafkaConfig.validateValues() requires of it alone. As config_value_parse(). */
int dynamic_broker_parse_value(
        const char *key, const struct config_def *def, const char *value, char **ret, char **ret_why);
