/* The waiting moves against a model in which the test ends the running ones. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include "controller/kafka/dialect.h"
#include "controller/admin/moves/move_queue.h"
#include "fs/tree/path.h"
#include "tests/fixture/seed.h"

enum { BROKERS = 5 };
#define AUTO_SLOTS __attribute__((cleanup(slots_clear))) struct slots
#define AUTO_QUEUE __attribute__((cleanup(move_queue_clear))) struct move_queue

static GRand *dice;

static void put(struct mirror *m, const char *path, const char *text)
{
    g_autofree char *parent = path_parent(path);
    g_autoptr(Bytes) data = text ? bytes_from_string(text) : NULL;
    if (!mirror_exists(m, parent))
        put(m, parent, NULL);
    mirror_load(m, path, data, &(struct zstat){0});
}

/* Topic t has all its partitions on broker 0. */
static struct mirror *new_cluster(int partitions)
{
    struct mirror *m = mirror_new(NULL, NULL);
    g_autoptr(GString) text = g_string_new("{\"version\":1,\"partitions\":{");
    for (int i = 0; i < partitions; i++)
        g_string_append_printf(text, "%s\"%d\":[0]", i > 0 ? "," : "", i);
    put(m, "/brokers/topics/t", g_string_append(text, "}}")->str);
    for (int id = 0; id < BROKERS; id++) {
        g_autofree char *path = g_strdup_printf("/brokers/ids/%d", id);
        put(m, path, "{}");
    }
    return m;
}

static void enqueue(struct move_queue *q, int32_t partition, const int32_t *ids, size_t n)
{
    g_autoptr(BrokerIds) target = broker_ids_new(ids, n), from = broker_ids_new((int32_t[]){0}, 1);
    g_autoptr(BrokerIds) none = broker_ids_new(NULL, 0);
    move_queue_add(q, waiting_move_new("t", "", &(struct partition_assignment){partition, from, none, none}, target));
}

static guint start_chosen(struct move_queue *q, struct mirror *m, int32_t limit, GArray *running)
{
    AUTO_SLOTS slots = slots_count(m, limit, running);
    g_autoptr(GPtrArray) chosen = move_queue_choose(q, m, &slots);
    for (guint i = 0; i < chosen->len; i++) {
        struct waiting_move *move = chosen->pdata[i];
        reassignment_add(running, move->topic, move->partition, move->target);
        move_queue_mark_started(q, move);
    }
    move_queue_forget_begun(q, m);
    return chosen->len;
}

static int copies_to(const GArray *running, int32_t broker)
{
    int n = 0;
    for (guint i = 0; broker != 0 && i < running->len; i++)
        n += broker_ids_contain(g_array_index(running, struct reassignment_entry, i).replicas, broker);
    return n;
}

static void assert_each_waits_for_a_full_broker(const struct move_queue *q, const GArray *running, int32_t limit)
{
    for (const GList *l = q->moves.head; l; l = l->next) {
        const struct broker_ids *target = ((const struct waiting_move *)l->data)->target;
        bool is_full = false;
        for (uint32_t i = 0; i < target->n; i++)
            is_full |= copies_to(running, target->id[i]) == limit;
        assert_true(is_full);
    }
}

static void no_broker_gets_too_many_and_no_slot_stays_free(void **state)
{
    enum { PARTITIONS = 40 };
    struct mirror *m = new_cluster(PARTITIONS);
    for (int run = 0; run < 50; run++) {
        AUTO_QUEUE q;
        g_autoptr(GArray) running = reassignment_list_new();
        int32_t limit = g_rand_int_range(dice, 1, 5);
        move_queue_init(&q);
        for (int i = 0; i < 2 * PARTITIONS; i++) { /* the second plan replaces the first */
            int32_t first = g_rand_int_range(dice, 0, BROKERS);
            enqueue(&q, i % PARTITIONS, (int32_t[]){first, (first + 1) % BROKERS}, g_rand_int_range(dice, 1, 3));
        }
        guint started = start_chosen(&q, m, limit, running);
        while (running->len > 0) {
            for (int32_t id = 0; id < BROKERS; id++)
                assert_true(copies_to(running, id) <= limit);
            assert_each_waits_for_a_full_broker(&q, running, limit);
            g_array_remove_index(running, g_rand_int_range(dice, 0, (int32_t)running->len));
            started += start_chosen(&q, m, limit, running);
        }
        assert_int_equal(started, PARTITIONS);
    }
    mirror_free(m);
}

static void only_kraft_limits_the_running_partitions(void **state)
{
    enum { PARTITIONS = KRAFT_MAX_PARTITIONS + 5 };
    for (int is_kraft = 0; is_kraft < 2; is_kraft++) {
        struct mirror *m = new_cluster(PARTITIONS);
        g_autoptr(GArray) running = reassignment_list_new();
        AUTO_QUEUE q;
        move_queue_init(&q);
        if (is_kraft)
            put(m, DIALECT_KRAFT, NULL);
        for (int i = 0; i < PARTITIONS; i++)
            enqueue(&q, i, (int32_t[]){1}, 1);
        assert_int_equal(start_chosen(&q, m, INT32_MAX, running), is_kraft ? KRAFT_MAX_PARTITIONS : PARTITIONS);
        g_array_remove_range(running, 0, 2);
        assert_int_equal(start_chosen(&q, m, INT32_MAX, running), is_kraft ? 2 : 0);
        mirror_free(m);
    }
}

static void a_move_with_an_unknown_outcome_does_not_wait_for_itself(void **state)
{
    struct mirror *m = new_cluster(2);
    g_autoptr(GArray) running = reassignment_list_new();
    g_autoptr(BrokerIds) target = broker_ids_new((int32_t[]){1}, 1);
    AUTO_QUEUE q;
    move_queue_init(&q);
    enqueue(&q, 0, target->id, 1);
    enqueue(&q, 1, target->id, 1);
    reassignment_add(running, "t", 1, target);
    assert_int_equal(start_chosen(&q, m, 1, running), 1);
    assert_int_equal(((struct waiting_move *)q.moves.head->data)->partition, 0);
    mirror_free(m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(no_broker_gets_too_many_and_no_slot_stays_free),
            cmocka_unit_test(only_kraft_limits_the_running_partitions),
            cmocka_unit_test(a_move_with_an_unknown_outcome_does_not_wait_for_itself),
    };
    dice = g_rand_new_with_seed(test_seed());
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    g_rand_free(dice);
    return failed;
}
