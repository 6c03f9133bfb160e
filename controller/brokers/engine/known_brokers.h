#pragma once
/*
 * What a cluster directory remembers of its brokers, in its file `metadata/brokers`: where it lay when it was first
 * mounted, and where the log dirs of each broker are that it has ever had. So a copy of the directory leaves the
 * original's log dirs alone, and a broker whose properties file is missing is not replaced by an empty one, with which
 * deletions would seem to be done. `rm` of the file says that the directory is no copy any more. In a clone it has also
 * the brokers that were dead in the original: a mount does not start them, until the user does.
 *
 * One thread at a time: the one that opens the cluster, then the engine's.
 */
#include "controller/kafka/properties.h"
#include "fs/base/journal.h"
#include "fs/tree/mirror.h"

struct known_brokers;

/* `dir` is absolute, without links. What was never remembered is taken from the tree: the brokers that topics name. 0,
 * or -errno with one line: the file cannot be read. */
int known_brokers_open(
        const char *dir, struct mirror *tree, struct journal *errors, struct known_brokers **ret, char **ret_why);
void known_brokers_free(struct known_brokers *k);
const char *known_brokers_dir(const struct known_brokers *k);
/* Follows a move of the cluster directory under the mount. */
void known_brokers_relocate(struct known_brokers *k);
/* May this broker use the log dirs that its file says? Then they are remembered. -EPERM with one line: they are
 * probably those of the directory that this one is a copy of. */
int known_brokers_admit(struct known_brokers *k, const struct broker_config *config, char **ret_why);
/* May a properties file with defaults be made for this id? -EPERM with one line: its log dirs lie elsewhere. `told`: it
 * was asked for in so many words, so not knowing where they lie is no reason. */
int known_brokers_may_make(const struct known_brokers *k, int32_t id, bool told, char **ret_why);
/* Writes what has changed. A failure is said in `errors`. */
void known_brokers_save(struct known_brokers *k);
/* Returns whether the last of those calls has failed. Any thread may call this, also with NULL. */
bool known_brokers_is_unsaved(const struct known_brokers *k);

/* Writes the first such file of a new cluster directory: `metadata` is where its store is now, `dir` where the
 * directory will be, `stopped` has the brokers (int32_t) that no mount starts. 0, or -errno with one line. */
int known_brokers_make(const char *metadata, const char *dir, const GArray *stopped, char **ret_why);
/* Returns whether --clone has made the directory. Accepts NULL. */
bool known_brokers_is_clone(const struct known_brokers *k);
/* Is this a clone whose brokers have never started? */
bool known_brokers_is_new_clone(const struct known_brokers *k);
bool known_brokers_is_stopped(const struct known_brokers *k, int32_t id);
/* The user starts it: from now on mounts do, too. */
void known_brokers_started(struct known_brokers *k, int32_t id);
