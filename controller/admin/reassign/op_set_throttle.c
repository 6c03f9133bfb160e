/* Setting the throttle of this mount's moves. */
#include <string.h>
#include "controller/admin/reassign/mover/mover.h"
#include "controller/admin/record.h"
#include "controller/admin/runner.h"
#include "controller/admin/undo.h"
#include "controller/kafka/lookup.h"
#include "fs/base/units.h"

struct setting {
    const char *text;
    struct throttle_rate before, after;
};

static bool is_new_rate(const struct setting *s)
{
    return strcmp(s->before.word, s->after.word) != 0;
}

static void prepare(const struct admin *a, void *state, struct plan *plan)
{
    struct setting *s = state;
    char *why = NULL;
    int err = throttle_rate_parse(s->text, &s->after, &why);
    s->before = mover_limits(a->mover).rate;
    if (err != 0)
        plan_refuse_with(plan, err, why);
    else if (is_new_rate(s) && s->after.bytes > 0 && s->after.bytes < 1000)
        plan_warn(
                plan, "the rate is in bytes a second, so moves will hardly advance. Did you mean %sM?", s->after.word);
}

static char *rate_text(struct throttle_rate rate)
{
    g_autofree char *size = units_size(rate.bytes);
    return rate.bytes > 0 ? g_strdup_printf("%s (%s/s)", rate.word, size) : g_strdup(rate.word);
}

static void review(const struct admin *a, void *state, struct plan *plan)
{
    const struct setting *s = state;
    review_claim(a->write->review, THROTTLE_FILE, NULL);
    review_bind(a->write->review, "the throttle", "%s %s", s->before.word, s->after.word);
    g_autofree char *before = rate_text(s->before), *after = rate_text(s->after);
    struct review_limits *limits = &a->write->review->limits;
    *limits = (struct review_limits){
            .role = LIMITS_SET, .which = LIMIT_THROTTLE, .before = s->before.bytes, .after = s->after.bytes};
    g_strlcpy(limits->word, s->after.word, sizeof limits->word);
    if (is_new_rate(s))
        review_change(a->write->review, "%s -> %s", before, after);
}

static void undo(const struct admin *a, void *state, struct plan *plan)
{
    const struct setting *s = state;
    if (!is_new_rate(s)) {
        undo_nothing(plan, "the throttle did not change");
        return;
    }
    plan->record->kind = UNDO_THROTTLE;
    undo_limit(plan, "throttle", s->before.word, s->after.word, mirror_exists(a->mirror, REASSIGN_PARTITIONS));
}

static void execute(const struct admin *a, void *state, struct plan *plan)
{
    const struct setting *s = state;
    plan->carried_out = true;
    mover_set_rate(a, s->after, plan);
    if (a->as_live)
        outcome_done(plan, NULL);
}

static void foresee(const struct admin *a, void *state, struct plan *plan)
{
    const struct setting *s = state;
    mover_foresee_rate(a, s->after, plan);
}

void admin_set_throttle(const struct admin *a, const char *text, struct plan *ret)
{
    static const struct operation type = {.prepare = prepare,
            .review = review,
            .znodes = {.execute = execute, .foresee = foresee, .acts_at_once = true},
            .requests = {.execute = execute, .foresee = foresee},
            .undo = undo};
    admin_run(a, &type, &(struct setting){.text = text}, ret);
}
