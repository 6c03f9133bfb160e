/* A broker whose deletions are paused: what it sets aside, and what it checks when it goes on. */
#include "tests/unit/brokers/broker/broker_fixture.h"
#include "tests/fixture/broker_idle.h"

static void ask_to_delete(struct fixture *f, const char *topic)
{
    struct control_request *r = request(API_STOP_REPLICA, 5);
    struct stop_replica_state s = {
            .topic = topic_ref_new(topic, ID_A), .leader_epoch = EPOCH_DURING_DELETE, .delete_partition = true};

    r->deletes_topics = true;
    g_array_append_val(r->stop_states, s);
    send(f, r, EPOCH);
}

static bool has_log(struct fixture *f, const char *topic)
{
    return view(f, topic, 0).dir >= 0;
}

/* Returns a paused broker that leads t-0 and has set aside the request to delete it. */
static struct fixture *paused(void)
{
    struct fixture *f = ready();

    leader_and_isr(f, (struct want){.leader = ME, .is_new = true});
    broker_pause_deletion(f->b, true, 1);
    ask_to_delete(f, "t");
    assert_true(g_queue_is_empty(&f->responses));
    assert_int_equal(f->held, 0);
    return f;
}

static void resume(struct fixture *f)
{
    broker_pause_deletion(f->b, false, 1);
    do_disk(f);
}

static void later_requests_are_served(void **state)
{
    struct fixture *f = paused();

    assert_int_equal(leader_and_isr(f, (struct want){.topic = "u", .leader = ME, .is_new = true}), KERR_NONE);
    assert_int_equal(stop_replica(f, "u", EPOCH_DURING_DELETE, true), KERR_NONE); /* as a reassignment sends it */
    assert_false(has_log(f, "u"));
    assert_true(has_log(f, "t"));
    resume(f);
    assert_int_equal(first_error(f), KERR_NONE);
    assert_false(has_log(f, "t"));
    assert_true(broker_idle(f->b));
    destroy(f);
}

static void a_new_controller_makes_the_request_stale(void **state)
{
    struct fixture *f = paused();

    live_at(f, "12", 6);
    resume(f);
    assert_int_equal(whole_error(f), KERR_STALE_CONTROLLER_EPOCH);
    assert_true(has_log(f, "t"));
    destroy(f);
}

/* Two controllers can have the same epoch if somebody has removed /controller_epoch. */
static void the_old_controller_does_not_return(void **state)
{
    struct fixture *f = paused();
    struct control_request *r = request(API_UPDATE_METADATA, 5);

    r->controller_id = 3;
    send(f, r, EPOCH);
    resume(f);
    assert_int_equal(broker_controller_id(f->b), 3);
    destroy(f);
}

static void a_newer_replica_is_kept(void **state)
{
    struct fixture *f = paused();

    assert_int_equal(leader_and_isr(f, (struct want){.leader = ME, .leader_epoch = 1}), KERR_NONE);
    resume(f);
    assert_int_equal(first_error(f), KERR_FENCED_LEADER_EPOCH);
    assert_int_equal(view(f, "t", 0).role, REPLICA_LEADER);
    assert_true(has_log(f, "t"));
    destroy(f);
}

static void a_second_pause_holds_what_has_not_started(void **state)
{
    struct fixture *f = paused();

    leader_and_isr(f, (struct want){.topic = "u", .leader = ME, .is_new = true});
    ask_to_delete(f, "u");
    broker_pause_deletion(f->b, false, 1);
    broker_pause_deletion(f->b, true, 1);
    do_disk(f);
    assert_false(has_log(f, "t"));
    assert_true(has_log(f, "u"));
    assert_false(broker_idle(f->b));
    destroy(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(later_requests_are_served),
            cmocka_unit_test(a_new_controller_makes_the_request_stale),
            cmocka_unit_test(the_old_controller_does_not_return),
            cmocka_unit_test(a_newer_replica_is_kept),
            cmocka_unit_test(a_second_pause_holds_what_has_not_started),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
