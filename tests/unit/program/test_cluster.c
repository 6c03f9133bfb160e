/* A whole cluster begins and ends, on two threads as in main.c. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <pthread.h>
#include "tests/fixture/memory_cluster.h"

static void *start(void *cluster)
{
    return GINT_TO_POINTER(cluster_start(cluster));
}

/* ---- tests ---- */

static void begins_and_ends(void **state)
{
    struct memory_cluster *f = memory_cluster_new(1);
    assert_int_equal(cluster_start(f->cluster), 0);
    assert_true(mirror_exists(f->mirror, "/brokers/ids/1"));
    assert_true(mirror_exists(f->mirror, "/controller"));
    cluster_stop(f->cluster);
    memory_cluster_free(f);
}

static void count_settled(void *n)
{
    ++*(int *)n;
}

/* The mount serves requests before the thread that starts the cluster has run. */
static void settled_waits_for_the_start(void **state)
{
    struct memory_cluster *f = memory_cluster_new(1);
    int n = 0;
    struct settle_waiter *reader = settle_wait(f->settle, settle_begin(f->settle), count_settled, &n);
    assert_int_equal(n, 0);
    assert_int_equal(cluster_start(f->cluster), 0);
    assert_int_equal(n, 1);
    settle_cancel(f->settle, reader);
    cluster_stop(f->cluster);
    memory_cluster_free(f);
}

/* The mount has gone before the thread that starts the cluster came to it. */
static void nothing_starts_after_the_end(void **state)
{
    for (int brokers = 0; brokers <= 1; brokers++) {
        struct memory_cluster *f = memory_cluster_new(brokers);
        cluster_stop(f->cluster);
        assert_int_equal(cluster_start(f->cluster), 0);
        memory_cluster_settle(f);
        assert_false(mirror_exists(f->mirror, "/brokers"));
        memory_cluster_free(f);
    }
}

static void the_end_comes_at_any_time(void **state)
{
    for (int i = 0; i < 100; i++) {
        struct memory_cluster *f = memory_cluster_new(1);
        pthread_t starter;
        void *rc;
        assert_int_equal(pthread_create(&starter, NULL, start, f->cluster), 0);
        g_usleep((gulong)(i % 50) * 20);
        cluster_stop(f->cluster);
        pthread_join(starter, &rc);
        assert_int_equal(GPOINTER_TO_INT(rc), 0);
        memory_cluster_free(f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(begins_and_ends),
            cmocka_unit_test(settled_waits_for_the_start),
            cmocka_unit_test(nothing_starts_after_the_end),
            cmocka_unit_test(the_end_comes_at_any_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
