#pragma once
/* For a time, Kafka searches only the first segment that has a message of that time or later. If DeleteRecords has put
 * the start beyond that segment, or compaction has emptied it, the search finds nothing, as if every message were
 * older. The newest timestamp reveals this, since Kafka 3.0. */
#include "controller/admin/readers/inventory.h"

/* Sets `at_time` of such partitions to their start. The inventory must have the start, the end and `at_time`. It fails
 * the query if a broker does not respond or is busy. */
void correct_empty_searches(struct query *q, const struct inventory *v);
