/* Choosing a broker, against scripted KRaft brokers whose port is their id; and the pauses between polls. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include "controller/remote/client/connection.h"
#include "controller/remote/bootstrap/reader.h"
#include "controller/remote/bootstrap/schedule.h"
#include "fs/tree/mirror.h"

enum { BROKERS = 3, DEAD = -1 };

static int64_t offsets[BROKERS + 1], growth, now_us;
static int64_t metadata_us, controller_us;     /* the work for these responses */
static int64_t delay_us;                       /* of the network */
static int64_t high_watermark;                 /* 0: the quorum is not described */
static int64_t described_offset, descriptions; /* at the last Metadata of all topics; how many there were */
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
    now_us += delay_us;
    if (offsets[q->port] == DEAD) {
        q->answer(q, NULL, ETIMEDOUT, "dead");
    } else if (q->request == &MetadataRequest_message) {
        struct MetadataResponse *m = wire_new(q->memory, &MetadataResponse_message);
        for (int32_t id = 1; id <= BROKERS; id++)
            *wire_add(q->memory, m->Brokers) = (struct MetadataResponseBroker){.NodeId = id, .Host = "b", .Port = id};
        q->work_us = metadata_us;
        if (((const struct MetadataRequest *)q->body)->Topics.n < 0) {
            described_offset = offsets[q->port];
            descriptions++;
        }
        q->answer(q, m, 0, NULL);
    } else if (q->request == &ListPartitionReassignmentsRequest_message) {
        q->work_us = controller_us;
        q->answer(q, wire_new(q->memory, &ListPartitionReassignmentsResponse_message), 0, NULL);
    } else if (q->request == &DescribeQuorumRequest_message && high_watermark > 0) {
        struct DescribeQuorumResponse *quorum = wire_new(q->memory, &DescribeQuorumResponse_message);
        struct DescribeQuorumResponse_TopicData *topic = wire_add(q->memory, quorum->Topics);
        wire_add(q->memory, topic->Partitions)->HighWatermark = high_watermark;
        q->answer(q, quorum, 0, NULL);
    } else if (q->request != &ApiVersionsRequest_message) {
        q->answer(q, NULL, EOPNOTSUPP, "not offered");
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
    return connection_init(&c, NULL, "b:1", NULL, NULL, NULL) != 0 || connection_ensure(&c, NULL) != 0 || c.broker != 2;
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

static void polls_take_under_five_percent(void **state)
{
    for (int64_t us = 1000; us < 1000000; us *= 2) {
        struct schedule s = {.refresh_ms = DEFAULT_REFRESH_MS};
        while (s.topics.polls < G_N_ELEMENTS(s.topics.us)) {
            schedule_topics_pause(&s, us);
            schedule_settings_pause(&s, us, 200);
        }
        int64_t per_mille = us / schedule_topics_pause(&s, us) + us / schedule_settings_pause(&s, us, 200);
        assert_in_range(per_mille, 0, 45);
    }
}

static void polls_of_20000_topics_take_under_two_percent(void **state)
{
    enum { PARTS = 20000 / 100 + 4, TOPICS_US = 100000, PART_US = 8000 };
    struct schedule s = {.refresh_ms = DEFAULT_REFRESH_MS};
    double share = 0;
    int64_t settings_pause_ms = 0;
    while (s.topics.polls < G_N_ELEMENTS(s.topics.us)) {
        settings_pause_ms = schedule_settings_pause(&s, PART_US, PARTS);
        share = TOPICS_US / (TOPICS_US + 1000.0 * (double)schedule_topics_pause(&s, TOPICS_US)) +
                PART_US / (PART_US + 1000.0 * (double)settings_pause_ms);
    }
    assert_true(share < 0.02);
    assert_in_range(settings_pause_ms * PARTS, 0, 200000);
}

static void configs_are_read_within_two_minutes_despite_hiccups(void **state)
{
    enum { PARTS = 5000 / 100 + 4, ROUND_TRIP_MS = 150, HICCUP_MS = 500 };
    for (int64_t usual_ms = 0; usual_ms <= 50; usual_ms++) {
        struct schedule s = {.refresh_ms = DEFAULT_REFRESH_MS};
        int64_t round_ms = 0;
        for (int part = 0; part < PARTS; part++) {
            int64_t work_ms = part % 5 == 0 ? HICCUP_MS : usual_ms;
            round_ms += work_ms + 2L * ROUND_TRIP_MS + schedule_settings_pause(&s, work_ms * 1000, PARTS);
        }
        assert_in_range(round_ms, 30000, 120000);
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

static void a_slow_first_poll_delays_none(void **state)
{
    struct schedule s = {.refresh_ms = DEFAULT_REFRESH_MS};
    assert_int_equal(schedule_topics_pause(&s, 900000), DEFAULT_REFRESH_MS);
    assert_int_equal(schedule_topics_pause(&s, 900000), DEFAULT_REFRESH_MS);
}

static void publish(void *mirror, struct commit *commit)
{
    mirror_apply(mirror, commit);
}

static bool is_directory(void *arg, const char *path)
{
    return false;
}

static int64_t pause_after_ten_polls(void)
{
    struct schedule s = {.refresh_ms = DEFAULT_REFRESH_MS};
    struct mirror *mirror = mirror_new(is_directory, NULL);
    struct reader_config config = {.servers = "b:1", .mirror = mirror, .ctx = mirror, .publish = publish};
    struct reader *reader;
    int64_t pause_ms = 0;
    assert_int_equal(client_new(&(struct client_config){0}, &config.client, NULL), 0);
    assert_int_equal(reader_open(&config, &reader, NULL), 0);
    while (s.topics.polls < 10) {
        const struct part *topics = &(struct part){.path = (char *)PART_TOPICS};
        struct reading r = reader_read(reader, &topics, 1, false);
        assert_int_equal(r.err, 0);
        pause_ms = schedule_topics_pause(&s, r.work_us);
    }
    reader_close(reader);
    client_free(config.client);
    mirror_free(mirror);
    metadata_us = controller_us = delay_us = 0;
    return pause_ms;
}

static void only_the_brokers_work_delays_polls(void **state)
{
    controller_us = 4000000;
    assert_int_equal(pause_after_ten_polls(), DEFAULT_REFRESH_MS);
    delay_us = 150000;
    assert_int_equal(pause_after_ten_polls(), DEFAULT_REFRESH_MS);
    metadata_us = 100000; /* the control: a large cluster */
    assert_true(pause_after_ten_polls() > DEFAULT_REFRESH_MS);
}

static void read_current_topics(struct reader *reader)
{
    const struct part *topics = &(struct part){.path = (char *)PART_TOPICS};
    descriptions = 0;
    struct reading r = reader_read(reader, &topics, 1, true);
    assert_int_equal(r.err, 0);
    assert_true(r.confirmed);
    assert_true(described_offset >= high_watermark - 1);
}

static void what_was_sent_ahead_counts_only_from_a_current_broker(void **state)
{
    struct mirror *mirror = mirror_new(is_directory, NULL);
    struct reader_config config = {.servers = "b:1", .mirror = mirror, .ctx = mirror, .publish = publish};
    struct reader *reader;
    high_watermark = 101;
    assert_int_equal(client_new(&(struct client_config){0}, &config.client, NULL), 0);
    assert_int_equal(reader_open(&config, &reader, NULL), 0);
    read_current_topics(reader);
    assert_int_equal(descriptions, 1);
    high_watermark = 120;
    growth = 1;
    read_current_topics(reader);
    assert_int_equal(descriptions, 2);
    offsets[2] = 10; /* restarted, and loading */
    offsets[3] = 130;
    read_current_topics(reader);
    assert_int_equal(descriptions, 2);
    high_watermark = 0;
    reader_close(reader);
    client_free(config.client);
    mirror_free(mirror);
}

/* Returns the offset of the broker whose topics the tree has. */
static int64_t read_once_from_broker_1(void)
{
    struct mirror *mirror = mirror_new(is_directory, NULL);
    struct reader_config config = {.servers = "b:1", .mirror = mirror, .ctx = mirror, .publish = publish};
    struct reader *reader;
    config.scope = &(struct scope){.parts = SCOPE_TOPICS};
    assert_int_equal(client_new(&(struct client_config){0}, &config.client, NULL), 0);
    assert_int_equal(reader_open(&config, &reader, NULL), 0);
    reader_close(reader);
    client_free(config.client);
    mirror_free(mirror);
    return described_offset;
}

static void a_guessed_broker_counts_only_if_the_controller_confirms_it(void **state)
{
    high_watermark = 51;
    assert_int_equal(read_once_from_broker_1(), 50);
    high_watermark = 101;
    assert_int_equal(read_once_from_broker_1(), 100);
    high_watermark = 0;
    assert_int_equal(read_once_from_broker_1(), 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test_setup_teardown(
                    a_guessed_broker_counts_only_if_the_controller_confirms_it, connect_to_broker_2, disconnect),
            cmocka_unit_test_setup_teardown(reading_stays_with_one_broker, connect_to_broker_2, disconnect),
            cmocka_unit_test_setup_teardown(a_broker_that_is_behind_is_not_read, connect_to_broker_2, disconnect),
            cmocka_unit_test_setup_teardown(the_barrier_waits_for_the_offset, connect_to_broker_2, disconnect),
            cmocka_unit_test_setup_teardown(
                    what_was_sent_ahead_counts_only_from_a_current_broker, connect_to_broker_2, disconnect),
            cmocka_unit_test(polls_take_under_five_percent),
            cmocka_unit_test(polls_of_20000_topics_take_under_two_percent),
            cmocka_unit_test(configs_are_read_within_two_minutes_despite_hiccups),
            cmocka_unit_test(only_lasting_slowness_delays_polls),
            cmocka_unit_test(a_slow_first_poll_delays_none),
            cmocka_unit_test_setup_teardown(only_the_brokers_work_delays_polls, connect_to_broker_2, disconnect),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
