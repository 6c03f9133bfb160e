#pragma once
/*
 * Foreign bytes, read from front to back: Kafka's basic types, big-endian. The first read that cannot be done says why;
 * from then on every read gives 0. So a parser looks at `why` at its end, and where a loop or an allocation depends on
 * what was read.
 */
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct wire_reader {
    const uint8_t *at, *end;
    const char *why;   /* static text; NULL: all went well */
    bool has_nul;      /* a decoded string had a NUL inside */
    bool repairs_text; /* as in Java, what is not UTF-8 in a string becomes U+FFFD instead of an error */
};

static inline struct wire_reader wire_reader_of(const void *data, size_t len)
{
    return (struct wire_reader){data, len > 0 ? (const uint8_t *)data + len : data, NULL, false, false};
}
static inline size_t wire_left(const struct wire_reader *r)
{
    return (size_t)(r->end - r->at);
}
/* Nothing more can be read; the first reason stays. */
void wire_fail(struct wire_reader *r, const char *why);
/* `len` bytes, in place; NULL if there are fewer. */
const uint8_t *wire_read_bytes(struct wire_reader *r, size_t len);
/* A number of 1 to 8 bytes, with its sign. */
int64_t wire_read_int(struct wire_reader *r, unsigned width);
/* 7 bits a byte, the lowest first: without sign, and with (zigzag), as the records of a batch have it. */
uint32_t wire_read_uvarint(struct wire_reader *r);
int64_t wire_read_varint(struct wire_reader *r);
