#pragma once
/* What stands before the body of a request or a response. The length of the whole, an int32, comes before that. */
#include "controller/kafka/wire/codec.h"

struct request_header {
    int16_t key, version;
    int32_t correlation_id;
    const char *client_id; /* may be NULL */
    /* What it is about; both NULL: this table does not know the key, or not in that version. */
    const struct wire_message *request, *response;
};

/* False: `in->why` says what is wrong. An unknown request need not have a client id. */
bool request_header_read(struct request_header *ret, struct wire_reader *in, struct arena *memory);
void request_header_write(const struct request_header *h, GByteArray *out);
/* The header of the answer to `h`, which must be known. Reading is false with `in->why`, also if it answers another
 * request. */
bool response_header_read(const struct request_header *h, struct wire_reader *in);
void response_header_write(const struct request_header *h, GByteArray *out);
