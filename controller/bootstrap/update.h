#pragma once
/*
 * The differences between responses and the mirror, which holds the only copy of the cluster's state. They are
 * collected, then published as one commit. One thread.
 */
#include "controller/kafka/lookup.h"

struct update {
    struct mirror *mirror;
    GHashTable *nodes; /* path -> struct bytes, which may be NULL or stand for a removal */
    void (*publish)(void *ctx, struct commit *commit); /* applies it to the mirror */
    void *ctx;
};

/* A table like `nodes`. It owns keys and values. */
GHashTable *node_table_new(void);

/* Takes `data` over. Missing parents are created. */
void update_set(struct update *u, const char *path, struct bytes *data);
/* Removes the node and all below it. A parent without data goes with its last child. */
void update_remove(struct update *u, const char *path);
/* Makes the nodes with data at and below `top` those that `nodes` has there. Directories made with mkdir stay. */
void update_replace(struct update *u, const char *top, GHashTable *nodes);
void update_publish(struct update *u);
