#pragma once
/*
 * A repository is the directory of --save, --diff and --apply. This header lists and reads its files, following links.
 *
 * --apply makes a change that spans files, which a mount could only guess from the separate writes of `cp -r`.
 * program/repository.c runs the commands with these files:
 *
 * - parse.c reads the directory's definitions (definitions.h), and current.c the cluster's. save.c implements --save.
 * - differences.c compares the two sides, and order.c orders the changes of ACLs. Both are pure.
 * - preview.c checks the changes, and apply.c makes them. Both run the mount's admin operations as steps, which share
 *   one reading of the tree (write_begin_step() in admin/write.h).
 * - deletions.c does both for the topics that are deleted, and base.c implements --base.
 * - expected.c compares the IDs of the changes with those of an earlier --diff. An ID is a digest of the old and the
 *   new definition. It leaves out what the preview has found (admin/confirm/review.h), which depends on the user.
 */
#include "controller/program/repository/definitions.h"
#include "controller/program/repository/ignored_paths.h"

struct repository {
    const char *directory;
    bool has_topics, has_access;
    GPtrArray *ignored; /* The patterns (char *) from .kafkafsignore. */
    GPtrArray *files;   /* These are the sorted names (char *) below access/, relative to the directory. */
    GHashTable *links;  /* This is the set of all files and directories that are symbolic links, named like `files`. */
};

/* Lists the files, and reads the patterns of IGNORE_FILE. A directory that does not exist counts as empty. */
void repository_open(struct repository *r, const char *directory, struct complaints *c);
void repository_clear(struct repository *r);
/* Returns the content of a regular file, or NULL after complaining. */
struct bytes *repository_read(const struct repository *r, const char *file, struct complaints *c);
/* Returns the file's path including the directory, for opening it and for messages. The caller frees it. */
char *repository_name(const struct repository *r, const char *file);
/* Returns the subject for complaints about the file's content, which the caller frees. It ends with THROUGH_A_LINK if
 * the file, or one of its parents below the directory, is a symbolic link. */
char *repository_subject(const struct repository *r, const char *file);
