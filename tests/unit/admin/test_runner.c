/* The runner and the record, with an operation that does what a table says. */
#include "controller/admin/record.h"
#include "controller/admin/runner.h"
#include "controller/admin/undo.h"
#include "tests/unit/admin/admin_fixture.h"

#define CHANGED "changed /notes/file"

struct scenario {
    const char *name;
    /* Steps are letters: prepare, guard, validate, review, rehearse (h), undo, execute. */
    const char *steps;
    char refuses, finds_nothing;
    bool polled, no_execute, no_guard, not_live;
    const char *done, *unknown; /* the parts that `execute` reports */
    enum txn_fate fate;
    int err;
    bool final;
    const char *record, *undo;
    enum { NO_REVIEW, HARMLESS, HARMFUL, CONFIRMED, CHANGED_SINCE } review;
    bool acts_at_once, stopped;
};

static const struct scenario scenarios[] = {
        {"prepare refuses", "p", .refuses = 'p', .err = EBUSY},
        {"guard refuses", "pg", .refuses = 'g', .err = EBUSY},
        {"validate refuses", "pgv", .refuses = 'v', .err = EBUSY},
        {"execute refuses", "pgvue", .refuses = 'e', .err = EBUSY},
        {"polled: prepare refuses", "p", .polled = true, .refuses = 'p', .err = EBUSY},
        {"polled: guard refuses", "pg", .polled = true, .refuses = 'g', .err = EBUSY},
        {"polled: validate refuses", "pgv", .polled = true, .refuses = 'v', .err = EBUSY},
        {"polled: execute refuses", "pgvue", .polled = true, .refuses = 'e', .err = EBUSY},
        {"nothing to do", "p", .finds_nothing = 'p'},
        {"no execute", "", .no_execute = true, .err = EPERM},
        {"polled: no execute", "", .polled = true, .no_execute = true, .err = EPERM},
        {"noguard", "pvue", .no_guard = true, .refuses = 'g', .record = CHANGED, .undo = "all\n"},
        {"not live", "pve", .no_guard = true, .not_live = true},
        {"committed", "pgvue", .fate = TXN_COMMITTED, .record = CHANGED, .undo = "all\n"},
        {"in doubt", "pgvue", .fate = TXN_IN_DOUBT, .record = "may have " CHANGED " (the outcome is unknown)",
                .undo = "all\n"},
        {"not committed", "pgvue", .fate = TXN_NOT_COMMITTED},
        {"polled: done", "pgvue", .polled = true, .done = "a", .record = CHANGED " (a)", .undo = "all\n"},
        {"polled: partly done", "pgvueu", .polled = true, .done = "a", .refuses = 'e', .err = EBUSY, .final = true,
                .record = CHANGED " in part (a)", .undo = "part\n"},
        {"polled: unknown", "pgvue", .polled = true, .unknown = "b", .refuses = 'e', .err = EBUSY, .final = true,
                .record = "may have " CHANGED " (the outcome is unknown for b)", .undo = "all\n"},
        {"polled: partly done and unknown", "pgvue", .polled = true, .done = "a", .unknown = "b", .refuses = 'e',
                .err = EBUSY, .final = true,
                .record = CHANGED " in part (a)\nmay have " CHANGED " (the outcome is unknown for b)", .undo = "all\n"},

        {"review: validate refuses", "pgv", .review = HARMFUL, .refuses = 'v', .err = EBUSY},
        {"review: validate finds nothing", "pgvr", .review = HARMLESS, .finds_nothing = 'v'},
        {"review refuses", "pgvr", .polled = true, .review = HARMFUL, .refuses = 'r', .err = EBUSY},
        {"review: a transaction is left to the caller", "pgvrue", .review = HARMFUL, .fate = TXN_NOT_COMMITTED},
        {"review: what acts at once is stopped", "pgvrh", .review = HARMFUL, .acts_at_once = true, .stopped = true,
                .err = EPERM},
        {"review: polled and harmless", "pgvrue", .polled = true, .review = HARMLESS, .done = "a",
                .record = CHANGED " (a)", .undo = "all\n"},
        {"review: polled and harmful", "pgvrh", .polled = true, .review = HARMFUL, .stopped = true, .err = EPERM},
        {"review: an invalid write is not held", "pgvrh", .polled = true, .review = HARMFUL, .refuses = 'h',
                .err = EBUSY},
        {"review: confirmed", "pgvrue", .polled = true, .review = CONFIRMED, .done = "a", .record = CHANGED " (a)",
                .undo = "all\n"},
        {"review: changed since", "pgvr", .polled = true, .review = CHANGED_SINCE, .stopped = true, .err = EPERM},
};

