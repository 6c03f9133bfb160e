#pragma once
/*
 * The differences between responses and the mirror, which holds the only copy of the cluster's state. They are
 * collected, then published as one commit. One thread.
 */
#include "controller/kafka/lookup.h"
#include "controller/remote/kraft/documents.h"

struct update {
    struct mirror *mirror;
    GHashTable *nodes; /* path -> struct bytes, which may be NULL or stand for a removal */
    void (*publish)(void *ctx, struct commit *commit); /* applies it to the mirror */
    void *ctx;
    int64_t loaded_ms;      /* the wall time of the first update_load(), which all its nodes get */
    struct stamp unread_at; /* of update_publish_unread(); zero if no node was left unread */
};

/* A table like `nodes`. It owns keys and values. */
GHashTable *node_table_new(void);

/* Takes `data` over. Missing parents are created. */
void update_set(struct update *u, const char *path, struct bytes *data);
/* Adds a new node to the mirror at once, after its parent, and takes `data` over. This is much faster than a commit,
 * but tells nobody, so it is only for the first reading. */
void update_load(struct update *u, const char *path, struct bytes *data, bool is_directory);
/* Removes the node and all below it. A parent without data goes with its last child. */
void update_remove(struct update *u, const char *path);
/* Makes the nodes with data at and below `top` those that `nodes` has there. Directories made with mkdir stay. */
void update_replace(struct update *u, const char *top, GHashTable *nodes);
void update_publish(struct update *u);
/* Publishes nodes that have `bytes_unread`. Their first real values will get the same times, because a first reading is
 * no change of the cluster. */
void update_publish_unread(struct update *u);
/* Returns whether the node, or a directory above it, has `bytes_unread`. Any thread may call this. */
bool tree_is_unread(struct mirror *m, const char *path);
