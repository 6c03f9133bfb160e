/* Kafka's messages: what was said between its own programs, and every version of every message there and back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "controller/kafka/wire/header.h"
#include "controller/kafka/wire/messages.h"
#include "controller/kafka/wire/records.h"
#include "fs/base/text.h"

static const char *recording; /* a line an exchange: request and response as hexadecimal digits */

static GByteArray *from_hex(const char *text)
{
    GByteArray *bytes = g_byte_array_new();
    for (; g_ascii_isxdigit(text[0]); text += 2) {
        uint8_t byte = (uint8_t)(g_ascii_xdigit_value(text[0]) << 4 | g_ascii_xdigit_value(text[1]));
        g_byte_array_append(bytes, &byte, 1);
    }
    return bytes;
}

static void assert_bytes(GByteArray *got, GByteArray *expected)
{
    assert_int_equal(got->len, expected->len);
    assert_memory_equal(got->data, expected->data, expected->len);
    g_byte_array_set_size(got, 0);
}

static void check_exchange(const char *request, const char *response)
{
    g_autoptr(GByteArray) sent = from_hex(request), answered = from_hex(response), out = g_byte_array_new();
    struct arena *memory = arena_new();
    struct request_header h;
    struct wire_reader in = wire_reader_of(sent->data, sent->len);
    assert_true(request_header_read(&h, &in, memory));
    assert_non_null(h.request);
    void *body = wire_decode(h.request, h.version, &in, memory);
    assert_non_null(body);
    assert_int_equal(wire_left(&in), 0);
    request_header_write(&h, out);
    wire_encode(h.request, h.version, body, out);
    assert_bytes(out, sent);

    in = wire_reader_of(answered->data, answered->len);
    assert_true(response_header_read(&h, &in));
    body = wire_decode(h.response, h.version, &in, memory);
    assert_non_null(body);
    assert_int_equal(wire_left(&in), 0);
    response_header_write(&h, out);
    wire_encode(h.response, h.version, body, out);
    assert_bytes(out, answered);
    arena_free(memory);
}

static void test_recorded_exchanges(void **state)
{
    g_autofree char *text = NULL;
    assert_true(g_file_get_contents(recording, &text, NULL, NULL));
    g_auto(GStrv) lines = g_strsplit(text, "\n", 0);
    int n = 0;
    for (size_t i = 0; lines[i]; i++) {
        char *space = strchr(lines[i], ' ');
        if (lines[i][0] != '#' && space) {
            check_exchange(lines[i], space + 1);
            n++;
        }
    }
    assert_true(n >= 20);
}

static void test_fields_have_kafkas_names(void **state)
{
    g_autoptr(GByteArray) out = g_byte_array_new();
    struct arena *memory = arena_new();
    struct MetadataResponse *r = wire_new(memory, &MetadataResponse_message);
    assert_int_equal(r->ControllerId, -1);
    struct MetadataResponseBroker *b = wire_add(memory, r->Brokers);
    b->NodeId = 7;
    b->Host = "example";
    struct MetadataResponseTopic *t = wire_add(memory, r->Topics);
    struct MetadataResponsePartition *p = wire_add(memory, t->Partitions);
    assert_int_equal(p->LeaderEpoch, -1);
    for (int32_t id = 1; id <= 5; id++)
        *wire_add(memory, p->ReplicaNodes) = id;
    wire_encode(&MetadataResponse_message, 12, r, out);

    struct wire_reader in = wire_reader_of(out->data, out->len);
    const struct MetadataResponse *got = wire_decode(&MetadataResponse_message, 12, &in, memory);
    assert_int_equal(got->Brokers.n, 1);
    assert_string_equal(got->Brokers.items[0].Host, "example");
    assert_null(got->Brokers.items[0].Rack);
    assert_int_equal(got->Topics.items[0].Partitions.items[0].ReplicaNodes.items[4], 5);
    arena_free(memory);
}

/* ---- any content ---- */

static void fill(GRand *dice, struct arena *memory, const struct wire_struct *s, void *body);

