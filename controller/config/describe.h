#pragma once
/* The configuration of a broker as DescribeConfigs tells it (kafka.server.ConfigHelper). Pure. */
#include "controller/config/dynamic_broker.h"

/* Where a value comes from. */
struct config_origin {
    char *name, *value; /* NULL: null, or a secret */
    enum config_source source;
};
struct config_entry {
    const struct config_def *def; /* NULL: Kafka does not know the key */
    char *name, *value;           /* NULL: null, or a secret */
    bool is_sensitive, is_read_only;
    GArray *origins; /* struct config_origin; the first is the one that counts, none: Kafka's default */
};
/* Each list of struct config_entry. */
struct broker_configs {
    struct dialect dialect;
    GArray *topic;   /* what a topic has without a configuration of its own */
    GArray *broker;  /* of this broker; NULL without `with_broker` */
    GArray *cluster; /* what is set for all brokers */
};

/* Builds the list `broker` only if `with_broker` is set. That list has hundreds of keys, and costs more than all the
 * rest of a request about a topic. */
struct broker_configs *broker_configs_new(const struct dynamic_broker *b, bool with_broker);
/* All that a topic has with this configuration (char* -> char*) of its own. `own` is its own value of the key, as Kafka
 * prints it; NULL: it has none, and the entry's value counts. */
void broker_configs_visit_topic(const struct broker_configs *c, GHashTable *config,
        void (*visit)(void *arg, const struct config_entry *e, const char *own), void *arg);
/* Accepts NULL. */
void broker_configs_free(struct broker_configs *c);
/* The first origin's. */
enum config_source config_entry_source(const struct config_entry *e);
