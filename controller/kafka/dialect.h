#pragma once
/* Which kind of cluster a tree describes. The zero value is a ZooKeeper tree of Kafka 3.9 or older. */
#include "fs/tree/mirror.h"

#define DIALECT_KRAFT "/kraft"
#define DIALECT_ORIGIN "/cluster/origin"
/* In the clone of a KRaft or admin-api tree: what the clone must remember of the original. */
#define DIALECT_CLONE "/cluster/clone"
/* In an admin-api tree: a config value that the broker does not reveal. */
#define HIDDEN_VALUE "[hidden]"
/* The feature that Confluent's brokers have instead of metadata.version. Its levels are not Kafka's. */
#define CONFLUENT_METADATA_VERSION "confluent.metadata.version"

struct dialect {
    bool kraft;           /* the cluster runs KRaft */
    bool admin_api;       /* the tree was built from admin requests, in either mode */
    bool canonical;       /* equal settings have equal bytes: either of the above, or a clone of one */
    bool parsed_values;   /* topic and broker values read as DescribeConfigs prints them: admin_api, or its clone */
    bool escaped_names;   /* names are as in config/node_name.h: the tree is canonical, or a loaded copy of one */
    int metadata_version; /* feature level of a KRaft cluster, or of a clone's original; 0: none */
};

struct dialect dialect_of(struct mirror *tree);
/* False: the nodes were built from records or responses, and no broker reads them. */
bool dialect_has_znodes(const struct dialect *d);
/* Does this config value stand for one that the broker did not reveal? */
bool dialect_hides(const struct dialect *d, const char *value);
bool dialect_is_kafka4(const struct dialect *d);
/* Returns whether every KRaft broker renames its leftover logs to `-stray` when it starts. Before Kafka 3.7, a broker
 * deletes them. False allows both, because a broker can be newer than the metadata version. */
bool dialect_keeps_strays(const struct dialect *d);
/* The data of DIALECT_CLONE. */
struct bytes *dialect_encode(const struct dialect *d);
