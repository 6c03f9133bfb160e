#pragma once
/* What `.state` shows of a controller: state_answers.c finds the place, these write the longer texts. */
#include "controller/core/core.h"

/* ---- partition_views.c ---- */
/* Serves VIEW_EACH_PARTITION. Returns 0, or the errno of a node that the states depend on. */
int partitions_visit(struct controller *c, const struct view_request *r);
/* 0, or the errno of a node without which the states of partitions, or their moves, are not all known. */
int partitions_read_error(struct controller *c);
int moves_read_error(struct controller *c);

/* ---- metrics.c ---- */
/* Prometheus text. `partial`: as in struct view_request. */
void metrics_append(struct controller *c, const struct view_request *r, GString *out);
/* Returns a new reference to the ISR. With `live`, only replicas on registered brokers count. */
struct broker_ids *partition_in_sync(const struct controller *c, const struct partition *p, bool live);
/* Returns the set of the partitions that a controller older than Kafka 2.4 is moving. Only /admin/reassign_partitions
 * shows those. The set is empty for our own controller. */
GHashTable *find_unrecorded_moves(struct controller *c);
/* Does an ACL hide the node or, if it is missing, the directory that would hold it? */
bool node_is_denied(struct controller *c, const char *path);
/* Does one hide a registration? That broker would look dead. */
bool brokers_are_denied(struct controller *c);