static void fill_value(GRand *dice, struct arena *memory, const struct wire_field *f, void *value)
{
    if (f->type == WIRE_STRUCT) {
        fill(dice, memory, f->of, value);
    } else if (f->type == WIRE_STRING) {
        *(char **)value =
                g_rand_boolean(dice) ? arena_text(memory, "täxt", (size_t)g_rand_int_range(dice, 0, 2) * 5) : NULL;
    } else if (f->type == WIRE_BOOL) {
        *(bool *)value = g_rand_boolean(dice);
    } else {
        for (size_t i = 0; i < wire_item_size(f); i++)
            ((uint8_t *)value)[i] = (uint8_t)g_rand_int(dice);
    }
}

static void fill(GRand *dice, struct arena *memory, const struct wire_struct *s, void *body)
{
    for (size_t i = 0; i < s->n_fields; i++) {
        const struct wire_field *f = &s->fields[i];
        void *value = (char *)body + f->offset;
        if (g_rand_int_range(dice, 0, 4) == 0)
            continue; /* as it was by default */
        if (f->array) {
            WIRE_ARRAY(char) *a = value;
            for (int n = g_rand_int_range(dice, 0, 4); n > 0; n--)
                fill_value(dice, memory, f, wire_array_add(memory, a, wire_item_size(f)));
            a->n = a->n < 0 ? g_rand_int_range(dice, -1, 1) : a->n;
        } else if (f->pointer) {
            *(void **)value = memcpy(arena_alloc(memory, f->of->size), f->of->defaults, f->of->size);
            fill(dice, memory, f->of, *(void **)value);
        } else {
            fill_value(dice, memory, f, value);
        }
    }
}

static void check_round_trip(GRand *dice, const struct wire_message *m, int version)
{
    g_autoptr(GByteArray) first = g_byte_array_new(), second = g_byte_array_new();
    struct arena *memory = arena_new();
    void *body = wire_new(memory, m);
    fill(dice, memory, m->body, body);
    wire_encode(m, version, body, first);
    struct wire_reader in = wire_reader_of(first->data, first->len);
    body = wire_decode(m, version, &in, memory);
    if (!body)
        fail_msg("%s version %d: %s", m->name, version, in.why);
    assert_int_equal(wire_left(&in), 0);
    wire_encode(m, version, body, second);
    assert_bytes(second, first);
    /* cut anywhere, it is no message */
    for (guint len = 0; len < first->len; len++) {
        in = wire_reader_of(first->data, len);
        assert_null(wire_decode(m, version, &in, memory));
        assert_non_null(in.why);
    }
    arena_free(memory);
}

static void test_every_version_of_every_message(void **state)
{
    const struct wire_table *tables[] = {&kafka_requests, &kafka_responses, &metadata_records};
    GRand *dice = g_rand_new_with_seed(1);
    int n = 0;
    for (size_t t = 0; t < G_N_ELEMENTS(tables); t++) {
        for (size_t number = 0; number < tables[t]->n; number++) {
            const struct wire_message *m = wire_find(tables[t], (int64_t)number);
            for (int version = m ? m->versions.first : 0; m && version <= m->versions.last; version++, n++) {
                for (int i = 0; i < 5; i++)
                    check_round_trip(dice, m, version);
            }
        }
    }
    g_rand_free(dice);
    assert_true(n > 400);
}

/* ---- foreign bytes ---- */

static const char *why_not(const struct wire_message *m, int version, const char *hex)
{
    g_autoptr(GByteArray) bytes = from_hex(hex);
    struct arena *memory = arena_new();
    struct wire_reader in = wire_reader_of(bytes->data, bytes->len);
    assert_true((wire_decode(m, version, &in, memory) == NULL) == (in.why != NULL));
    arena_free(memory);
    return in.why ? in.why : "";
}

