#pragma once
/*
 * The znodes of a KRaft cluster, but for those of its topics: by path, each either one value or made of parts that come
 * and go one by one (the keys of a configuration, the entries of an ACL). Pure.
 */
#include <glib.h>
#include <stdbool.h>
#include <stdint.h>
#include "fs/tree/bytes.h"

/* Where a record stands in the log, and when it was written. */
struct stamp {
    int64_t offset, time_ms;
};

/* Makes the value of a znode of its parts (char* -> char*). A new reference. */
typedef struct bytes *join_parts(GHashTable *parts);

struct document {
    struct stamp created, changed;
    int64_t session;    /* that it would be gone with in ZooKeeper; 0: none */
    struct bytes *data; /* NULL: not made yet */
    GHashTable *parts;  /* NULL: it is one value */
    join_parts *join;
};

struct documents {
    GHashTable *by_path; /* char* -> struct document */
    GHashTable *touched; /* a set of char*: paths whose znode may have changed; NULL while nobody follows */
};

void documents_init(struct documents *d);
void documents_clear(struct documents *d);
/* Notes a path as touched; takes it over. */
void documents_touch(struct documents *d, char *path);

/* Takes over the reference to `data`. Returns the document. */
struct document *document_set(struct documents *d, const char *path, struct bytes *data, struct stamp at);
/* `value` NULL removes the part, and with the last one the znode. */
void document_set_part(
        struct documents *d, const char *path, join_parts *join, const char *part, const char *value, struct stamp at);
void document_remove(struct documents *d, const char *path);
/* Borrowed. */
struct bytes *document_data(struct document *doc);

/* The path of a node for a name that anybody may have chosen. To be freed. */
char *node_path(const char *parent, const char *name);
