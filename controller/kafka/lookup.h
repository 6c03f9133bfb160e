#pragma once
/* What operations, plans and readers look up in the tree. Pure. */
#include "controller/kafka/znodes.h"
#include "fs/tree/mirror.h"

#define REASSIGN_PARTITIONS "/admin/reassign_partitions"
#define PREFERRED_ELECTION "/admin/preferred_replica_election"

/* In one request: MAX_RECORDS_PER_USER_OP of KRaft's controller. */
enum { KRAFT_MAX_PARTITIONS = 10000 };

typedef struct broker_ids BrokerIds;
typedef struct topic_assignment TopicAssignment;
G_DEFINE_AUTOPTR_CLEANUP_FUNC(BrokerIds, broker_ids_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC(TopicAssignment, topic_assignment_free)
G_DEFINE_AUTOPTR_CLEANUP_FUNC(cJSON, cJSON_Delete)

/* A reference to the node's data; NULL: null data, or no node. */
struct bytes *lookup_data(struct mirror *m, const char *path);
bool lookup_is_internal(const char *topic);
/* Returns who depends on an internal topic, as words that can follow "in which". Returns NULL for any other topic. */
const char *lookup_dependents(const char *topic);
bool lookup_topic_exists(struct mirror *m, const char *topic);
/* Returns whether the topic's znode exists and has never had a partition, as after `mkdir`. A topic that has only lost
 * its assignment is not bare, because its partitions still have their states. */
bool lookup_topic_is_bare(struct mirror *m, const char *topic);
/* Returns whether a topic of this name exists and is not bare. */
bool lookup_topic_is_taken(struct mirror *m, const char *topic);
bool lookup_topic_is_marked(struct mirror *m, const char *topic);
/* A hosted controller rewrites the marker when it starts a deletion, which then cannot be cancelled. Kafka's controller
 * does not, so this is false on a live cluster. */
bool lookup_deletion_has_started(struct mirror *m, const char *topic);
/* The same for these stats of the two znodes. A marker that was last written before the topic was created is left over
 * from an earlier topic of that name. */
bool marker_shows_start(const struct zstat *marker, const struct zstat *topic);
/* Is the cluster in the middle of its migration to KRaft? Then no controller acts on the tree. */
bool lookup_is_migrating(struct mirror *m);

bool lookup_is_registered(struct mirror *m, int32_t broker);
/* Returns what a message calls a broker that `brokers/ids` lacks: "fenced" if KRaft still has its registration, "not
 * registered" if not, and both if the cluster does not tell. */
const char *lookup_absence(struct mirror *m, int32_t broker);
/* Does the tree say that the broker takes no new replicas? */
bool lookup_is_cordoned(struct mirror *m, int32_t broker);
/* The registered brokers (int32_t), ascending. */
GArray *lookup_brokers(struct mirror *m);
/* NULL: not registered, or unreadable. */
struct broker_registration *lookup_registration(struct mirror *m, int32_t broker);
/* -1: there is none. */
int32_t lookup_controller(struct mirror *m);
/* `--bootstrap-server ADDRESS`, quoted for a shell. */
char *lookup_bootstrap_option(struct mirror *m);

/* False: the partition has no readable state. */
bool lookup_partition_state(struct mirror *m, const char *topic, int32_t partition, struct leader_and_isr *ret);
/* NULL: it is unknown which replicas have all messages. Kafka 4 empties the ISR of an offline partition. */
struct broker_ids *lookup_in_sync(struct mirror *m, const char *topic, int32_t partition);
/* Has the partition a state, and no running leader? */
bool lookup_is_offline(struct mirror *m, const char *topic, int32_t partition);
bool partition_is_moving(const struct partition_assignment *p);
/* Does it have exactly these replicas, or is it moving to them? */
bool partition_has_target(const struct partition_assignment *p, const struct broker_ids *target);

/* Decodes each topic once, for plans with thousands of partitions. */
GHashTable *topic_cache_new(void);
/* Borrowed from the cache; NULL: there is no such topic. */
const struct topic_assignment *topic_cache_topic(GHashTable *cache, struct mirror *m, const char *topic);
/* Borrowed from the cache; NULL: there is no such partition. `ret_seen` (may be NULL): the stat of the topic. */
const struct partition_assignment *topic_cache_partition(
        GHashTable *cache, struct mirror *m, const char *topic, int32_t partition, struct zstat *ret_seen);

/* The entries (struct reassignment_entry) of a plan; none if it is NULL or cannot be parsed. */
GArray *reassignment_entries(const struct bytes *plan);
/* Takes a reference to `replicas`, which may be NULL. */
void reassignment_add(GArray *entries, const char *topic, int32_t partition, struct broker_ids *replicas);
/* TOPIC-PARTITION, to be freed. */
char *partition_name(const char *topic, int32_t partition);
/* The first few of these names (char *) with commas between them, and how many more there are. To be freed. */
char *moves_list(const GPtrArray *names);
/* The same for the partitions of these entries. */
char *reassignment_names(const GArray *entries);
/* TOPIC-PARTITION -> a target (struct broker_ids). It owns both. */
GHashTable *moves_by_name_new(void);
/* Such a table for the valid entries of a plan, which may be NULL. */
GHashTable *reassignment_targets(const struct bytes *plan);
/* Leaves only the last entry of each partition. */
void reassignment_keep_last(GArray *entries);