static void test_what_is_no_message(void **state)
{
    const struct wire_message *topic = &TopicRecord_message;
#define UUID "00000000000000000000000000000001"
    assert_string_equal(why_not(topic, 0, "0261" UUID "00"), "");
    /* a tagged field of a later version is skipped */
    assert_string_equal(why_not(topic, 0, "0261" UUID "01630361626300"), "");
    assert_string_equal(why_not(topic, 0, "00" UUID "00"), "a required field is null");
    assert_string_equal(why_not(topic, 0, "02ff" UUID "00"), "a string is not valid UTF-8");
    assert_string_equal(why_not(topic, 0, "0300ff" UUID "00"), "a string is not valid UTF-8");
    assert_string_equal(why_not(topic, 0, "03c080" UUID "00"), "a string is not valid UTF-8");
    assert_string_equal(why_not(topic, 0, "ffffffff0f61" UUID "00"), "it is truncated");
    assert_string_equal(why_not(topic, 0, "ffffffff1f" UUID "00"), "a number is too large");
    assert_string_equal(why_not(topic, 0, "ffffffffffff" UUID "00"), "a number is too long");
    /* two billion topics, in eight bytes */
    assert_string_equal(why_not(&MetadataRequest_message, 1, "7fffffff00016100"), "it is truncated");
    /* the leader of a partition takes four bytes, not five */
    assert_string_equal(why_not(&PartitionChangeRecord_message, 0, "00000000" UUID "0101050000000100"),
            "a field is longer than its value");
}

static void test_nul_in_a_string_is_kept(void **state)
{
    g_autoptr(GByteArray) bytes = from_hex("07007a0000c3a9" UUID "00"), again = g_byte_array_new();
    struct arena *memory = arena_new();
    struct wire_reader in = wire_reader_of(bytes->data, bytes->len);
    const struct TopicRecord *r = wire_decode(&TopicRecord_message, 0, &in, memory);
    assert_non_null(r);
    assert_true(in.has_nul);
    assert_string_equal(r->Name, TEXT_NUL "z" TEXT_NUL TEXT_NUL "\xc3\xa9");
    wire_encode(&TopicRecord_message, 0, r, again);
    assert_int_equal(again->len, bytes->len);
    assert_memory_equal(again->data, bytes->data, bytes->len);
    arena_free(memory);
}

/* The expected texts are those of Java's new String(bytes, UTF_8). */
static void test_text_is_repaired_as_in_java(void **state)
{
#define BAD "\uFFFD"
    static const struct {
        const char *hex, *text;
    } cases[] = {
            {"78ff79", "x" BAD "y"},
            {"8080", BAD BAD},
            {"c3", BAD},
            {"c080", BAD BAD}, /* An overlong NUL must not pass for TEXT_NUL. */
            {"e282", BAD},
            {"e28278", BAD "x"},
            {"e08080", BAD BAD BAD},
            {"eda080", BAD},
            {"f09f98", BAD},
            {"f09f78", BAD "x"},
            {"f0808080", BAD BAD BAD BAD},
            {"f4908080", BAD BAD BAD BAD},
            {"f580", BAD BAD},
            {"e200c3a9ff00", BAD TEXT_NUL "é" BAD TEXT_NUL},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *hex = g_strdup_printf("%04zx%s", strlen(cases[i].hex) / 2, cases[i].hex);
        g_autoptr(GByteArray) bytes = from_hex(hex);
        struct arena *memory = arena_new();
        struct wire_reader in = wire_reader_of(bytes->data, bytes->len);
        in.repairs_text = true;
        const struct FindCoordinatorRequest *q = wire_decode(&FindCoordinatorRequest_message, 0, &in, memory);
        assert_non_null(q);
        assert_string_equal(q->Key, cases[i].text);
        assert_int_equal(in.has_nul, strstr(cases[i].text, TEXT_NUL) != NULL);
        arena_free(memory);
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(test_recorded_exchanges),
            cmocka_unit_test(test_fields_have_kafkas_names),
            cmocka_unit_test(test_every_version_of_every_message),
            cmocka_unit_test(test_what_is_no_message),
            cmocka_unit_test(test_nul_in_a_string_is_kept),
            cmocka_unit_test(test_text_is_repaired_as_in_java),
    };
    if (argc != 2)
        return EXIT_FAILURE;
    recording = argv[1];
    return cmocka_run_group_tests(tests, NULL, NULL);
}
