#pragma once
/* What kind of cluster a mount has, and so which information is available. readers_facts() derives these flags from the
 * configuration, and other code tests them instead of the kind of source. */
#include "controller/kafka/service.h"

struct cluster_facts {
    bool hosted_brokers; /* Its brokers run in this process. */
    bool remote_brokers; /* Its brokers run elsewhere and answer requests. */
    /* The tree is the running cluster itself, and not a file that may outlast it. Then one of the next two is set. */
    bool running;
    bool in_zookeeper; /* The tree is ZooKeeper's, so it follows every change and has every topic. */
    bool polled;       /* The tree is built from responses, so it can be stale, and only requests change the cluster. */
    bool kraft;
    struct service service;
};
