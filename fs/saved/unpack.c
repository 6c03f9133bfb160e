#include "fs/saved/unpack.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>
#include <zlib.h>

enum { CHUNK = 1 << 16, HEAD = 512, MAX_SNAPPY_BLOCK = 16 << 20 /* snappy-java writes 32 KiB */ };
/* Snapshots compress about 10:1. The allowance covers the zeros that the server writes ahead in a log. */
#define MAX_RATIO 200
#define RATIO_ALLOWANCE (128 << 20)

struct unpack {
    FILE *raw;
    void (*decode)(struct unpack *u); /* appends to `out`, or sets `ended` */
    GByteArray *in, *out;
    guint in_used, out_used;
    uint64_t in_total, out_total;
    z_stream gzip;
    bool ended;
    int err;
    const char *why;
};

static const char cut[] = "it is truncated", damaged[] = "its compressed data is damaged";

static void fail(struct unpack *u, int err, const char *why)
{
    u->ended = true;
    if (u->err == 0) {
        u->err = err;
        u->why = why;
    }
}

/* Buffers `size` bytes of input if the file has them, and returns how many are buffered. */
static guint need(struct unpack *u, guint size)
{
    guint have = u->in->len - u->in_used;
    if (have >= size || feof(u->raw) || u->err != 0)
        return have;
    g_byte_array_remove_range(u->in, 0, u->in_used);
    u->in_used = 0;
    g_byte_array_set_size(u->in, MAX(size, CHUNK));
    size_t n = fread(u->in->data + have, 1, u->in->len - have, u->raw);
    if (ferror(u->raw))
        fail(u, -errno, g_strerror(errno));
    u->in_total += n;
    g_byte_array_set_size(u->in, have + (guint)n);
    return u->in->len;
}

static bool continues_with(struct unpack *u, const uint8_t *magic, guint size)
{
    return need(u, size) >= size && memcmp(u->in->data + u->in_used, magic, size) == 0;
}

static void decode_plain(struct unpack *u)
{
    guint n = need(u, 1);
    g_byte_array_append(u->out, u->in->data + u->in_used, n);
    u->in_used += n;
    u->ended |= n == 0;
}

/* ---- gzip ---- */

static const uint8_t gzip_magic[] = {0x1f, 0x8b};

static void decode_gzip(struct unpack *u)
{
    z_stream *z = &u->gzip;
    guint len = u->out->len;
    g_byte_array_set_size(u->out, len + CHUNK);
    z->avail_in = need(u, 1);
    z->next_in = u->in->data + u->in_used;
    z->next_out = u->out->data + len;
    z->avail_out = CHUNK;
    int rc = inflate(z, Z_NO_FLUSH);
    u->in_used = u->in->len - z->avail_in;
    g_byte_array_set_size(u->out, len + CHUNK - z->avail_out);
    if (rc == Z_STREAM_END && continues_with(u, gzip_magic, sizeof gzip_magic)) /* concatenated files, bgzip */
        inflateReset(z);
    else if (rc == Z_STREAM_END)
        u->ended = true;
    else if (rc != Z_OK)
        fail(u, -EUCLEAN, rc == Z_BUF_ERROR ? cut : damaged);
}

/* ---- snappy ---- */

struct input {
    const uint8_t *at, *end;
};

/* A number of `n` bytes, the lowest first. */
static bool read_number(struct input *in, unsigned n, uint32_t *ret)
{
    *ret = 0;
    if ((size_t)(in->end - in->at) < n)
        return false;
    for (unsigned i = 0; i < n; i++)
        *ret |= (uint32_t)*in->at++ << 8 * i;
    return true;
}

static bool read_varint(struct input *in, uint32_t *ret)
{
    *ret = 0;
    for (unsigned shift = 0; shift < 35 && in->at < in->end; shift += 7) {
        uint8_t byte = *in->at++;
        *ret |= (uint32_t)(byte & 0x7f) << shift;
        if (!(byte & 0x80))
            return true;
    }
    return false;
}

/* Bytes as they are: up to 60 say so in the tag, more have their length after it. */
static bool append_literal(struct input *in, uint8_t tag, GByteArray *out)
{
    uint32_t len = tag >> 2;
    if (len >= 60 && !read_number(in, len - 59, &len))
        return false;
    if (len >= (size_t)(in->end - in->at))
        return false;
    g_byte_array_append(out, in->at, len + 1);
    in->at += len + 1;
    return true;
}

/* Bytes that were there before in this block; they may overlap with the new ones. */
static bool append_copy(struct input *in, uint8_t tag, guint block, GByteArray *out)
{
    uint32_t offset, len = tag >> 2;
    unsigned width = (tag & 3) == 3 ? 4 : tag & 3;
    if (!read_number(in, width, &offset))
        return false;
    if (width == 1) {
        offset |= (uint32_t)(tag >> 5) << 8;
        len = (len & 7) + 3;
    }
    if (offset == 0 || offset > out->len - block)
        return false;
    guint from = out->len - offset;
    g_byte_array_set_size(out, out->len + len + 1);
    for (uint32_t i = 0; i <= len; i++)
        out->data[from + offset + i] = out->data[from + i];
    return true;
}

