/* Readers of the whole cluster take turns, and share only a reading that began after they asked. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <cmocka.h>
#include "controller/admin/readers/fetch.h"

enum { SMALL = 100, LARGE = 1000000 };

static struct readers *readers;
static uint64_t nodes;
static sem_t waits;

uint64_t __wrap_mirror_count(struct mirror *m);
uint64_t __wrap_mirror_count(struct mirror *m)
{
    return nodes;
}

/* Tells the test when a caller has begun to wait. The test's own thread would wait forever. */
static _Thread_local bool is_caller, has_waited;
int __real_pthread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *lock);
int __wrap_pthread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *lock);
int __wrap_pthread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *lock)
{
    if (!is_caller) {
        print_error("a reading that may begin at once waits\n");
        exit(1);
    }
    if (!has_waited)
        sem_post(&waits);
    has_waited = true;
    return __real_pthread_cond_wait(cond, lock);
}

struct caller {
    const char *key, *finds;
    int32_t broker;
    int fails_with; /* for its own broker */
    pthread_t thread;
    bool has_read;
    struct bytes *text;
    int err;
};

static void *call(void *caller)
{
    struct caller *c = caller;
    is_caller = true;
    AUTO_QUERY q;
    query_init(&q, readers, "/");
    struct fetch *f = fetch_join(&q, c->key, c->broker);
    c->has_read = fetch_must_read(f);
    for (int32_t broker; c->has_read && fetch_next(f, &broker);) {
        g_autoptr(GString) text = g_string_new(c->finds);
        if (broker != 0)
            g_string_append_printf(text, " for %d", broker);
        if (c->fails_with != 0 && broker == c->broker)
            query_fail(&q, c->fails_with, "scripted");
        fetch_answer(f, &q, text);
    }
    c->text = fetch_result(f, &q, c->broker);
    c->err = q.failure.err;
    fetch_leave(f, c->has_read);
    return NULL;
}

static void call_and_see_it_wait(struct caller *c)
{
    assert_int_equal(pthread_create(&c->thread, NULL, call, c), 0);
    sem_wait(&waits);
}

static void assert_gets(struct caller *c, const char *text, bool has_read)
{
    pthread_join(c->thread, NULL);
    assert_string_equal(c->text->data, text);
    assert_int_equal(c->has_read, has_read);
    bytes_unref(c->text);
}

static struct fetch *begin_reading(const char *key)
{
    AUTO_QUERY q;
    query_init(&q, readers, "/");
    struct fetch *f = fetch_join(&q, key, 0);
    assert_true(fetch_must_read(f));
    return f;
}

static void end_reading(struct fetch *f)
{
    g_autoptr(GString) text = g_string_new("old");
    fetch_answer(f, &(struct query){0}, text);
    fetch_leave(f, true);
}

static void those_who_come_during_a_reading_share_the_next(void **state)
{
    struct caller first = {.key = "a", .finds = "new", .fails_with = EBUSY}, second = {.key = "a", .finds = "unused"};
    struct caller other = {.key = "b", .finds = "other"};
    nodes = LARGE;
    struct fetch *running = begin_reading("a");
    call_and_see_it_wait(&first);
    call_and_see_it_wait(&other);
    call_and_see_it_wait(&second);
    end_reading(running);
    assert_gets(&first, "new", true);
    assert_gets(&second, "new", false);
    assert_gets(&other, "other", true);
    assert_int_equal(second.err, EBUSY);
    assert_int_equal(other.err, 0);
}

static void on_a_small_cluster_only_the_third_reader_of_a_file_waits(void **state)
{
    struct caller third = {.key = "a", .finds = "new"};
    nodes = SMALL;
    struct fetch *first = begin_reading("a"), *second = begin_reading("a");
    call_and_see_it_wait(&third);
    end_reading(begin_reading("b"));
    end_reading(first);
    assert_gets(&third, "new", true);
    end_reading(second);
}

static void each_broker_has_its_own_text_and_failure(void **state)
{
    struct caller first = {.key = "a", .broker = 1, .finds = "new", .fails_with = EACCES};
    struct caller second = {.key = "a", .broker = 2}, third = {.key = "a", .broker = 1};
    nodes = LARGE;
    struct fetch *running = begin_reading("a");
    call_and_see_it_wait(&first);
    call_and_see_it_wait(&second);
    call_and_see_it_wait(&third);
    end_reading(running);
    assert_gets(&first, "new for 1", true);
    assert_gets(&second, "new for 2", false);
    assert_gets(&third, "new for 1", false);
    assert_int_equal(first.err, EACCES);
    assert_int_equal(second.err, 0);
    assert_int_equal(third.err, EACCES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(those_who_come_during_a_reading_share_the_next),
            cmocka_unit_test(on_a_small_cluster_only_the_third_reader_of_a_file_waits),
            cmocka_unit_test(each_broker_has_its_own_text_and_failure),
    };
    sem_init(&waits, 0, 0);
    struct mirror *tree = mirror_new(NULL, NULL);
    readers = readers_new(&(struct readers_config){.tree = tree});
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    readers_free(readers);
    mirror_free(tree);
    return failed;
}
