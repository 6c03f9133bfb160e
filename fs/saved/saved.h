#pragma once
/*
 * Saved trees as SOURCE: a ZooKeeper data directory, one snapshot, or a text that `--dump` made. They can only be
 * looked at, with the ephemeral nodes that they had.
 */
#include "fs/store/store.h"

struct saved_config {
    const char *source; /* a path, or `-` */
    /* One line each, while it is opened. Of what is missing in the tree; and of what is worth knowing, though the tree
     * is whole. */
    void (*warn)(void *ctx, const char *text);
    void (*note)(void *ctx, const char *text);
    void *ctx;
};

/* Is it one? Every file is, and every directory with ZooKeeper's files in or below it. */
bool saved_is_source(const char *path);
/* Reads it into memory. 0, or -errno with one line. The store answers changes with ZNOTREADONLY, and publishes none. */
int store_open_saved(const struct saved_config *saved, struct store **ret, char **ret_why);
/* The line for `.state/source`, to be freed. Any thread. */
char *saved_source(void *store);
