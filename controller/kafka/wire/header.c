#include "controller/kafka/wire/header.h"

#include <string.h>
#include "controller/kafka/wire/messages.h"

/* Since version 2 of the request header and version 1 of the response header there is room for tagged fields. The
 * client id has kept its old form, and so has the header of an answer about versions: its reader does not know any yet.
 */
static bool is_flexible(const struct request_header *h)
{
    return wire_has(h->request->flexible, h->version);
}

static bool is_response_flexible(const struct request_header *h)
{
    return is_flexible(h) && h->key != ApiVersionsRequest_message.number;
}

static void skip_tagged(struct wire_reader *in)
{
    for (uint32_t n = wire_read_uvarint(in); n > 0 && !in->why; n--) {
        wire_read_uvarint(in);
        wire_read_bytes(in, wire_read_uvarint(in));
    }
}

static const char *read_client_id(struct wire_reader *in, struct arena *memory)
{
    int64_t len = wire_read_int(in, 2);
    const uint8_t *id = len >= 0 ? wire_read_bytes(in, (size_t)len) : NULL;
    return id ? arena_text(memory, (const char *)id, (size_t)len) : NULL;
}

bool request_header_read(struct request_header *ret, struct wire_reader *in, struct arena *memory)
{
    struct request_header h = {.key = (int16_t)wire_read_int(in, 2)};
    h.version = (int16_t)wire_read_int(in, 2);
    h.correlation_id = (int32_t)wire_read_int(in, 4);
    const struct wire_message *request = wire_find(&kafka_requests, h.key);
    if (request && wire_has(request->versions, h.version)) {
        h.request = request;
        h.response = wire_find(&kafka_responses, h.key);
        h.client_id = read_client_id(in, memory);
        if (is_flexible(&h))
            skip_tagged(in);
    } else {
        struct wire_reader ahead = *in;
        h.client_id = read_client_id(&ahead, memory);
    }
    if (!in->why)
        *ret = h;
    return !in->why;
}

void request_header_write(const struct request_header *h, GByteArray *out)
{
    wire_write_int(out, h->key, 2);
    wire_write_int(out, h->version, 2);
    wire_write_int(out, h->correlation_id, 4);
    size_t len = h->client_id ? strlen(h->client_id) : 0;
    wire_write_int(out, h->client_id ? (int64_t)len : -1, 2);
    g_byte_array_append(out, (const uint8_t *)h->client_id, (guint)len);
    if (is_flexible(h))
        wire_write_int(out, 0, 1);
}

bool response_header_read(const struct request_header *h, struct wire_reader *in)
{
    if (wire_read_int(in, 4) != h->correlation_id)
        wire_fail(in, "the correlation id does not match the request");
    if (is_response_flexible(h))
        skip_tagged(in);
    return !in->why;
}

void response_header_write(const struct request_header *h, GByteArray *out)
{
    wire_write_int(out, h->correlation_id, 4);
    if (is_response_flexible(h))
        wire_write_int(out, 0, 1);
}
