#pragma once
/* The files that say how to reach a server, and who one is there. */
#include <glib.h>
#include <stdbool.h>

/* The file's properties (fs/base/settings_file.h); both strings owned by the table. 0 or -errno with one line. */
int settings_read(const char *file, GHashTable **ret, char **ret_why);

/* Says on stderr that a value is not used. `file` may be NULL, and so may `value` if it can hold a secret. */
void settings_warn(const char *file, const char *key, const char *value, const char *why);
/* In librdkafka's spellings. `unset` if `value` is NULL, and, with a warning, if it is not understood. */
bool settings_boolean(const char *key, const char *value, bool unset);
