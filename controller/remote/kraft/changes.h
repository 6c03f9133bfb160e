#pragma once
/*
 * Makes the tree in the mirror what an image says: looks at the paths that may differ, and publishes the differences as
 * one commit.
 */
#include "controller/remote/kraft/image.h"
#include "fs/tree/mirror.h"

/* `paths`: a set of char*. `publish` has to apply the commit to the mirror; it is not called if there is no difference.
 * `at`: the last record that the image has. */
void changes_publish(struct image *i, GHashTable *paths, struct mirror *mirror, struct stamp at,
        void (*publish)(void *ctx, struct commit *commit), void *ctx);
/* The same for any other model of the tree. `get` works like image_get(). */
typedef bool node_getter(void *model, const char *path, struct bytes **ret_data, struct zstat *ret_stat);
void changes_publish_model(node_getter *get, void *model, GHashTable *paths, struct mirror *mirror, struct stamp at,
        void (*publish)(void *ctx, struct commit *commit), void *ctx);
/* Every path that either has: for an image that knows nothing of the mirror. */
GHashTable *changes_all_paths(struct image *i, struct mirror *mirror);
