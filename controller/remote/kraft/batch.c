#include "controller/remote/kraft/batch.h"

#include <glib.h>
#include "fs/base/crc32c.h"

enum { CRC_END = 21, COMPRESSION = 7, CONTROL = 0x20 };

/* Foreign numbers may be anything. */
static int64_t add(int64_t a, int64_t b)
{
    return (int64_t)((uint64_t)a + (uint64_t)b);
}

int64_t batch_size(const uint8_t *prefix)
{
    struct wire_reader in = wire_reader_of(prefix + 8, 4);
    int64_t size = wire_read_int(&in, 4) + BATCH_PREFIX;
    return size < BATCH_HEADER ? -1 : size;
}

const char *batch_read(const uint8_t *bytes, size_t size, struct batch *ret)
{
    struct wire_reader in = wire_reader_of(bytes, size);
    ret->base_offset = wire_read_int(&in, 8);
    wire_read_int(&in, 4);
    ret->leader_epoch = (int32_t)wire_read_int(&in, 4);
    if (wire_read_int(&in, 1) != 2)
        return "it is not a record batch (magic 2)";
    uint32_t crc = (uint32_t)wire_read_int(&in, 4);
    if (crc != crc32c(0, bytes + CRC_END, size - CRC_END))
        return "its checksum is wrong";
    int64_t attributes = wire_read_int(&in, 2);
    ret->last_offset = add(ret->base_offset, wire_read_int(&in, 4));
    ret->base_time_ms = wire_read_int(&in, 8);
    ret->control = attributes & CONTROL;
    wire_read_bytes(&in, 8 + 8 + 2 + 4 + 4); /* the latest time, the producer, the count */
    ret->records = in;
    if (attributes & COMPRESSION)
        return "it is compressed, which is not supported in a metadata log";
    return in.why;
}

static struct wire_reader read_part(struct wire_reader *in)
{
    int64_t len = wire_read_varint(in);
    const uint8_t *bytes = wire_read_bytes(in, (size_t)MAX(len, 0));
    return bytes ? wire_reader_of(bytes, (size_t)MAX(len, 0)) : wire_reader_of(in->at, 0);
}

bool batch_next(struct batch *b, struct record *ret)
{
    if (b->records.why || wire_left(&b->records) == 0)
        return false;
    struct wire_reader in = read_part(&b->records);
    wire_read_int(&in, 1);
    ret->time_ms = add(b->base_time_ms, wire_read_varint(&in));
    ret->offset = add(b->base_offset, wire_read_varint(&in));
    ret->key = read_part(&in);
    ret->value = read_part(&in);
    if (in.why)
        wire_fail(&b->records, in.why);
    return !b->records.why;
}
