#pragma once
/* What kind of cluster a mount has. The source fills this struct once (source/source.h), and all other code tests these
 * flags, never the source. */
#include <stdbool.h>

struct cluster_kind {
    bool writable;       /* The mount accepts writes. */
    bool is_cluster_dir; /* The tree is stored in a cluster directory, whose brokers run only if it is writable. */
    bool hosted_brokers; /* Its controller and brokers run in this process. */
    bool remote_brokers; /* Its brokers run elsewhere, and can be sent requests. */
    /* The tree is that of a cluster that is running elsewhere now, so writes need -o write and have guards by default.
     * One of the next two flags is then set. A KRaft log has remote brokers but is not live, because it can outlast
     * them. */
    bool live;
    bool in_zookeeper; /* The tree is ZooKeeper's, so it follows every change and has every topic. */
    bool polled;       /* The tree is built from responses, so it can be stale, and only requests change the cluster. */
};
