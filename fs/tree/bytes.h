#pragma once
/*
 * The data of a znode: an immutable, reference-counted run of bytes.
 *
 * ZooKeeper keeps null data and empty data apart, and so does everything here: null is a NULL pointer, empty is a
 * `struct bytes` of length 0. The bytes are followed by a NUL that is not counted, so text can be handed to a parser.
 * Any thread may take and drop references; nobody changes the content.
 */
#include <glib.h>
#include <stddef.h>
#include <stdint.h>
#include <stdatomic.h>
#include <stdbool.h>

struct bytes {
    atomic_uint refs;
    uint32_t len;
    char data[];
};

/* A copy of `len` bytes at `data`; the caller owns one reference. */
struct bytes *bytes_new(const void *data, size_t len);
/* The same without the content, which the caller writes before it shares the result. */
struct bytes *bytes_reserve(size_t len);
/* bytes_new() of a C string. */
struct bytes *bytes_from_string(const char *text);
/* Both accept NULL. bytes_unref() returns NULL. */
struct bytes *bytes_ref(struct bytes *b);
struct bytes *bytes_unref(struct bytes *b);
typedef struct bytes Bytes;
G_DEFINE_AUTOPTR_CLEANUP_FUNC(Bytes, bytes_unref)
/* Placeholders for data that could not be read: empty, and known by their address. */
extern struct bytes bytes_denied, bytes_unsupported, bytes_unreachable;
/* The placeholder for data that a polled store has yet to read (store_read_unread()). */
extern struct bytes bytes_unread;
/* Returns EACCES, EOPNOTSUPP or ETIMEDOUT for a placeholder, and 0 for any other data and for NULL. */
int bytes_error(const struct bytes *b);
/* Both null, or both not null and of the same content. */
bool bytes_equal(const struct bytes *a, const struct bytes *b);
