/* Which server is chosen, and what is said if none will do. Both servers are addresses of one name. */
#include "tests/unit/fs/store/store_fixture.h"

#include <stdlib.h>
#include "fs/store/zookeeper/zookeeper.h"
#include "tests/fixture/addresses.h"
#include "tests/fixture/ensemble.h"
#include "tests/fixture/store_step.h"
#include "tests/fixture/virtual_clock.h"

static const char *const marks[] = {"/first", "/second"};
static struct ensemble *servers[2];
static struct mirror *mirror;
static struct store *store;
static enum store_state last_state;

static int64_t now_ms(void *ctx)
{
    return 1000;
}

static void feed(void *ctx, struct commit *commit)
{
    mirror_apply(mirror, commit);
}

static void on_state(void *ctx, enum store_state state, const char *why)
{
    last_state = state;
}

static int setup(void **state)
{
    for (int i = 0; i < 2; i++) {
        struct txn *txn = txn_new(TXN_CLIENT);
        txn_create(txn, marks[i], NULL, 0);
        servers[i] = ensemble_start(now_ms, NULL);
        ensemble_run(servers[i], txn);
        several_ports[i] = (int)strtol(strchr(ensemble_address(servers[i]), ':') + 1, NULL, 10);
    }
    return 0;
}

static void close_store(void)
{
    g_clear_pointer(&store, store_close);
    g_clear_pointer(&mirror, mirror_free);
}

static int teardown(void **state)
{
    close_store();
    ensemble_stop(servers[0]);
    ensemble_stop(servers[1]);
    return 0;
}

/* NULL, or why it fails; to be freed. */
static char *load(unsigned first, unsigned second, bool read_only)
{
    char *why = NULL;
    close_store();
    mirror = mirror_new(NULL, NULL);
    ensemble_misbehave(servers[0], first);
    ensemble_misbehave(servers[1], second);
    const struct store_config config = {.now_ms = now_ms, .feed = feed, .state = on_state};
    const struct zookeeper_config zookeeper = {
            .servers = SEVERAL ":1", .session_timeout_ms = 300, .read_only = read_only, .mirror = mirror};
    assert_int_equal(store_open_zookeeper(&zookeeper, &config, &store, &why), 0);
    store_load(store, mirror_load, mirror, &why);
    return why;
}

static void comes_to(int server, enum store_state state)
{
    int64_t end = g_get_monotonic_time() + G_GINT64_CONSTANT(30) * G_USEC_PER_SEC;
    while ((last_state != state || !mirror_exists(mirror, marks[server])) && g_get_monotonic_time() < end)
        store_step(store);
    assert_int_equal(last_state, state);
    assert_true(mirror_exists(mirror, marks[server]));
}

static void test_choice(void **state)
{
    static const struct {
        unsigned first, second;
        int chosen;
        enum store_state state;
    } cases[] = {
            {ENSEMBLE_AWAY, 0, 1, STORE_CONNECTED},
            {ENSEMBLE_SILENT, 0, 1, STORE_CONNECTED},
            {ENSEMBLE_AWAY, ENSEMBLE_OLD, 1, STORE_CONNECTED},
            {ENSEMBLE_OLD, ENSEMBLE_AWAY, 0, STORE_CONNECTED},
            {ENSEMBLE_READ_ONLY, 0, 1, STORE_CONNECTED},
            {ENSEMBLE_READ_ONLY, ENSEMBLE_AWAY, 0, STORE_STALE},
            {ENSEMBLE_AWAY, ENSEMBLE_READ_ONLY | ENSEMBLE_OLD, 1, STORE_STALE},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *why = load(cases[i].first, cases[i].second, true);
        if (why)
            fail_msg("case %zu: %s", i, why);
        assert_true(mirror_exists(mirror, marks[cases[i].chosen]));
        assert_int_equal(last_state, cases[i].state);
    }
}

static void test_quorum_goes_and_returns_elsewhere(void **state)
{
    assert_null(load(0, ENSEMBLE_AWAY, true));
    ensemble_misbehave(servers[0], ENSEMBLE_READ_ONLY);
    ensemble_disconnect(servers[0], false);
    comes_to(0, STORE_STALE);
    ensemble_misbehave(servers[1], 0);
    comes_to(1, STORE_CONNECTED);
}

/* The server that fails last must not hide the cause. */
static void test_causes(void **state)
{
    static const struct {
        unsigned mischief;
        const char *cause;
    } cases[] = {
            {ENSEMBLE_READ_ONLY, "read-only mode: mount it without -o write"},
            {ENSEMBLE_WANTS_LOGIN, "the server requires a SASL login: pass --zk-auth-file"},
            {ENSEMBLE_BOASTS, "its response has 1073741824 bytes; the limit is 512 MiB"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *why = load(cases[i].mischief, ENSEMBLE_AWAY, false);
        if (!why || !strstr(why, cases[i].cause))
            fail_msg("case %zu: %s", i, why ? why : "it loads");
    }
}

static void outlast_the_session_timeout(void)
{
    for (int64_t end_ms = virtual_ms + 1000; virtual_ms < end_ms;)
        g_usleep(1000);
}

static void test_slow_name_server(void **state)
{
    several_delay = outlast_the_session_timeout;
    g_autofree char *why = load(0, 0, true);
    several_delay = NULL;
    assert_null(why);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {TEST(test_choice), TEST(test_quorum_goes_and_returns_elsewhere),
            TEST(test_causes), TEST(test_slow_name_server)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
