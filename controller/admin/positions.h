#pragma once
/* Parses positions in partitions, which set a group's offsets or say up to where records are deleted. A position is an
 * offset, a time, `earliest`, `latest` or `none`. Pure. */
#include "controller/admin/line_fields.h"

enum position_kind { POSITION_OFFSET, POSITION_EARLIEST, POSITION_LATEST, POSITION_TIME, POSITION_NONE };

/* Begins the optional field after the position, whose value is percent-encoded. */
#define METADATA_FIELD "metadata="

struct position {
    const char *topic;
    int32_t partition; /* or ALL_PARTITIONS */
    enum position_kind kind;
    int64_t value;        /* an offset, which may be negative; or milliseconds since 1970 */
    const char *metadata; /* the metadata string of a committed offset, or NULL */
};
typedef WIRE_ARRAY(struct position) position_list;

/* Parses lines of TOPIC PARTITION POSITION, separated by blanks or commas. It skips blank lines, comments and lines
 * whose position is `-`. On failure it returns false with a reason, which the caller frees. */
bool positions_from_lines(struct arena *memory, const char *text, position_list *ret, char **ret_why);
/* Does the same for a group's offsets. There, either METADATA_FIELD or the columns END and LAG can follow. */
bool positions_of_group(struct arena *memory, const char *text, position_list *ret, char **ret_why);
/* Picks one group's lines from an export of several groups, which has lines of GROUP,TOPIC,PARTITION,OFFSET. `group` is
 * the name of the group's directory. Sets `*ret` to those lines without their first field, or to NULL if the text is
 * not an export. With `expected`, it continues an export. Returns false with a reason if an export has a bad line. The
 * caller frees both results. */
bool positions_select_group(const char *text, const char *group, bool expected, char **ret, char **ret_why);
/* Parses the JSON of kafka-delete-records.sh. */
bool positions_from_json(struct arena *memory, const char *text, position_list *ret, char **ret_why);
/* Appends the line for an offset. A negative offset is written as `none`. */
void position_append(GString *out, const char *topic, int32_t partition, int64_t offset, const char *metadata);
