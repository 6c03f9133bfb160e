/* The records of a metadata log, each with its length before it: whatever they say becomes a tree, and the same one for
 * who follows them. Every other input is a batch, with a checksum that is right. */
#include <string.h>
#include "controller/remote/kraft/batch.h"
#include "controller/remote/kraft/changes.h"
#include "fs/base/crc32c.h"
#include "fs/tree/path.h"
#include "tests/fuzz/fuzz.h"

static void warn(void *ctx, const char *text)
{
    FUZZ_CHECK(text != NULL);
}

/* The followed tree and the one that is read at once are the same. */
static void visit(void *mirror, const char *path, struct bytes *data, const struct zstat *stat)
{
    struct bytes *followed = NULL;
    FUZZ_CHECK(path_valid(path));
    FUZZ_CHECK(mirror_get(mirror, path, &followed, NULL) == ZOK);
    FUZZ_CHECK(bytes_equal(followed, data));
    bytes_unref(followed);
}

static void count(void *n, const char *path, struct bytes *data, const struct zstat *stat)
{
    ++*(uint64_t *)n;
}

static void publish(void *mirror, struct commit *commit)
{
    mirror_apply(mirror, commit);
}

static void apply_records(const uint8_t *input, size_t size)
{
    struct image *whole = image_new(warn, NULL), *followed = image_new(warn, NULL);
    struct mirror *mirror = mirror_new(NULL, NULL);
    image_walk(followed, true, mirror_load, mirror);
    image_follow(followed, mirror);
    for (size_t at = 0; at + 1 < size;) {
        size_t len = MIN(input[at], size - at - 1);
        const struct wire_reader record = wire_reader_of(input + at + 1, len);
        const struct stamp stamp = {(int64_t)at, 0};
        image_apply(whole, record, stamp);
        image_apply(followed, record, stamp);
        at += 1 + len;
        if (input[at - 1] & 1 || at + 1 >= size) {
            changes_publish(followed, image_touched(followed), mirror, stamp, publish, mirror);
            image_follow(followed, mirror);
        }
    }
    uint64_t n = 0;
    image_walk(whole, false, visit, mirror);
    image_walk(whole, true, count, &n);
    FUZZ_CHECK(n == mirror_count(mirror) + 1);
    image_free(whole);
    image_free(followed);
    mirror_free(mirror);
}

static void read_batch(uint8_t *batch, size_t size)
{
    struct batch b;
    batch[16] = 2;
    uint32_t crc = GUINT32_TO_BE(crc32c(0, batch + 21, size - 21));
    memcpy(batch + 17, &crc, sizeof crc);
    if (!batch_read(batch, size, &b))
        for (struct record r; batch_next(&b, &r);)
            FUZZ_CHECK(r.value.end <= batch + size);
}

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    if (size > BATCH_HEADER && input[0] & 1) {
        g_autofree uint8_t *batch = g_memdup2(input, size);
        read_batch(batch, size);
    } else if (size > 1) {
        apply_records(input + 1, size - 1);
    }
    return 0;
}
