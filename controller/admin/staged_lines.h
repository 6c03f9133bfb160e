#pragma once
/* The lines that stage offsets and sizes: those of `topics/T/offsets` and `tables/replicas`. Pure. */
#include "controller/admin/line_fields.h"
#include "controller/kafka/staged.h"

struct staged_line {
    const char *topic;
    int32_t partition, broker;     /* each may be ALL_; a line of offsets has ALL_BROKERS */
    struct staged_offsets offsets; /* STAGED_OFFSETS */
    int64_t bytes;                 /* STAGED_SIZES */
    bool has_more;                 /* fields follow BYTES, as in "5 GB" or "1 000" */
};
typedef WIRE_ARRAY(struct staged_line) staged_lines;

/* Leaves out the lines whose numbers are unknown (`-`), and those that a later line replaces. False with a reason, to
 * be freed. */
bool staged_lines_parse(
        struct arena *memory, enum staged_kind kind, const char *text, staged_lines *ret, char **ret_why);
