/* Which responses to ApiVersions show a cluster that may carry out a validation. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "controller/remote/client/greeting.h"
#include "controller/kafka/wire/messages.h"

enum { ABSENT = -1 };

static bool may_ignore_validate_only(int describe_quorum_version, const char *feature, int level)
{
    struct arena *memory = arena_new();
    struct greeting g = {.security = &(struct security){0}, .host = "kafka", .memory = arena_new()};
    struct ApiVersionsResponse *response = wire_new(memory, &ApiVersionsResponse_message);
    if (describe_quorum_version != ABSENT)
        *wire_add(memory, response->ApiKeys) = (struct ApiVersionsResponse_ApiVersion){
                .ApiKey = DescribeQuorumRequest_message.number, .MaxVersion = (int16_t)describe_quorum_version};
    if (feature)
        *wire_add(memory, response->FinalizedFeatures) =
                (struct ApiVersionsResponse_FinalizedFeatureKey){.Name = feature, .MaxVersionLevel = (int16_t)level};
    greeting_begin(&g);
    g_autoptr(GByteArray) bytes = g_byte_array_new();
    wire_encode(&ApiVersionsResponse_message, g.version, response, bytes);
    struct wire_reader in = wire_reader_of(bytes->data, bytes->len);
    const void *decoded;
    assert_int_equal(greeting_take(&g, &in, &decoded, NULL), 0);
    bool may_ignore = g.may_ignore_validate_only;
    greeting_reset(&g);
    arena_free(g.memory);
    arena_free(memory);
    return may_ignore;
}

static void test_an_old_kraft_broker(void **state)
{
    assert_true(may_ignore_validate_only(0, NULL, 0));
}

static void test_a_new_broker_whose_controller_may_be_old(void **state)
{
    assert_true(may_ignore_validate_only(0, "metadata.version", 1));
    assert_true(may_ignore_validate_only(1, "metadata.version", 1));
}

static void test_kraft_from_3_3(void **state)
{
    assert_false(may_ignore_validate_only(1, "metadata.version", 4));
    assert_false(may_ignore_validate_only(2, "kraft.version", 1));
    assert_false(may_ignore_validate_only(2, NULL, 0));
}

static void test_zookeeper_mode_and_other_services(void **state)
{
    assert_false(may_ignore_validate_only(ABSENT, NULL, 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(test_an_old_kraft_broker),
            cmocka_unit_test(test_a_new_broker_whose_controller_may_be_old),
            cmocka_unit_test(test_kraft_from_3_3),
            cmocka_unit_test(test_zookeeper_mode_and_other_services),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