static bool append_block(struct input in, GByteArray *out)
{
    guint block = out->len;
    uint32_t size;
    bool good = read_varint(&in, &size) && size <= MAX_SNAPPY_BLOCK;
    while (good && in.at < in.end && out->len - block <= size) {
        uint8_t tag = *in.at++;
        good = (tag & 3) == 0 ? append_literal(&in, tag, out) : append_copy(&in, tag, block, out);
    }
    return good && out->len - block == size;
}

static const uint8_t snappy_magic[] = {0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};
enum { SNAPPY_HEADER = sizeof snappy_magic + 8 /* two versions */ };

/* The stream of snappy-java: after the header come blocks, each with its length. */
static void decode_snappy(struct unpack *u)
{
    uint32_t len = 0;
    guint have = need(u, sizeof len), before = u->out->len;
    if (have >= sizeof len)
        memcpy(&len, u->in->data + u->in_used, sizeof len);
    len = GUINT32_FROM_BE(len);
    if (have == 0) {
        u->ended = true;
    } else if (len > MAX_SNAPPY_BLOCK) {
        fail(u, -EUCLEAN, damaged);
    } else if (need(u, sizeof len + len) < sizeof len + len) {
        fail(u, -EUCLEAN, cut);
    } else {
        const uint8_t *block = u->in->data + u->in_used + sizeof len;
        u->in_used += sizeof len + len;
        if (!append_block((struct input){block, block + len}, u->out)) {
            g_byte_array_set_size(u->out, before);
            fail(u, -EUCLEAN, damaged);
        }
    }
}

/* ---- the stream ---- */

static void decode_more(struct unpack *u)
{
    guint before = u->out->len;
    u->decode(u);
    u->out_total += u->out->len - before;
    if (MAX(u->in_total, u->out_total) > (uint64_t)UNPACK_MAX_GIB << 30)
        fail(u, -EFBIG, UNPACK_TOO_LARGE);
    else if (u->out_total > MAX(RATIO_ALLOWANCE, u->in_total * MAX_RATIO))
        fail(u, -EFBIG, "it expands to more than the limit of " G_STRINGIFY(MAX_RATIO) " times its compressed size");
}

struct unpack *unpack_new(FILE *raw)
{
    struct unpack *u = g_new0(struct unpack, 1);
    u->raw = raw;
    u->in = g_byte_array_sized_new(CHUNK);
    u->out = g_byte_array_sized_new(CHUNK);
    u->decode = decode_plain;
    if (continues_with(u, gzip_magic, sizeof gzip_magic)) {
        u->decode = decode_gzip;
        if (inflateInit2(&u->gzip, 15 + 16 /* with gzip's header */) != Z_OK)
            fail(u, -ENOMEM, g_strerror(ENOMEM));
    } else if (continues_with(u, snappy_magic, sizeof snappy_magic)) {
        u->decode = decode_snappy;
        guint have = need(u, SNAPPY_HEADER);
        u->in_used = MIN(have, SNAPPY_HEADER);
    }
    while (u->out->len < HEAD && !u->ended)
        decode_more(u);
    return u;
}

void unpack_free(struct unpack *u)
{
    if (u->decode == decode_gzip)
        inflateEnd(&u->gzip);
    fclose(u->raw);
    g_byte_array_unref(u->in);
    g_byte_array_unref(u->out);
    g_free(u);
}

const uint8_t *unpack_head(const struct unpack *u, size_t *ret_len)
{
    *ret_len = u->out->len;
    return u->out->data;
}

size_t unpack_read(void *unpack, void *buffer, size_t size)
{
    struct unpack *u = unpack;
    size_t done = 0;
    for (;;) {
        size_t n = MIN(size - done, u->out->len - u->out_used);
        memcpy((uint8_t *)buffer + done, u->out->data + u->out_used, n);
        u->out_used += (guint)n;
        done += n;
        if (done == size || u->ended)
            return done;
        u->out_used = 0;
        g_byte_array_set_size(u->out, 0);
        decode_more(u);
    }
}

static ssize_t read_for_stdio(void *unpack, char *buffer, size_t size)
{
    const struct unpack *u = unpack;
    size_t n = unpack_read(unpack, buffer, size);
    errno = -u->err;
    return n == 0 && u->err != 0 ? -1 : (ssize_t)n;
}

FILE *unpack_stream(struct unpack *u)
{
    return fopencookie(u, "r", (cookie_io_functions_t){.read = read_for_stdio});
}

GBytes *unpack_rest(struct unpack *u)
{
    g_autofree uint8_t *bytes = NULL;
    size_t len = 0;
    for (size_t room = CHUNK;; room += room / 2) {
        uint8_t *larger = g_try_realloc(bytes, room);
        if (!larger) {
            fail(u, -ENOMEM, g_strerror(ENOMEM));
            return NULL;
        }
        bytes = larger;
        len += unpack_read(u, bytes + len, room - len);
        if (len < room)
            return u->err == 0 ? g_bytes_new_take(g_steal_pointer(&bytes), len) : NULL;
    }
}

int unpack_error(const struct unpack *u, char **why)
{
    if (u->err != 0) {
        g_free(*why);
        *why = g_strdup(u->why);
    }
    return u->err;
}
