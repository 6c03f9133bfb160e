#include "controller/kafka/dialect.h"
#include "controller/readers/readers.h"

/* The facts are not cached, because a cluster can migrate to KRaft while it is mounted. */
struct cluster_facts readers_facts(const struct readers *r)
{
    const struct readers_config *config = &r->config;
    bool polled = config->source.polled || config->poller;
    return (struct cluster_facts){.hosted_brokers = r->reader && !config->client,
            .remote_brokers = config->client != NULL,
            .running = config->source.live,
            .in_zookeeper = config->source.live && !polled,
            .polled = polled,
            .kraft = mirror_exists(config->tree, DIALECT_KRAFT),
            .service = r->service};
}
