#pragma once
/* Which properties file is that of which broker. */
#include "controller/brokers/engine/engine.h"

/* For a broker that is started by itself: reads its file anew, wherever in the cluster directory it is; makes one with
 * defaults if there is none and nobody knows the broker. `known` may be NULL: there is no cluster directory. 0, or
 * -errno with the reason.
 */
int broker_file_find(const struct dialect *d, struct known_brokers *known, int32_t id, const char *known_file,
        struct broker_config **ret, char **ret_why);
/* Writes the warnings about a file that was just read, such as a misspelt key, to `.state/errors`. */
void broker_file_warn(const struct engine *e, const struct broker_config *config);
/* Adds the brokers of the files that the user named (char*; may be NULL) and of those in the cluster directory, in
 * which it writes what `--brokers=N` lacks (0: not given). 0, or -errno with one line. Before engine_start(). */
int broker_files_read(struct engine *e, const GPtrArray *named, int brokers, char **ret_why);
