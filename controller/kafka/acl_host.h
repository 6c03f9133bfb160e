#pragma once
/* The host of an ACL entry, which is `*`, an IP address, or since Kafka 4.4 a network such as 10.0.0.0/8. Pure. */
#include <stdbool.h>

#define ACL_ANY_HOST "*"

/* What a cluster does with an entry whose host is a network. */
enum acl_networks {
    NETWORKS_UNKNOWN,
    NETWORKS_IGNORED, /* The brokers are older than Kafka 4.4. They store the entry, but it matches no client. */
    NETWORKS_FROZEN,  /* Stored entries match, but the metadata version is too old for a new one. */
    NETWORKS_ENABLED,
};

/* Returns whether Kafka 4.4 reads the host as a network, which it does if the text has a slash. */
bool acl_host_is_network(const char *host);
/* Returns whether the host is `*`, an address as Java prints it, or a valid network. Any other host matches nobody. */
bool acl_host_is_valid(const char *host);
/* Returns whether every address of `inner` is one of `outer`. An invalid host lies only within `*` and itself. */
bool acl_host_contains(const char *outer, const char *inner);
/* Returns an IPv6 address as InetAddress.getHostAddress() prints it, or NULL for any other text. The caller frees
 * it. */
char *acl_host_java_spelling(const char *host);
