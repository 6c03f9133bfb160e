/* The listener of /config/changes: order, once each, bad ones, purge; a bad one blocks nothing (change a5924025126). */
#include "tests/unit/config/config_fixture.h"
#include <errno.h>
#include "controller/config/notification.h"

enum { EXPIRY_MS = 900000 };

struct fixture {
    struct fake_tree *tree;
    struct notification_listener *l;
    GString *seen; /* entities in the order of processing */
};

static void changed(void *arg, const struct config_entity *e)
{
    struct fixture *f = arg;
    g_string_append_printf(f->seen, "%s%s", f->seen->len ? " " : "", e->path);
}

static void start(struct fixture *f)
{
    struct config_manager_env env = fake_env(f->tree);
    notification_listener_free(f->l);
    f->l = notification_listener_new(&env, 1, EXPIRY_MS, changed, f);
    notification_listener_start(f->l);
}

static int setup(void **state)
{
    struct fixture *f = g_new0(struct fixture, 1);
    f->tree = fake_tree_new();
    f->seen = g_string_new(NULL);
    start(f);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    notification_listener_free(f->l);
    fake_tree_free(f->tree);
    g_string_free(f->seen, TRUE);
    g_free(f);
    return 0;
}

/* A notification that was written by hand; `text` NULL is null data. */
static void put(struct fixture *f, const char *name, const char *text)
{
    g_autofree char *path = g_strconcat("/config/changes/", name, NULL);
    fake_put(f->tree, path, text);
    notification_listener_created(f->l, name);
}

static void note(struct fixture *f, const char *text)
{
    notification_listener_created(f->l, fake_note(f->tree, text));
}

static void notify(struct fixture *f, const char *entity)
{
    notification_listener_created(f->l, fake_notify(f->tree, entity));
}

static void assert_seen(struct fixture *f, const char *expected)
{
    assert_string_equal(f->seen->str, expected);
    g_string_truncate(f->seen, 0);
}

static unsigned left(struct fixture *f)
{
    g_autoptr(GPtrArray) names = fake_env(f->tree).children(f->tree, "/config/changes");
    return names ? names->len : 0;
}

static void test_versions(void **state)
{
    struct fixture *f = *state;
    note(f, "{\"version\":1,\"entity_type\":\"topics\",\"entity_name\":\"one\"}");
    note(f, "{\"version\":2,\"entity_path\":\"users/u/clients/c\",\"more\":[]}");
    assert_seen(f, "topics/one users/u/clients/c");
    assert_int_equal(f->tree->errors->len, 0);
}

static const char *const malformed[] = {"\"t1\"", "t1", "{\"version\":9}", "{\"version\":2,\"entity_path\":\"t1\"}",
        "{\"version\":2}", "{\"version\":\"2\",\"entity_path\":\"topics/a\"}",
        "{\"version\":3,\"entity_path\":\"topics/a\"}", "[2]", "{\"version\":2",
        "{\"version\":1,\"entity_type\":\"topics\"}", "{\"version\":2,\"entity_path\":5}", "", NULL,
        "{\"version\":1,\"entity_type\":\"brokers\",\"entity_name\":\"1\"}",
        "{\"version\":1,\"entity_type\":\"users\",\"entity_name\":\"u\"}",
        "{\"version\":2,\"entity_path\":\"nosuch/x\"}"};

static void test_malformed(void **state)
{
    struct fixture *f = *state;
    for (size_t i = 0; i < G_N_ELEMENTS(malformed); i++)
        note(f, malformed[i]);
    notify(f, "topics/good");
    assert_seen(f, "topics/good");
    assert_int_equal(f->tree->errors->len, G_N_ELEMENTS(malformed)); /* one line each */
    start(f);
    assert_int_equal(f->tree->errors->len, 2 * G_N_ELEMENTS(malformed));
}

static void test_names(void **state)
{
    struct fixture *f = *state;
    static const char *const names[] = {"x", "config_change_", "config_change_abc", "config_change_-1",
            "config_change_99999999999999999999", "config_change_1x"};
    for (size_t i = 0; i < G_N_ELEMENTS(names); i++)
        put(f, names[i], "{\"version\":2,\"entity_path\":\"topics/bad\"}");
    put(f, "config_change_0000000003", "{\"version\":2,\"entity_path\":\"topics/three\"}");
    put(f, "config_change_7", "{\"version\":2,\"entity_path\":\"topics/seven\"}");
    put(f, "config_change_9223372036854775807", "{\"version\":2,\"entity_path\":\"topics/last\"}");
    assert_seen(f, "topics/three topics/seven topics/last");
    assert_int_equal(f->tree->errors->len, G_N_ELEMENTS(names));
    f->tree->now_ms += EXPIRY_MS + 1;
    start(f);
    assert_int_equal(left(f), 0);
}

static void test_order_and_progress(void **state)
{
    struct fixture *f = *state;
    fake_put(f->tree, "/config/changes/config_change_012", "{\"version\":2,\"entity_path\":\"topics/c\"}");
    fake_put(f->tree, "/config/changes/config_change_4", "{\"version\":2,\"entity_path\":\"topics/a\"}");
    fake_put(f->tree, "/config/changes/config_change_09", "{\"version\":2,\"entity_path\":\"topics/b\"}");
    start(f); /* by number, not as strings, nor in the order of their creation */
    assert_int_equal(f->tree->errors->len, 0);
    put(f, "config_change_0000000010", "{\"version\":2,\"entity_path\":\"topics/late\"}");
    assert_seen(f, "");
    assert_int_equal(f->tree->errors->len, 1);
    assert_true(fake_said(f->tree->errors, "number 12 was already processed"));
    put(f, "config_change_0000000012", "{\"version\":2,\"entity_path\":\"topics/again\"}"); /* the same number */
    put(f, "config_change_0000000014", NULL); /* empty, and counted as done */
    put(f, "config_change_0000000013", "{\"version\":2,\"entity_path\":\"topics/late\"}");
    assert_seen(f, "");
    put(f, "config_change_0000000015", "{\"version\":2,\"entity_path\":\"topics/a\"}");
    assert_seen(f, "topics/a");
}

