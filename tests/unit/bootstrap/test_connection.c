/* Choosing a broker, against scripted KRaft brokers whose port is their id; and the pauses between polls. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include "controller/bootstrap/connection.h"
#include "controller/bootstrap/schedule.h"

enum { BROKERS = 3, DEAD = -1 };

static int64_t offsets[BROKERS + 1], growth, now_us;
static struct connection c;

gint64 __wrap_g_get_monotonic_time(void);
gint64 __wrap_g_get_monotonic_time(void)
{
    return now_us += 100;
}

void __wrap_g_usleep(gulong us);
void __wrap_g_usleep(gulong us)
{
    now_us += (int64_t)us;
}

void __wrap_client_ask(struct client *client, struct client_question *q);
void __wrap_client_ask(struct client *client, struct client_question *q)
{
    if (offsets[q->port] == DEAD) {
        q->answer(q, NULL, ETIMEDOUT, "dead");
    } else if (q->request == &MetadataRequest_message) {
        struct MetadataResponse *m = wire_new(q->memory, &MetadataResponse_message);
        for (int32_t id = 1; id <= BROKERS; id++)
            *wire_add(q->memory, m->Brokers) = (struct MetadataResponseBroker){.NodeId = id, .Host = "b", .Port = id};
        q->answer(q, m, 0, NULL);
    } else {
        struct ApiVersionsResponse *v = wire_new(q->memory, &ApiVersionsResponse_message);
        wire_add(q->memory, v->FinalizedFeatures)->Name = "metadata.version";
        v->FinalizedFeaturesEpoch = offsets[q->port] += growth;
        q->answer(q, v, 0, NULL);
    }
}

static int connect_to_broker_2(void **state)
{
    offsets[1] = 50;
    offsets[2] = 100;
    offsets[3] = 70;
    growth = 0;
    return connection_init(&c, NULL, "b:1", NULL, NULL) != 0 || connection_ensure(&c, NULL) != 0 || c.broker != 2;
}

static int disconnect(void **state)
{
    connection_clear(&c);
    return 0;
}

static void reading_stays_with_one_broker(void **state)
{
    offsets[3] = 200;
    assert_int_equal(connection_ensure(&c, NULL), 0);
    assert_int_equal(c.broker, 2);
    offsets[2] = 10; /* restarted, and loading */
    assert_int_equal(connection_ensure(&c, NULL), 0);
    assert_int_equal(c.broker, 3);
}

static void a_broker_that_is_behind_is_not_read(void **state)
{
    offsets[2] = DEAD;
    assert_int_equal(connection_ensure(&c, NULL), ETIMEDOUT);
    growth = 1;
    assert_int_equal(connection_ensure(&c, NULL), 0);
    assert_int_equal(offsets[c.broker], 100);
}

static void the_barrier_waits_for_the_offset(void **state)
{
    assert_int_equal(connection_await_offset(&c, 105, NULL), ETIMEDOUT);
    growth = 1;
    assert_int_equal(connection_await_offset(&c, 105, NULL), 0);
    assert_int_equal(offsets[2], 105);
}

static void polls_take_under_two_percent(void **state)
{
    for (int64_t us = 1000; us < 1000000; us *= 2) {
        struct schedule s = {.refresh_ms = DEFAULT_REFRESH_MS};
        int64_t per_mille = us / schedule_topics_pause(&s, us) + us / schedule_settings_pause(&s, us, 200);
        assert_in_range(per_mille, 0, 18);
    }
}

static void only_lasting_slowness_delays_polls(void **state)
{
    struct schedule s = {.refresh_ms = DEFAULT_REFRESH_MS};
    assert_int_equal(schedule_topics_pause(&s, 1000), DEFAULT_REFRESH_MS);
    assert_int_equal(schedule_topics_pause(&s, 900000), DEFAULT_REFRESH_MS);
    assert_int_equal(schedule_topics_pause(&s, 900000), DEFAULT_REFRESH_MS);
    assert_true(schedule_topics_pause(&s, 900000) > 10 * DEFAULT_REFRESH_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test_setup_teardown(reading_stays_with_one_broker, connect_to_broker_2, disconnect),
            cmocka_unit_test_setup_teardown(a_broker_that_is_behind_is_not_read, connect_to_broker_2, disconnect),
            cmocka_unit_test_setup_teardown(the_barrier_waits_for_the_offset, connect_to_broker_2, disconnect),
            cmocka_unit_test(polls_take_under_two_percent),
            cmocka_unit_test(only_lasting_slowness_delays_polls),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
