#pragma once
/* What the properties file and the log dirs of a broker say that its cluster's tree does not. Nothing is changed there.
 */
#include "controller/check/check.h"

/* Adds the broker of one file to `ret` (struct check_broker; made by log_dirs_new()). 0, or -errno with one line. */
int log_dirs_add(GPtrArray *ret, const char *file, char **ret_why);
GPtrArray *log_dirs_new(void);
/* Adds a broker whose settings alone are known; takes them over. */
void log_dirs_add_settings(GPtrArray *ret, struct broker_config *config);
