#include "controller/kafka/dialect.h"
#include "controller/readers/readers.h"

bool readers_are_polled(const struct readers *r)
{
    return r->config.source.polled || r->config.poller;
}

/* The facts are not cached, because a cluster can migrate to KRaft while it is mounted. */
struct cluster_facts readers_facts(const struct readers *r)
{
    const struct readers_config *config = &r->config;
    bool polled = readers_are_polled(r);
    return (struct cluster_facts){.hosted_brokers = r->reader && !config->client,
            .remote_brokers = config->client != NULL,
            .running = config->source.live,
            .in_zookeeper = config->source.live && !polled,
            .polled = polled,
            .kraft = mirror_exists(config->tree, DIALECT_KRAFT),
            .service = r->service};
}
