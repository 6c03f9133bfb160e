/* Who answers which question about `.state`. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <glib.h>
#include <string.h>
#include "controller/admin/admin.h"
#include "controller/namespace/reports.h"
#include "controller/namespace/state_view.h"
#include "tests/fixture/state_text.h"

static char *answered;

static void answer(struct state_question *q, const struct state_answer *a)
{
    answered = state_answer_text(q, a);
}

static void record(void *who, struct state_question *q)
{
    answered = g_strdup_printf(
            "%s %d %s%s%s", (char *)who, q->query, q->path, q->value ? " " : "", q->value ? q->value->data : "");
}

static struct state_view view = {
        .controller = {.ctx = (void *)(uintptr_t)"controller", .ask = record},
        .brokers = {.ctx = (void *)(uintptr_t)"brokers", .ask = record},
};

static void ask(enum state_query query, const char *path, const char *value, const char *want)
{
    struct bytes *b = value ? bytes_from_string(value) : NULL;
    struct state_question q = {.query = query, .path = path, .value = b, .answer = answer};
    state_view_ask(&view, &q);
    bytes_unref(b);
    assert_string_equal(answered, want);
    g_clear_pointer(&answered, g_free);
}

static void test_routes(void **state)
{
    ask(STATE_LOOKUP, "/.state", NULL, "directory");
    ask(STATE_LIST, "/.state", NULL, "README brokers/ check controller/ metrics partitions/ plans/ source topics/");
    ask(STATE_READ, "/.state", NULL, "EISDIR");
    ask(STATE_READLINK, "/.state", NULL, "EINVAL");
    ask(STATE_LOOKUP, "/.state/brokers", NULL, "brokers 0 /.state/brokers");
    ask(STATE_WRITE, "/.state/brokers/1/state", "stopped\n", "brokers 4 /.state/brokers/1/state stopped\n");
    ask(STATE_READ, "/.state/controller/broker", NULL, "controller 2 /.state/controller/broker");
    ask(STATE_LIST, "/.state/topics/t", NULL, "controller 1 /.state/topics/t");
    ask(STATE_READ, "/.state/metrics", NULL, "controller 2 /.state/metrics");
    ask(STATE_READ, "/.state/partitions/unavailable", NULL, "controller 2 /.state/partitions/unavailable");
    ask(STATE_READ, "/.state/source", NULL, "directory\n");
    ask(STATE_LIST, "/.state/source", NULL, "ENOTDIR");
    ask(STATE_LOOKUP, "/.state/check", NULL, "file");
    ask(STATE_WRITE, "/.state/topics/t/0/state", "x", "EACCES");
    ask(STATE_LOOKUP, "/.state/brokersx", NULL, "ENOENT");
    ask(STATE_LOOKUP, "/.state/nothing", NULL, "ENOENT");
}

static void test_epoch_appears(void **state)
{
    ask(STATE_LOOKUP, "/.state/controller/epoch", NULL, "ENOENT");
    ask(STATE_READ, "/.state/controller/epoch", NULL, "ENOENT");
    atomic_store(&view.ready, true);
    ask(STATE_READ, "/.state/controller/epoch", NULL, "controller 2 /.state/controller/epoch");
}

/* The check is made on a thread of its own, whenever somebody reads it. */
static void test_check(void **state)
{
    static const struct admin admin = {0};
    view.admin = &admin;
    struct mirror *mirror = view.mirror = mirror_new(NULL, NULL);
    mirror_load(mirror, "/brokers", NULL, &(struct zstat){0});
    for (int i = 0; i < 3; i++) {
        view.check = worker_new("check", reports_answer_check, &view);
        struct state_question q = {.query = STATE_READ, .path = "/.state/check", .answer = answer};
        state_view_ask(&view, &q);
        worker_free(view.check);
        assert_non_null(strstr(answered, "\nnothing found in 0 brokers, 0 topics"));
        g_clear_pointer(&answered, g_free);
    }
    mirror_free(mirror);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(test_routes),
            cmocka_unit_test(test_epoch_appears),
            cmocka_unit_test(test_check),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
