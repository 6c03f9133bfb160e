#pragma once
/* The text that names positions in partitions: for a group's offsets, and for deleting records. Pure. */
#include "controller/admin/line_fields.h"

enum position_kind { POSITION_OFFSET, POSITION_EARLIEST, POSITION_LATEST, POSITION_TIME, POSITION_NONE };

/* The one further field that is not ignored. Its value is percent-encoded. */
#define METADATA_FIELD "metadata="

struct position {
    const char *topic;
    int32_t partition; /* or ALL_PARTITIONS */
    enum position_kind kind;
    int64_t value;        /* an offset, which may be negative; or milliseconds since 1970 */
    const char *metadata; /* of a committed offset; NULL: none */
};
typedef WIRE_ARRAY(struct position) position_list;

/* Lines of TOPIC PARTITION POSITION, or of those fields with commas. Blank lines, comments and lines with the position
 * `-` are left out. False with a reason, to be freed. */
bool positions_from_lines(struct arena *memory, const char *text, position_list *ret, char **ret_why);
/* An export of several groups has lines of GROUP,TOPIC,PARTITION,OFFSET. Sets `*ret` to the lines of the group with
 * this file name, without their first field, or to NULL if the text is no export. A numeric topic name makes a line fit
 * both forms; unless `expected`, a text that has only such lines is no export. False with a reason if an export has a
 * bad line. The caller frees both results. */
bool positions_select_group(const char *text, const char *group, bool expected, char **ret, char **ret_why);
/* The JSON of kafka-delete-records.sh. */
bool positions_from_json(struct arena *memory, const char *text, position_list *ret, char **ret_why);
/* Appends the line for an offset. A negative one is `none`. */
void position_append(GString *out, const char *topic, int32_t partition, int64_t offset, const char *metadata);
