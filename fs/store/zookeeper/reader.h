#pragma once
/*
 * Reads nodes of an ensemble, thousands at a time: multiRead where the servers know it (3.6), else node by node, each
 * with watches that go off once.
 */
#include "fs/store/zookeeper/session.h"

/* How much the caller wants to know. The reader lists the children for all but the first. */
enum reach { REACH_NODE, REACH_CHILDREN, REACH_TREE };

/* What was read of a node; all of it borrowed. */
struct found {
    const char *path;
    int rc; /* ZOK, ZNONODE, ZNOAUTH */
    struct bytes *data;
    struct zstat stat;
    enum reach reach; /* as asked for */
    bool revoked;     /* it was found readable, and ZNOAUTH when its children were listed */
};

struct reader;

struct reader_config {
    struct session *session;
    const char *chroot;
    void *ctx;
    void (*found)(void *ctx, const struct found *node);
    /* Then the names of its children (char*), if they were asked for or the server is old. */
    void (*listed)(void *ctx, const char *path, GPtrArray *names, enum reach reach);
    /* All that was asked for has been found: ZOK. Or the connection broke, and the rest is forgotten. Once for each
     * reader_begin(). */
    void (*done)(void *ctx, int rc);
};

struct reader *reader_new(const struct reader_config *config);
void reader_free(struct reader *r);
/* `plain`: the server is old. `gently`: little at a time. Not while it is busy. */
void reader_begin(struct reader *r, bool plain, bool gently);
/* Until `done`, also from `found` and `listed`. */
void reader_add(struct reader *r, const char *path, enum reach reach);
/* Sends what can be sent. After reader_add(), but for calls from those two. */
void reader_go(struct reader *r);
