#pragma once
/*
 * What SOURCE is, and how its tree is read. Only source.c tells one kind of source from another; the rest of the
 * program goes by the members below. There are cluster directories, running clusters (ensemble.h), and what can only be
 * looked at (observed.h).
 *
 * Each function returns 0, or -errno with one clear line in `*ret_why` (to be freed). It waits for a predecessor that
 * still has the store open, if that is on its way out.
 */
#include "fs/base/journal.h"
#include "controller/program/options.h"
#include "fs/store/store.h"
#include "fs/tree/mirror.h"

struct source {
    char *name;              /* as the mount table shows it: the absolute path, without links */
    const char *cluster_dir; /* the brokers of this directory are hosted here; NULL: none are */
    bool read_only;
    char *metadata;                 /* the directory of the embedded store; NULL: another kind */
    bool observed;                  /* it is not ours; who changes it says nothing to us */
    bool live;                      /* its brokers run elsewhere, and can be asked */
    const struct options *ensemble; /* how to reach a running cluster, which is observed, too; NULL: it is none */
    char *(*say)(void *store);      /* the line of `.state/source`, to be freed; NULL: `directory` */
};

struct client; /* controller/client/client.h */

/* What a source that is followed has to know of the mount. */
struct source_mount {
    struct mirror *mirror;
    struct settle *settle;
    struct journal *events, *errors;
    struct client *client; /* asks its brokers and controllers; NULL: there are none to be asked */
};

/* Finds out what `o->source` is, and whether it is good for the command. Free with source_clear() either way. */
int source_find(const struct options *o, struct source *ret, char **ret_why);
void source_clear(struct source *s);
/* Opens the tree; it is made if there is none, unless it is read-only. */
int source_open(const struct source *s, const struct source_mount *mount, const struct store_config *config,
        struct store **ret, char **ret_why);

/* ---- offline ---- */
/* Reads what can be read into an empty mirror. Faults of a store go to `fault`, as in store_check(). -EUCLEAN:
 * something is missing, and no fault says so. */
int source_read(const struct source *s, struct mirror *tree,
        void (*fault)(void *arg, const char *where, const char *what), void *arg, char **ret_why);
/* `--dump` on stdout; `--load` from stdin. */
int source_dump(const struct source *s, char **ret_why);
int source_load(const struct source *s, char **ret_why);
