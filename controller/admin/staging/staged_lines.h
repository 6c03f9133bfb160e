#pragma once
/* Parses the lines that tell a hosted cluster what to report (staging.h). On failure, each parser returns false with a
 * reason, which the caller frees. Pure. */
#include "controller/admin/line_fields.h"
#include "controller/kafka/staged.h"
#include "controller/admin/readers/group.h"

/* ---- `topics/T/offsets` and `tables/replicas` ---- */

struct staged_line {
    const char *topic;
    int32_t partition, broker;     /* may be ALL_PARTITIONS and ALL_BROKERS; offsets are for ALL_BROKERS */
    struct staged_offsets offsets; /* set only for STAGED_OFFSETS */
    int64_t bytes;                 /* the replica's size; set only for STAGED_SIZES */
};
typedef WIRE_ARRAY(struct staged_line) staged_lines;

/* Parses offsets or sizes. It leaves out the lines with `-` for their numbers, and those that a later line replaces. */
bool staged_lines_parse(
        struct arena *memory, enum staged_kind kind, const char *text, staged_lines *ret, char **ret_why);

/* ---- `tables/disks` ---- */

struct disk_line {
    int32_t broker; /* may be ALL_BROKERS */
    int64_t free, total;
    const char *path; /* NULL: all log dirs */
};
typedef WIRE_ARRAY(struct disk_line) disk_lines;

/* Parses lines of BROKER BYTES FREE TOTAL [PATH]. It leaves out those with `-` for both FREE and TOTAL. */
bool disk_lines_parse(struct arena *memory, const char *text, disk_lines *ret, char **ret_why);

/* ---- `groups/G/members` ---- */

struct member_lines {
    bool removes_all;      /* a line is `none`; `members` then has only the lines after it */
    group_members members; /* each once, in the order of their last lines; a partition may be ALL_PARTITIONS */
};

bool member_lines_parse(struct arena *memory, const char *text, struct member_lines *ret, char **ret_why);
