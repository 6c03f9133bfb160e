#pragma once
/* What a broker writes to the tree when it starts (KafkaZkClient.createTopLevelPaths, registerBroker). */
#include "controller/brokers/engine/incarnation.h"

/* Persistent roots and the cluster id that are missing, as one transaction; NULL: none is. */
struct txn *registration_roots(struct engine *e);
/* The same for the nodes that every ZooKeeper has. Without a broker that starts and makes the rest, /brokers/ids is
 * among them: `touch brokers/ids/B` needs it. */
struct txn *registration_zookeeper_roots(struct engine *e, bool has_broker);
/* Reads the cluster id; NULL: none. */
char *registration_cluster_id(struct engine *e);
struct bytes *registration_encode(
        const struct broker_config *config, struct broker_endpoint *endpoints, size_t n_endpoints);
/* IBP < 3.0: a block of producer ids for a broker that starts. */
void registration_take_producer_ids(struct incarnation *inc, gen_t gen);
/* Registers the listeners in force, if they are others than those registered. */
void registration_update_listeners(struct incarnation *inc, gen_t gen);
/* Another hosted broker whose `advertised.listeners` has one of the same addresses: its id, or -1. */
int32_t registration_find_clash(const struct incarnation *inc);
