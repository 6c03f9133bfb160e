/* What ZooKeeper saved: whatever a snapshot and the transactions after it say becomes a tree that can be walked, and in
 * which every node has its parent. The input is unpacked, read as a snapshot or as the transactions of a log, each with
 * its length before it. */
#include <string.h>
#include <zlib.h>
#include "fs/saved/snapshot.h"
#include "fs/saved/transaction_log.h"
#include "fs/saved/unpack.h"
#include "fs/store/zookeeper/jute.h"
#include "fs/tree/path.h"
#include "tests/fuzz/fuzz.h"

static void visit(void *seen, const char *path, struct bytes *data, const struct zstat *stat)
{
    g_autofree char *parent = path_parent(path);
    FUZZ_CHECK(path_valid(path));
    FUZZ_CHECK(strcmp(path, "/") == 0 || g_hash_table_contains(seen, parent));
    FUZZ_CHECK(g_hash_table_add(seen, g_strdup(path)));
}

/* Also of a snapshot whose checksum is wrong. */
static void walk(struct data_tree *t)
{
    g_autoptr(GHashTable) seen = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    data_tree_walk(t, "/", visit, seen);
}

/* The checksums are right. */
static GByteArray *make_log(const uint8_t *input, size_t size)
{
    GByteArray *log = g_byte_array_new();
    jute_put_int(log, 0x5a4b4c47);
    jute_put_int(log, 2);
    jute_put_long(log, 0);
    for (size_t at = 0; at + 1 < size;) {
        size_t len = MIN(input[at], size - at - 1);
        jute_put_long(log, (int64_t)adler32_z(1, input + at + 1, len));
        jute_put_buffer(log, input + at + 1, len);
        g_byte_array_append(log, (const uint8_t *)"B", 1);
        at += 1 + len;
    }
    return log;
}

static void unpack_all(struct unpack *in)
{
    g_autofree char *why = NULL;
    g_autoptr(GBytes) bytes = unpack_rest(in);
    FUZZ_CHECK(!bytes == (unpack_error(in, &why) < 0));
}

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    if (size < 2)
        return 0;
    struct unpack *in = unpack_new(fmemopen((void *)(input + 1), size - 1, "r"));
    struct data_tree *t = data_tree_new();
    g_autoptr(GByteArray) bytes = NULL;
    switch (input[0] % 4) {
    case 0:
        snapshot_read(unpack_read, in, t);
        break;
    case 1:
        bytes = make_log(input + 1, size - 1);
        transaction_log_read(bytes->data, bytes->len, 0, t);
        break;
    case 2:
        transaction_log_read(input + 1, size - 1, 0, t);
        break;
    default:
        unpack_all(in);
    }
    unpack_free(in);
    walk(t);
    data_tree_free(t);
    return 0;
}
