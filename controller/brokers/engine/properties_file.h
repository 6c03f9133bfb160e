#pragma once
/* A broker's server.properties on the disk. Blocks; any thread. */
#include "controller/kafka/dialect.h"
#include "controller/kafka/properties.h"

/* Reads, parses and validates the file: a broker can start with what is returned. 0, or -errno with one line that names
 * the file: that of the file, -EFBIG, or -EINVAL (bad value, no log dir, ...), which also names the key. */
int broker_config_load(const struct dialect *d, const char *file, struct broker_config **ret, char **ret_why);
/* The same for a broker that will not be hosted. Only its file may rely on Kafka's default log dir, which could belong
 * to a real broker on this machine. */
int broker_config_inspect(const struct dialect *d, const char *file, struct broker_config **ret, char **ret_why);
