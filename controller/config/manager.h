#pragma once
/*
 * DynamicConfigManager of one broker: reads the entities under /config, processes the notifications in
 * /config/changes, and answers what is in force (kafka.server.ZkConfigManager, ConfigHandler, DynamicBrokerConfig).
 * Single-threaded code over an interface; the engine thread owns it. The core needs no disk, no clock and no thread.
 */
#include <glib.h>
#include "controller/config/describe.h"
#include "controller/kafka/properties.h"
#include "fs/tree/txn.h"

struct config_manager;

struct config_manager_env {
    void *ctx;
    struct dialect dialect;
    int (*get)(void *ctx, const char *path, struct bytes **ret_data, struct zstat *ret_stat); /* ZOK, ZNONODE */
    GPtrArray *(*children)(void *ctx, const char *path);
    int64_t (*now_ms)(void *ctx);
    /* Removes nodes (expired notifications), in bounded transactions, soon; each may be gone already. Takes the names
     * (full paths) over. */
    void (*remove)(void *ctx, GPtrArray *paths);
    void (*event)(void *ctx, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
    void (*error)(void *ctx, int err, const char *path, const char *fmt, ...) __attribute__((format(printf, 4, 5)));
    /* Unclean election was forbidden and is allowed now: by the topic's configuration, or by this broker's default
     * (`topic` NULL). */
    void (*unclean_enabled)(void *ctx, const char *topic);
    /* The broker's own configuration in force changed; at the start: it is not what the file says. */
    void (*broker_changed)(void *ctx);
    /* A notification has been processed. `path` is its entity, or the notification itself if that was not used. `why`
     * is NULL if the broker has accepted the config. The function may be NULL. */
    void (*processed)(void *ctx, const char *path, const char *why);
};

/* `config`: the static one, borrowed. Allocates only; config_manager_startup() reads. */
struct config_manager *config_manager_new(
        const struct broker_config *config, int64_t change_expiry_ms, const struct config_manager_env *env);
void config_manager_free(struct config_manager *m);
/* Start of the broker, once: notes which notifications are there and then reads all entities, the broker's own first.
 */
void config_manager_startup(struct config_manager *m);
/* The feed made the child `name` of /config/changes. */
void config_manager_change_created(struct config_manager *m, const char *name);
/* Returns the number up to which the broker ignores notifications, or -1. */
int64_t config_manager_last_change(const struct config_manager *m);
/* The first replica of the topic is made here, or was found on the disk: its configuration is read, unless it has
 * not changed since it was read last (LogManager.getOrCreateLog). When the last replica goes, configuration and
 * throttle are forgotten. */
void config_manager_topic_created(struct config_manager *m, const char *topic);
void config_manager_topic_removed(struct config_manager *m, const char *topic);

/* ---- views; NULL: no such entity. Text is newly allocated, sorted `key=value` lines. ---- */
/* kind: topics, clients, users, brokers, ips. Entities are named as under /config; users/<u>/clients/<c> as
 * "<u>/clients/<c>". */
GPtrArray *config_manager_entities(struct config_manager *m, const char *kind);
char *config_manager_effective(struct config_manager *m, const char *kind, const char *entity);
char *config_manager_source(struct config_manager *m, const char *kind, const char *entity);
/* Returns the value that this broker has applied for a topic, or NULL for an unknown key. The caller frees it. */
char *config_manager_topic_value(struct config_manager *m, const char *topic, const char *key);
/* Returns true if this broker has a replica of the topic, and uses other overrides for it than the tree has. It then
 * lacks a notification. Invalid values in the tree are left out of the comparison. */
bool config_manager_topic_is_behind(struct config_manager *m, const char *topic);
/* Adds a copy of the name of each such topic to the set. */
void config_manager_find_topics_behind(struct config_manager *m, GHashTable *topics);
/* Does the same for the paths of all other entities, such as brokers/2 and clients/c. */
void config_manager_find_others_behind(struct config_manager *m, GHashTable *paths);
/* Returns a text with the entities whose configs this broker has refused and why, or NULL. The caller frees it. */
char *config_manager_refused(struct config_manager *m);
/* Quotas in force for a pair; names percent-encoded as under /config/users. Never NULL. */
char *config_manager_quota(struct config_manager *m, const char *user, const char *client);
/* leader or follower: the topics with a throttle (names), and one topic's partitions: "0,2", "*", or NULL. */
GPtrArray *config_manager_throttled_topics(struct config_manager *m, bool leader);
char *config_manager_throttled(struct config_manager *m, bool leader, const char *topic);
/* All that DescribeConfigs tells; see describe.h. */
struct broker_configs *config_manager_describe(struct config_manager *m, bool with_broker);
/* Why this broker would not take the configuration (char* -> char*) as its own, or as the default of all (`of_all`).
 * NULL: it would. */
char *config_manager_refusal(const struct config_manager *m, bool of_all, GHashTable *config);
/* One value in force of the broker ("" and defaults included); newly allocated, NULL: unknown key. */
char *config_manager_broker_value(struct config_manager *m, const char *key);

/* Validates the values of a properties file, of all keys that Kafka knows: type, range, and what they must be
 * together. 0, or -EINVAL with the first reason; such a broker does not start. */
int config_static_validate(const struct dialect *d, const struct broker_config *config, char **ret_why);
