#pragma once
/* Reads a stream and undoes gzip or snappy compression (ZooKeeper's `snapshot.compression.method`) on the way. */
#include <glib.h>
#include <stdint.h>
#include <stdio.h>

/* The limit for a file, before and after decompression. */
#define UNPACK_MAX_GIB 2
#define UNPACK_TOO_LARGE "larger than the limit of " G_STRINGIFY(UNPACK_MAX_GIB) " GiB"

struct unpack;

/* Takes over `raw`. */
struct unpack *unpack_new(FILE *raw);
void unpack_free(struct unpack *u);

/* At least the first 512 bytes, if there are so many. Valid until the first read, which returns them again. */
const uint8_t *unpack_head(const struct unpack *u, size_t *ret_len);
/* Returns fewer than `size` bytes only at the end, or after an error. */
size_t unpack_read(void *unpack, void *buffer, size_t size);
/* The same bytes for stdio. Close the stream before unpack_free(). */
FILE *unpack_stream(struct unpack *u);
/* Reads all the rest; NULL after an error. */
GBytes *unpack_rest(struct unpack *u);
/* 0, or the -errno that ended the reading, with one line that replaces `*why`. -EUCLEAN: the compressed data is damaged
 * or cut; -EFBIG: above a limit. */
int unpack_error(const struct unpack *u, char **why);