static void test_sequential_after_higher_number(void **state)
{
    struct fixture *f = *state;
    put(f, "config_change_12231", "{\"version\":2,\"entity_path\":\"topics/high\"}");
    notify(f, "topics/a");
    put(f, "config_change_500", "{\"version\":2,\"entity_path\":\"topics/low\"}");
    assert_seen(f, "topics/high");
    assert_int_equal(notification_listener_last(f->l), 12231);
    assert_true(fake_said(f->tree->errors, "number 12231 was already processed"));
    put(f, "config_change_0500", "{\"version\":2,\"entity_path\":\"topics/low\"}");
    fake_clear(f->tree);
    start(f); /* It finds the number 500 twice, but reads all configs anyway. */
    put(f, "config_change_12232", "{\"version\":2,\"entity_path\":\"topics/b\"}");
    assert_seen(f, "topics/b");
    assert_int_equal(f->tree->errors->len, 0);
}

static void test_feed_and_tree(void **state)
{
    struct fixture *f = *state;
    notify(f, "topics/a");
    const char *gone = fake_notify(f->tree, "topics/gone");
    g_autofree char *path = g_strconcat("/config/changes/", gone, NULL);
    fake_delete(f->tree, path);
    notification_listener_created(f->l, gone);
    notify(f, "topics/b");
    assert_seen(f, "topics/a topics/b");
    g_autofree char *early = g_strdup(fake_notify(f->tree, "topics/c"));
    start(f); /* it reads all entities, and the feed comes later */
    notification_listener_created(f->l, early);
    assert_seen(f, "");
    assert_int_equal(f->tree->errors->len, 0);
}

static void test_purge_age(void **state)
{
    struct fixture *f = *state;
    notify(f, "topics/a");
    f->tree->now_ms += 1;
    note(f, "rubbish");
    note(f, NULL);
    f->tree->now_ms += EXPIRY_MS - 1;
    notify(f, "topics/a");
    assert_int_equal(left(f), 4); /* exactly the expiry is not yet too old */
    f->tree->now_ms += 1;
    notify(f, "topics/a");
    assert_int_equal(left(f), 4);
    f->tree->now_ms += 1;
    notify(f, "topics/a");
    assert_int_equal(left(f), 3); /* malformed and empty ones too, when the next one comes */
}

/* What the store refused is tried again by a later notification, not by each that comes meanwhile. */
static void test_purge_refused(void **state)
{
    struct fixture *f = *state;
    notify(f, "topics/a");
    f->tree->now_ms += EXPIRY_MS + 1;
    f->tree->removes_nothing = true;
    notify(f, "topics/b");
    f->tree->removes_nothing = false;
    notify(f, "topics/c");
    assert_int_equal(left(f), 3);
    f->tree->now_ms += 60001;
    notify(f, "topics/d");
    assert_int_equal(left(f), 3); /* without the first */
    assert_int_equal(f->tree->batches->len, 2);
}

/* Ages are looked at one by one, not up to the first young one. */
static void test_purge_out_of_order(void **state)
{
    struct fixture *f = *state;
    put(f, "config_change_0000000009", "{\"version\":2,\"entity_path\":\"topics/old\"}");
    f->tree->now_ms += EXPIRY_MS;
    put(f, "config_change_0000000001", "{\"version\":2,\"entity_path\":\"topics/young\"}");
    f->tree->now_ms += 1;
    start(f);
    g_autoptr(GPtrArray) names = fake_env(f->tree).children(f->tree, "/config/changes");
    assert_int_equal(names->len, 1);
    assert_string_equal(names->pdata[0], "config_change_0000000001");
}

static void test_start(void **state)
{
    struct fixture *f = *state; /* it has started already, before there was a /config/changes */
    fake_note(f->tree, "old rubbish");
    f->tree->now_ms += EXPIRY_MS + 1;
    fake_note(f->tree, "new rubbish");
    fake_notify(f->tree, "topics/a");
    start(f);
    assert_seen(f, ""); /* all entities are read then */
    assert_int_equal(f->tree->errors->len, 1);
    assert_int_equal(left(f), 2);
    notify(f, "topics/b");
    assert_seen(f, "topics/b");
}

static void test_many_old_ones(void **state)
{
    struct fixture *f = *state;
    for (int i = 0; i < 1200; i++)
        fake_notify(f->tree, "topics/a");
    f->tree->now_ms += EXPIRY_MS + 1;
    start(f);
    assert_int_equal(left(f), 0);
    assert_int_equal(f->tree->batches->len, 3); /* bounded */
    assert_string_equal(f->tree->batches->pdata[0], "500");
    assert_string_equal(f->tree->batches->pdata[2], "200");
    notify(f, "topics/a");
    assert_int_equal(f->tree->batches->len, 3); /* asked for once */
}

#define with_fixture(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
            with_fixture(test_versions),
            with_fixture(test_malformed),
            with_fixture(test_names),
            with_fixture(test_order_and_progress),
            with_fixture(test_sequential_after_higher_number),
            with_fixture(test_feed_and_tree),
            with_fixture(test_purge_age),
            with_fixture(test_purge_refused),
            with_fixture(test_purge_out_of_order),
            with_fixture(test_start),
            with_fixture(test_many_old_ones),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
