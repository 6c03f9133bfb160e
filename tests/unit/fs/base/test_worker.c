#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <semaphore.h>
#include "fs/base/worker.h"

enum { ITEMS = 1000 };

struct progress {
    int items[ITEMS];
    GPtrArray *done;
    int calls;
    sem_t entered, released; /* of the first call */
};

static void await(sem_t *s)
{
    while (sem_wait(s) != 0)
        continue;
}

static void work(void *ctx, GPtrArray *items)
{
    struct progress *p = ctx;
    if (p->calls++ == 0) {
        sem_post(&p->entered);
        await(&p->released);
    }
    g_ptr_array_extend(p->done, items, NULL, NULL);
}

/* Items that come while the worker is busy are one batch. */
static void test_free_waits_for_all_items_in_order(void **state)
{
    struct progress p = {.done = g_ptr_array_new()};
    sem_init(&p.entered, 0, 0);
    sem_init(&p.released, 0, 0);
    struct worker *w = worker_new("test", work, &p);
    assert_int_equal(worker_add(w, &p.items[0]), 0);
    await(&p.entered);
    for (int i = 1; i < ITEMS; i++)
        assert_int_equal(worker_add(w, &p.items[i]), 0);
    sem_post(&p.released);
    worker_free(w);

    assert_int_equal(p.calls, 2);
    assert_int_equal(p.done->len, ITEMS);
    for (int i = 0; i < ITEMS; i++)
        assert_ptr_equal(p.done->pdata[i], &p.items[i]);
    g_ptr_array_unref(p.done);
    sem_destroy(&p.entered);
    sem_destroy(&p.released);
}

static void test_free_without_items(void **state)
{
    struct progress p = {0};
    worker_free(worker_new("test", work, &p));
    worker_free(NULL);
    assert_int_equal(p.calls, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(test_free_waits_for_all_items_in_order),
            cmocka_unit_test(test_free_without_items),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
