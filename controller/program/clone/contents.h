#pragma once
/*
 * What --with-offsets gives a clone in place of messages: staged values (controller/kafka/staged.h) and groups. They
 * replace all that the original's tree has of either. Pure.
 */
#include "controller/kafka/staged.h"

struct contents;

struct contents *contents_new(void);
void contents_free(struct contents *c);

/* The tree must have the topic. `sizes` (struct staged_size) is not empty. */
void contents_add_partition(struct contents *c, const char *topic, int32_t partition,
        const struct staged_offsets *offsets, const GArray *sizes);
/* The broker's next log dir. `disk` NULL: its capacity is unknown. */
void contents_add_log_dir(struct contents *c, int32_t broker, const struct staged_disk *disk);
/* The replica lies in this one of the broker's log dirs, counted from 0. */
void contents_place_replica(struct contents *c, int32_t broker, int dir, const char *topic, int32_t partition);
/* The znode of a group, and one below it, whose value is taken over. Each is added once. */
void contents_add_group(struct contents *c, const char *path);
void contents_add_to_group(struct contents *c, const char *path, struct bytes *value);

/* A line of the report, which names all that were added with the same `what`. That text must outlive the contents. */
void contents_name(struct contents *c, const char *what, const char *name);
/* The same for a line that names only the first, and counts the others. */
void contents_leave_out(struct contents *c, const char *what, const char *where);

/* The directories (char*) of the replicas that were placed, relative to the clone. A hosted broker completes an empty
 * one where it lies, and would otherwise choose the log dir itself. */
const GPtrArray *contents_replicas(const struct contents *c);
uint64_t contents_count_nodes(const struct contents *c);
