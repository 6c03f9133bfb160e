/* The broker core: a replica's log that moves to another log dir. */
#include "tests/unit/brokers/broker/broker_fixture.h"
#include "tests/fixture/broker_idle.h"

static enum kafka_error move(struct fixture *f, int32_t partition, const char *dir)
{
    enum kafka_error error = broker_alter_log_dir(f->b, "t", partition, dir, 1);

    do_disk(f);
    return error;
}

static struct fixture *with_replica(void)
{
    struct fixture *f = ready();

    assert_int_equal(leader_and_isr(f, (struct want){.leader = ME, .is_new = true}), KERR_NONE);
    assert_int_equal(view(f, "t", 0).dir, 0);
    return f;
}

static void take_batch(struct fixture *f, enum disk_work work, int dir)
{
    struct disk_batch *batch = g_queue_pop_head(&f->batches);

    assert_non_null(batch);
    assert_int_equal(batch->work, work);
    assert_int_equal(batch->dir, dir);
    finish_batch(f, batch);
}

/* Never in two log dirs at once: a broker that finds a log twice does not start. */
static void goes_before_it_comes(void **state)
{
    struct fixture *f = with_replica();

    f->manual = true;
    assert_int_equal(move(f, 0, "/d/1"), KERR_NONE);
    take_batch(f, DISK_DELETE, 0);
    assert_int_equal(view(f, "t", 0).dir, -1);
    take_batch(f, DISK_CREATE, 1);
    assert_int_equal(view(f, "t", 0).dir, 1);
    assert_int_equal(view(f, "t", 0).role, REPLICA_LEADER);
    assert_true(broker_idle(f->b));
    assert_int_equal(move(f, 0, "/d/1"), KERR_NONE); /* it is there */
    assert_true(g_queue_is_empty(&f->batches));
    destroy(f);
}

static void returns_when_it_cannot_move(void **state)
{
    struct fixture *f = with_replica();

    f->manual = true;
    move(f, 0, "/d/1");
    f->fail_err = -EBUSY;
    take_batch(f, DISK_DELETE, 0);
    assert_int_equal(view(f, "t", 0).dir, 0); /* it has not gone */
    assert_true(g_queue_is_empty(&f->batches));
    move(f, 0, "/d/1");
    take_batch(f, DISK_DELETE, 0);
    f->fail_err = -ENOSPC;
    take_batch(f, DISK_CREATE, 1);
    take_batch(f, DISK_CREATE, 0);
    assert_int_equal(view(f, "t", 0).dir, 0);
    assert_non_null(strstr(f->errors->str, "/d/1/t-0: a replica could not be moved to this log dir"));
    /* the new log dir fails altogether */
    move(f, 0, "/d/1");
    take_batch(f, DISK_DELETE, 0);
    f->fail_dir = "disk on fire";
    take_batch(f, DISK_CREATE, 1);
    take_batch(f, DISK_CREATE, 0);
    assert_int_equal(view(f, "t", 0).role, REPLICA_LEADER);
    assert_int_equal(move(f, 0, "/d/1"), KERR_KAFKA_STORAGE_ERROR);
    destroy(f);
}

/* Who asks again does not have to know how far the move has come. */
static void ends_where_the_last_request_says(void **state)
{
    struct fixture *f = with_replica();

    f->manual = true;
    assert_int_equal(move(f, 0, "/d/1"), KERR_NONE);
    assert_int_equal(move(f, 0, "/d/0"), KERR_NONE); /* it has not left */
    assert_false(broker_has_log(f->b, 0, "t", 0));   /* but will, by the broker's own hand */
    take_batch(f, DISK_DELETE, 0);
    assert_int_equal(move(f, 0, "/d/1"), KERR_NONE); /* it is nowhere */
    take_batch(f, DISK_CREATE, 1);
    take_batch(f, DISK_DELETE, 1);
    take_batch(f, DISK_CREATE, 0);
    take_batch(f, DISK_DELETE, 0);
    take_batch(f, DISK_CREATE, 1);
    assert_int_equal(view(f, "t", 0).dir, 1);
    assert_true(broker_idle(f->b));
    destroy(f);
}

/* Requests of the controller go first, and may take the replica away. */
static void waits_its_turn(void **state)
{
    struct fixture *f = with_replica();

    f->manual = true;
    leader_and_isr(f, (struct want){.leader = ME, .partition = 1, .is_new = true});
    assert_int_equal(move(f, 0, "/d/1"), KERR_NONE);
    stop_replica(f, "t", EPOCH_DURING_DELETE, true);
    take_batch(f, DISK_CREATE, 1);
    take_batch(f, DISK_DELETE, 0);
    assert_true(g_queue_is_empty(&f->batches));
    assert_int_equal(view(f, "t", 0).dir, -2);
    assert_true(broker_idle(f->b));
    destroy(f);
}

static void a_log_to_come_is_made_there(void **state)
{
    struct fixture *f = ready();

    assert_int_equal(move(f, 1, "/d/1"), KERR_REPLICA_NOT_AVAILABLE);
    leader_and_isr(f, (struct want){.leader = ME, .partition = 1, .is_new = true});
    assert_int_equal(view(f, "t", 1).dir, 1);
    stop_replica(f, "t", EPOCH_DURING_DELETE, true);
    leader_and_isr(f, (struct want){.leader = ME, .partition = 2, .is_new = true});
    assert_int_equal(view(f, "t", 2).dir, 0);
    assert_int_equal(move(f, 1, "/elsewhere"), KERR_LOG_DIR_NOT_FOUND);
    destroy(f);
}

static void messages_stay(void **state)
{
    struct fixture *f = with_replica();
    GHashTable *logs = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);

    f->env.full_logs = full_logs_new(true, 7);
    g_hash_table_insert(logs, g_strdup("t-0"), g_new0(struct full_log, 1));
    full_logs_found(f->env.full_logs, "/d/0", logs);
    assert_int_equal(move(f, 0, "/d/1"), KERR_POLICY_VIOLATION);
    assert_int_equal(view(f, "t", 0).dir, 0);
    assert_non_null(strstr(f->errors->str, "may hold messages"));
    /* its leader is dead, and the others are not known */
    assert_int_equal(leader_and_isr(f, (struct want){.leader = 2, .partition = 3, .is_new = true}), KERR_NONE);
    assert_int_equal(move(f, 3, "/d/0"), KERR_POLICY_VIOLATION);
    full_logs_free(f->env.full_logs);
    f->env.full_logs = NULL;
    destroy(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(goes_before_it_comes),
            cmocka_unit_test(returns_when_it_cannot_move),
            cmocka_unit_test(ends_where_the_last_request_says),
            cmocka_unit_test(waits_its_turn),
            cmocka_unit_test(a_log_to_come_is_made_there),
            cmocka_unit_test(messages_stay),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
