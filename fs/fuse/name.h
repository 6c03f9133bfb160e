#pragma once
/* The znode that a file name means in a mount. */
#include "fs/tree/file_name.h"
#include "fs/tree/mirror.h"

/* As name_decode(), but also for the shortened name of a znode that the tree has or had. */
static inline const char *name_resolve(struct mirror *m, const char *name, char buf[NAME_MAX_BYTES + 1])
{
    return name_is_shortened(name) ? mirror_full_name(m, name) : name_decode(name, buf);
}
