#include "controller/kafka/wire/reader.h"

void wire_fail(struct wire_reader *r, const char *why)
{
    if (!r->why)
        r->why = why;
    r->at = r->end;
}

const uint8_t *wire_read_bytes(struct wire_reader *r, size_t len)
{
    if (len > wire_left(r)) {
        wire_fail(r, "it is truncated");
        return NULL;
    }
    const uint8_t *bytes = r->at;
    r->at += len;
    return bytes;
}

int64_t wire_read_int(struct wire_reader *r, unsigned width)
{
    const uint8_t *bytes = wire_read_bytes(r, width);
    if (!bytes)
        return 0;
    uint64_t value = bytes[0] & 0x80 ? UINT64_MAX : 0;
    for (unsigned i = 0; i < width; i++)
        value = value << 8 | bytes[i];
    return (int64_t)value;
}

static uint64_t read_groups(struct wire_reader *r, unsigned bits)
{
    uint64_t value = 0;
    for (unsigned shift = 0; shift < bits; shift += 7) {
        const uint8_t *byte = wire_read_bytes(r, 1);
        if (!byte)
            return 0;
        value |= (uint64_t)(*byte & 0x7f) << shift;
        if (!(*byte & 0x80))
            return value;
    }
    wire_fail(r, "a number is too long");
    return 0;
}

uint32_t wire_read_uvarint(struct wire_reader *r)
{
    uint64_t value = read_groups(r, 32);
    if (value > UINT32_MAX)
        wire_fail(r, "a number is too large");
    return r->why ? 0 : (uint32_t)value;
}

int64_t wire_read_varint(struct wire_reader *r)
{
    uint64_t value = read_groups(r, 64);
    return (int64_t)(value >> 1) ^ -(int64_t)(value & 1);
}
