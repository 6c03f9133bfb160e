#pragma once
/*
 * A SOURCE that can only be looked at: the metadata log of a KRaft cluster (controller/kraft/kraft.h), or a tree that
 * was saved (fs/saved/saved.h). Each function returns 0, or -errno with one line.
 */
#include "controller/source/source.h"

bool observed_is_source(const char *source);
/* May its brokers run, and be asked? */
bool observed_is_live(const char *source);
/* Who writes the line of `.state/source`. */
char *(*observed_say(const char *source))(void *store);
/* Is what was asked for possible with one? */
int observed_check_options(const struct options *o, char **ret_why);

/* For a mount. */
int observed_open(const char *source, const struct source_mount *mount, const struct store_config *config,
        struct store **ret, char **ret_why);

/* Without a mount: `visit` gets all that can be read. -EUCLEAN: something is missing. */
int observed_load(const char *source, node_visitor *visit, void *arg, char **ret_why);
