/* A broker's name with several addresses. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "controller/remote/client/client.h"
#include "controller/kafka/wire/messages.h"
#include "tests/fixture/addresses.h"
#include "tests/unit/remote/client/mock_broker.h"

/* The controller's id that the answer has, or why there is none; to be freed. */
static char *ask(enum behaviour first, enum behaviour second)
{
    struct broker brokers[2];
    struct client *c = NULL;
    char *why = NULL;
    broker_start(&brokers[0], first);
    broker_start(&brokers[1], second);
    several_ports[0] = brokers[0].port;
    several_ports[1] = brokers[1].port;
    assert_int_equal(client_new(&(struct client_config){0}, &c, &why), 0);
    struct arena *memory = arena_new();
    struct client_question q = {.host = SEVERAL, .port = 1, .request = &MetadataRequest_message, .memory = memory};
    q.body = wire_new(memory, q.request);
    const struct MetadataResponse *r = ask_and_wait(c, &q, &why);
    char *said = r ? g_strdup_printf("%d", r->ControllerId) : why;
    client_free(c);
    arena_free(memory);
    broker_stop(&brokers[0]);
    broker_stop(&brokers[1]);
    return said;
}

static void a_useless_address_is_passed_over(void **state)
{
    static const enum behaviour useless[] = {CLOSES, UNINFORMED, SPEAKS_HTTP, SILENT};
    for (size_t i = 0; i < G_N_ELEMENTS(useless); i++) {
        g_autofree char *said = ask(useless[i], GOOD);
        assert_string_equal(said, "7");
    }
}

static void the_last_address_decides(void **state)
{
    g_autofree char *none = ask(CLOSES, SPEAKS_HTTP), *uninformed = ask(UNINFORMED, UNINFORMED);
    assert_string_equal(none, SEVERAL ":1: the server is not a Kafka broker");
    assert_string_equal(uninformed, "-1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(a_useless_address_is_passed_over), cmocka_unit_test(the_last_address_decides)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
