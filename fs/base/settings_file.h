#pragma once
/* A properties file of a broker or a client, read as Kafka reads it. Unlike in Kafka, it can be UTF-8 (input.h). Its
 * credentials are UTF-8 only after a byte order mark. */
#include <glib.h>

/* Fills `ret` (properties_new()) with the trimmed values, after config providers have resolved their variables; for
 * `unresolved` see config_providers.h. A provider's relative path starts at `dir`, or with NULL at the working
 * directory. Logs a warning for overridden lines. 0, or -errno with a line that names the file. */
int settings_file_read(const char *file, const char *dir, GHashTable *ret, GHashTable *unresolved, char **ret_why);
