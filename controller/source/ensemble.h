#pragma once
/* A running cluster, `zk://...`, as SOURCE. Each function that returns an int returns 0, or -errno with one line. */
#include "controller/source/source.h"

bool ensemble_is_source(const char *source);
/* Is what was asked for possible with one? */
int ensemble_check_options(const struct options *o, char **ret_why);
/* For a mount. */
int ensemble_open(const struct options *o, const struct source_mount *mount, const struct store_config *config,
        struct store **ret, char **ret_why);
/* Without a mount: `visit` gets all that can be read. -EUCLEAN: this user may not read everything. */
int ensemble_load(const struct options *o, node_visitor *visit, void *arg, char **ret_why);

/* What a mount keeps of it. */
struct ensemble;
struct ensemble *ensemble_new(const struct source_mount *mount);
void ensemble_free(struct ensemble *e); /* accepts NULL */
/* Store thread: store_config's function. */
void ensemble_state(struct ensemble *e, enum store_state state, const char *why);
/* Store thread, for each commit, after mirror_apply(): what was asked of the cluster's controller through this mount is
 * work until it is done, or cannot go on. */
void ensemble_applied(struct ensemble *e, const struct commit *commit);
/* The line of `.state/source`, to be freed. Any thread. */
char *ensemble_say(void *ensemble);
