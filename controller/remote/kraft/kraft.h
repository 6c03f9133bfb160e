#pragma once
/*
 * A store on the metadata log of a KRaft cluster: it reads the log of a controller, running or not, and follows it. It
 * can only be read (ZNOTREADONLY). Zxids are offsets.
 */
#include "controller/kafka/ports.h"
#include "fs/base/journal.h"
#include "fs/store/store.h"
#include "fs/tree/mirror.h"

struct kraft_config {
    const char *source;     /* absolute: the directory `__cluster_metadata-0`, or one snapshot */
    struct mirror *mirror;  /* what the feed is applied to; NULL: nobody follows (store_start() is not called) */
    struct settle *settle;  /* changes are held as work; may be NULL */
    struct journal *events; /* NULL: nobody follows */
    struct client *client;  /* asks what the quorum has confirmed; to be stopped before the store. NULL: nobody can */
    /* Something cannot be read or not be used, and is missing in the tree. One line; any time, on any thread. */
    void (*warn)(void *ctx, const char *text);
    void *ctx;
};

/* Does a metadata log lie there, or a snapshot of one? */
bool kraft_is_source(const char *path);

/* Reads it. 0, or -errno with one clear line in `*ret_why` (to be freed). */
int store_open_kraft(
        const struct kraft_config *kraft, const struct store_config *config, struct store **ret, char **ret_why);
/* What is mounted and how far it has been read, in one line, to be freed. Any thread. */
char *kraft_source(void *store);
struct source_health kraft_health(struct store *store);
