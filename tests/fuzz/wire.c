/* Kafka's messages: three bytes choose one and its version, the rest is its body. What is read is written as it reads.
 */
#include <string.h>
#include "controller/kafka/wire/messages.h"
#include "controller/kafka/wire/records.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t size)
{
    const struct wire_table *tables[] = {&kafka_requests, &kafka_responses, &metadata_records};
    const struct wire_message *m = size < 3 ? NULL : wire_find(tables[input[0] % 3], input[1]);
    if (!m || !wire_has(m->versions, input[2] & 0x7f))
        return 0;
    int version = input[2] & 0x7f;
    struct arena *memory = arena_new();
    struct wire_reader in = wire_reader_of(input + 3, size - 3);
    void *body = wire_decode(m, version, &in, memory);
    FUZZ_CHECK(!body == !!in.why);
    if (body) {
        g_autoptr(GByteArray) first = g_byte_array_new(), second = g_byte_array_new();
        wire_encode(m, version, body, first);
        in = wire_reader_of(first->data, first->len);
        body = wire_decode(m, version, &in, memory);
        FUZZ_CHECK(body && wire_left(&in) == 0);
        wire_encode(m, version, body, second);
        FUZZ_CHECK(
                first->len == second->len && (first->len == 0 || memcmp(first->data, second->data, first->len) == 0));
    }
    arena_free(memory);
    return 0;
}
