#pragma once
/* The broker files (*.properties) of a cluster directory. Any thread. */
#include "controller/kafka/properties.h"

/* Paths of the *.properties files in `dir` (char*, owned), in name order. 0, or -errno with one line. */
int cluster_files_list(const char *dir, GPtrArray **ret, char **ret_why);
/* Writes server-ID.properties with defaults: a log dir beside it, a port of its own. -EINVAL: there is such a file,
 * which is for another broker then, or no broker can have this id. */
#define DEFAULT_LOG_DIR "broker-%d"
int cluster_files_make(const char *dir, int32_t id, struct broker_config **ret, char **ret_why);
/* `--brokers=N`: those of the brokers 1 to N that have none of `files` (int32_t, owned by the caller). -EINVAL with one
 * line: with these files there cannot be just N. */
int cluster_files_missing(int n, const GPtrArray *files, GArray **ret, char **ret_why);
/* Returns whether this properties file names a broker or a log dir, or cannot be read. */
bool cluster_files_may_be_broker(const char *file);
/* The broker.id that a file, good or not, says; -1: none can be told. */
int32_t cluster_files_guess_id(const char *file);
/* The first file of the directory that says this id, newly allocated; NULL: none does. */
char *cluster_files_find(const char *dir, int32_t id);
