#include "controller/kafka/group_znodes.h"

#include <stdlib.h>
#include "fs/base/text.h"

/* Kafka takes the absolute value of Java's String.hashCode(), and 0 for INT32_MIN, whose absolute value overflows. */
int32_t group_offsets_partition(const char *id, int32_t partitions)
{
    g_autoptr(GArray) units = text_utf16(id);
    if (!units)
        return -1;
    uint32_t hash = 0;
    for (guint i = 0; i < units->len; i++)
        hash = 31 * hash + g_array_index(units, gunichar2, i);
    if ((int32_t)hash == INT32_MIN)
        return 0;
    return abs((int32_t)hash) % partitions;
}
