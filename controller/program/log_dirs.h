#pragma once
/* What the properties file and the log dirs of a broker say that its cluster's tree does not. Nothing is changed there.
 */
#include "controller/diagnosis/check/check.h"

/* Adds a broker to `ret` (struct check_broker; made by log_dirs_new()), and takes its settings over. `unread` gets a
 * line for each log dir that could not be read whole. */
void log_dirs_add(GPtrArray *ret, struct broker_config *config, GPtrArray *unread);
GPtrArray *log_dirs_new(void);
/* Adds a broker whose settings alone are known; takes them over. */
void log_dirs_add_settings(GPtrArray *ret, struct broker_config *config);
