#include "fs/saved/snapshot.h"

#include <glib.h>
#include <string.h>
#include <zlib.h>
#include "fs/store/zookeeper/jute.h"

enum {
    MAGIC = 0x5a4b534e, /* ZKSN */
    VERSION = 2,
    LEAST_SESSION = 12,
    LEAST_ACLS = 12,
    CHUNK = 1 << 16,
};
#define MAX_RECORD_MIB 128

static const char cut[] = "it is truncated";

bool snapshot_begins(const uint8_t *bytes, size_t size)
{
    struct jute_reader in = {bytes, bytes + size, false};
    return jute_int(&in) == MAGIC;
}

/* Sessions, and the lists of rights that nodes share. */
static void skip_preface(struct jute_reader *in)
{
    for (int32_t n = jute_count(in, LEAST_SESSION); n > 0; n--) {
        jute_long(in);
        jute_int(in);
    }
    for (int32_t n = jute_count(in, LEAST_ACLS); n > 0; n--) {
        jute_long(in);
        jute_skip_acls(in);
    }
}

/* Containers and nodes with a time to live have marks in the place of their owner (EphemeralType), which clients do not
 * see. A session's number has a time where the second mark has zeros. */
static int64_t owner_of(int64_t saved)
{
    return saved == INT64_MIN || (uint64_t)saved >> 40 == 0xff0000 ? 0 : saved;
}

/* StatPersisted */
static struct zstat read_stat(struct jute_reader *in)
{
    struct zstat stat;
    stat.czxid = jute_long(in);
    stat.mzxid = jute_long(in);
    stat.ctime = jute_long(in);
    stat.mtime = jute_long(in);
    stat.version = jute_int(in);
    stat.cversion = jute_int(in);
    jute_int(in); /* aversion */
    stat.ephemeral_owner = owner_of(jute_long(in));
    stat.pzxid = jute_long(in);
    return stat;
}

/* A snapshot is read record by record, so only the tree takes memory. */
struct reading {
    struct data_tree *tree;
    enum { HEADER, NODES, CHECKSUM, DONE } part;
    bool has_root;
    uLong sum; /* of the records so far */
};

/* The root has an empty path; a path `/` is the end. */
static const char *read_node(struct reading *r, struct jute_reader *in)
{
    g_autofree char *path = jute_string(in);
    if (!path)
        return cut;
    if (strcmp(path, "/") == 0) {
        r->part = CHECKSUM;
        return NULL;
    }
    struct bytes *data = jute_bytes(in);
    jute_long(in); /* its list of rights */
    struct zstat stat = read_stat(in);
    const char *why = in->bad                 ? cut
                      : !*path && r->has_root ? "duplicate path" /* zeros read as roots without end */
                                              : data_tree_add(r->tree, *path ? path : "/", data, &stat);
    r->has_root |= !why;
    bytes_unref(data);
    return why;
}

static const char *read_header(struct reading *r, struct jute_reader *in)
{
    if (jute_int(in) != MAGIC && !in->bad)
        return "it is not a ZooKeeper snapshot";
    if (jute_int(in) != VERSION && !in->bad)
        return "its format version is not supported";
    jute_long(in); /* dbid */
    skip_preface(in);
    if (!in->bad)
        r->part = NODES;
    return NULL;
}

/* Changes nothing if it leaves `in` bad, so it can be repeated with more input. */
static const char *read_record(struct reading *r, struct jute_reader *in)
{
    if (r->part != CHECKSUM)
        return r->part == HEADER ? read_header(r, in) : read_node(r, in);
    if ((uint64_t)jute_long(in) != r->sum || in->bad)
        return "its checksum is wrong";
    r->part = DONE;
    return NULL;
}

/* Drops the `used` bytes and at least doubles the rest, up to the limit. */
static const char *read_more(GByteArray *window, guint used, byte_source *source, void *arg)
{
    guint kept = window->len - used, size = CLAMP(2 * kept, CHUNK, MAX_RECORD_MIB << 20);
    if (kept == size)
        return "it is damaged, or has a znode above the limit of " G_STRINGIFY(MAX_RECORD_MIB) " MiB";
    g_byte_array_remove_range(window, 0, used);
    g_byte_array_set_size(window, size);
    size_t n = source(arg, window->data + kept, size - kept);
    g_byte_array_set_size(window, kept + (guint)n);
    return n > 0 ? NULL : cut;
}

const char *snapshot_read(byte_source *source, void *arg, struct data_tree *t)
{
    struct reading r = {.tree = t, .sum = 1};
    g_autoptr(GByteArray) window = g_byte_array_sized_new(CHUNK);
    const char *why = NULL;
    for (guint used = 0; !why && r.part != DONE;) {
        const uint8_t *start = window->data + used;
        struct jute_reader in = {start, window->data + window->len, false};
        why = read_record(&r, &in);
        if (in.bad) {
            why = read_more(window, used, source, arg);
            used = 0;
        } else {
            r.sum = adler32_z(r.sum, start, (size_t)(in.at - start));
            used += (guint)(in.at - start);
        }
    }
    if (!why)
        data_tree_count_deleted(t);
    return why;
}
