#pragma once
/* ZooKeeper's snapshots: the nodes in Jute, with an Adler-32 checksum. Versions 3.4 to 3.9 write the same, but for what
 * comes after that. Pure. */
#include "fs/saved/data_tree.h"

/* Does such a file begin like this? */
bool snapshot_begins(const uint8_t *bytes, size_t size);
/* Fills `buffer` and returns the number of bytes; 0 at the end. */
typedef size_t byte_source(void *arg, void *buffer, size_t size);
/* Reads one, uncompressed, into a new tree. NULL, or what is wrong with it; the tree is of no use then. */
const char *snapshot_read(byte_source *source, void *arg, struct data_tree *t);
