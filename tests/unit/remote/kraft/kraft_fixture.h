#pragma once
/* A metadata log in a directory of its own, the store that follows it, and trees to compare. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <glib.h>
#include "controller/remote/kraft/kraft.h"
#include "tests/fixture/metadata_log.h"

struct follower {
    char *dir;
    struct journal *events, *errors;
    struct mirror *mirror;
    struct client *client; /* NULL: the quorum is not asked */
    struct store *store;   /* NULL until follow() */
    int commits;
};

struct follower *follower_new(void);
void follower_free(struct follower *f);
char *follower_file(const struct follower *f, const char *name);
/* Mounts, so to speak. */
void follow(struct follower *f);

/* Path -> data, as text; null data is "(null)". */
GHashTable *tree_of_mirror(struct mirror *m);
/* Of what lies there, read anew; with the versions of partition states. NULL: it cannot be read. `*ret_why`: what was
 * said about it, to be freed; NULL: nothing. */
GHashTable *tree_of_source(const char *source, char **ret_why);
void assert_same_tree(GHashTable *got, GHashTable *expected);
/* Follows on, and compares with what a new reader would see. */
void assert_follows(struct follower *f);
char *journal_text(struct journal *j);
/* A node's data in the mirror, to be freed; NULL: it is not there, or has none. */
char *value_of(struct follower *f, const char *path);
