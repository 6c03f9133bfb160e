#pragma once
/* The files that say how to reach a server, and who one is there. */
#include <glib.h>

/* The file's properties (fs/base/settings_file.h); both strings owned by the table. 0 or -errno with one line. */
int settings_read(const char *file, GHashTable **ret, char **ret_why);
