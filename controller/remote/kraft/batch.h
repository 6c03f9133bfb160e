#pragma once
/* The record batches of a metadata log and of its snapshots (magic 2). Pure. */
#include "controller/kafka/wire/reader.h"

enum { BATCH_HEADER = 61, BATCH_PREFIX = 12 /* offset and length: what it takes to know how long a batch is */ };

struct batch {
    int64_t base_offset, last_offset;
    int32_t leader_epoch;
    int64_t base_time_ms;
    bool control;
    struct wire_reader records;
};

struct record {
    int64_t offset, time_ms;
    struct wire_reader key, value; /* empty if null */
};

/* How many bytes the batch that begins there takes, prefix included; negative: that cannot be. `prefix` has
 * BATCH_PREFIX bytes. */
int64_t batch_size(const uint8_t *prefix);
/* Reads a whole batch. NULL, or what is wrong with it. */
const char *batch_read(const uint8_t *bytes, size_t size, struct batch *ret);
/* The next record. False at the end, or if it cannot be read (`batch->records.why`). */
bool batch_next(struct batch *b, struct record *ret);
