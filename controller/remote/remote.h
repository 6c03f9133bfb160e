#pragma once
/*
 * The brokers of a cluster that runs elsewhere, as `.state/brokers` shows them. Each question is put to the broker that
 * it is about, over Kafka's protocol (controller/client), and answered when that answers.
 *
 *   remote.c    from a path to a broker, and back
 *   metadata.c, configs.c, log_dirs.c   what is asked, and how the answer reads as files
 *   config_queries.c  the settings and the validation that admin operations need
 *   zookeeper_executor.c  admin operations that a znode cannot express
 *   tree_configs.c  what brokers take from the tree: quotas, throttles
 *   brokers.c   fenced brokers, and `.state/bootstrap`
 *   views.c     routes the paths outside `.state/brokers`
 *   groups.c    `.state/groups` and a topic's groups; group_query.h lists its stages, group.c has the formats
 *   topic_size.c  a topic's bytes on disk
 *   deletion.c  what a deletion waits for
 *   settings.c  static settings, for --check and --clone
 *   query.c     a read that takes several surveys
 */
#include "controller/kafka/dialect.h"
#include "controller/kafka/ports.h"
#include "fs/base/journal.h"
#include "fs/tree/mirror.h"

struct client;
struct remote;

struct remote_config {
    struct client *client; /* must be stopped before remote_free() */
    struct mirror *mirror; /* where they are registered */
    struct journal *errors;
    struct dialect dialect;
};

struct remote *remote_new(const struct remote_config *config);
void remote_free(struct remote *r); /* accepts NULL */
/* None of them is ours to start or end. */
struct brokers_port remote_port(struct remote *r);
/* Answers as `tree` does, who reads the tree, and adds what only brokers know: groups, sizes, stuck deletions. */
struct controller_port remote_controller_port(struct remote *r, struct controller_port tree);