struct run {
    const struct scenario *scenario;
    char steps[8];
};

static void step(struct run *run, char letter, struct plan *plan)
{
    size_t n = strlen(run->steps);
    assert_true(n + 1 < sizeof run->steps);
    run->steps[n] = letter;
    if (run->scenario->refuses == letter)
        plan_refuse(plan, EBUSY, "scripted");
    if (run->scenario->finds_nothing == letter)
        plan->type = PLAN_NOTHING;
}

static void prepare(const struct admin *a, void *run, struct plan *plan)
{
    step(run, 'p', plan);
}

static void guard(const struct admin *a, void *run, struct plan *plan)
{
    step(run, 'g', plan);
}

static void validate(const struct admin *a, void *run, struct plan *plan)
{
    step(run, 'v', plan);
}

static void review(const struct admin *a, void *run, struct plan *plan)
{
    const struct scenario *s = ((struct run *)run)->scenario;
    (s->review == HARMLESS ? review_change : review_loss)(a->write->review, "scripted");
    review_bind(a->write->review, "term", "%s", s->review == CHANGED_SINCE ? "new" : "old");
    step(run, 'r', plan);
}

static void rehearse(const struct admin *a, void *run, struct plan *plan)
{
    step(run, 'h', plan);
}

static void undo(const struct admin *a, void *run, struct plan *plan)
{
    undo_add(plan, "true", plan->type == PLAN_REFUSE ? "part\n" : "all\n");
    step(run, 'u', plan);
}

static void execute(const struct admin *a, void *run, struct plan *plan)
{
    const struct scenario *s = ((struct run *)run)->scenario;
    if (!s->polled)
        txn_set(plan->txn, "/notes/file", NULL, -1);
    if (s->done)
        outcome_done(plan, s->done);
    if (s->unknown)
        outcome_unknown(plan, s->unknown);
    step(run, 'e', plan);
}

static void wrong_way(const struct admin *a, void *run, struct plan *plan)
{
    step(run, '!', plan);
}

static void test_scenario(void **state)
{
    const struct scenario *s = *state;
    const struct operation_way way = {.validate = validate,
            .execute = s->no_execute ? NULL : execute,
            .rehearse = rehearse,
            .acts_at_once = s->acts_at_once};
    const struct operation_way other = {.validate = wrong_way, .execute = wrong_way, .rehearse = wrong_way};
    const struct operation type = {.prepare = prepare,
            .guard = guard,
            .review = review,
            .znodes = s->polled ? other : way,
            .requests = s->polled ? way : other,
            .undo = undo};
    struct run run = {.scenario = s};
    struct plan plan = {0};
    live_begin(s->polled ? POLLED : OF_ZNODES);
    actions.admin.guard = !s->no_guard;
    actions.admin.decisions = decisions_for(!s->not_live, false);
    __attribute__((cleanup(review_clear))) struct review shown, now;
    review_init(&shown, CONFIRM_LOSSES);
    review_bind(&shown, "term", "old");
    review_init(&now, CONFIRM_LOSSES);
    now.confirmed = s->review >= CONFIRMED ? &shown : NULL;
    now.confirmer = 8;
    __attribute__((cleanup(write_end))) struct write_context write;
    actions.admin = write_begin(&actions.admin, &write, NULL, s->review == NO_REVIEW ? NULL : &now);

    admin_run(&actions.admin, &type, &run, &plan);
    record_close(&(struct request){.type = REQ_SET, .path = "/notes/file", .user = 7}, &plan);
    assert_string_equal(run.steps, s->steps);
    assert_int_equal(plan.type, s->err != 0 ? PLAN_REFUSE : s->finds_nothing ? PLAN_NOTHING : PLAN_TXN);
    assert_int_equal(plan.err, s->err);
    assert_int_equal(plan.refusal == REFUSAL_FINAL, s->final);
    assert_int_equal(now.stopped, s->stopped);
    assert_int_equal(plan.completions != NULL, plan.type == PLAN_TXN && !s->polled && !s->not_live);
    if (plan.completions) { /* it waits for the transaction */
        assert_record("", NULL);
        completions_run(&plan.completions, s->fate);
    }
    plan_clear(&plan);
    assert_record(s->record ? s->record : "", s->undo);
}

int main(void)
{
    struct CMUnitTest tests[G_N_ELEMENTS(scenarios)];
    for (size_t i = 0; i < G_N_ELEMENTS(scenarios); i++)
        tests[i] = (struct CMUnitTest){scenarios[i].name, test_scenario, NULL, live_end, (void *)&scenarios[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
