#pragma once
/* Reads the sizes of logs and disks, so that a reassignment plan can tell whether its replicas fit. These functions do
 * not fail the query. */
#include "controller/admin/plans/space.h"
#include "controller/admin/readers/inventory.h"

/* The first version of DescribeLogDirs that reports cordoned log dirs. */
enum { FIRST_VERSION_WITH_CORDONS = 5 };

/* Asks a live broker for all its logs, and does not wait. The query owns the request. The request fails after
 * CLIENT_SILENCE_MS if the broker is silent. If the broker is only slow, it fails after a few seconds, unless the
 * response is `required`. */
Request *disk_space_ask(struct query *q, int32_t broker, bool required);
/* Waits for the response, adds it to `space` and returns it. On failure it returns NULL, and both the request and the
 * broker's entry in `space` hold the reason. */
const struct DescribeLogDirsResponse *disk_space_receive(struct query *q, Request *r, Space *space);

/* For hosted brokers: adds all disks to `space`, with the logs of `topics` and of the topics that are being reassigned.
 * If `topics` is NULL, it adds all logs. It blocks. */
void disk_space_measure(struct query *q, const topic_names *topics, Space *space);
