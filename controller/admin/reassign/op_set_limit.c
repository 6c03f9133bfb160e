/* Setting a limit of this mount's moves: the throttle, or how many replicas are copied to one broker at a time. */
#include <string.h>
#include "controller/admin/reassign/mover/mover.h"
#include "controller/admin/record.h"
#include "controller/admin/runner.h"
#include "controller/admin/undo.h"
#include "controller/kafka/lookup.h"
#include "fs/base/text.h"
#include "fs/base/units.h"

struct setting {
    enum limit which;
    const char *text;
    struct throttle_rate before, after; /* For max_moves, `bytes` is the number of replicas. */
};

static bool is_change(const struct setting *s)
{
    return strcmp(s->before.word, s->after.word) != 0;
}

static void prepare_throttle(const struct admin *a, void *state, struct plan *plan)
{
    struct setting *s = state;
    char *why = NULL;
    int err = throttle_rate_parse(s->text, &s->after, &why);
    s->before = mover_limits(a->mover).rate;
    if (err != 0)
        plan_refuse_with(plan, err, why);
    else if (is_change(s) && s->after.bytes > 0 && s->after.bytes < 1000)
        plan_warn(
                plan, "the rate is in bytes a second, so moves will hardly advance. Did you mean %sM?", s->after.word);
}

static struct throttle_rate max_moves_value(int32_t number)
{
    struct throttle_rate value = {.bytes = number, .word = "none"};
    if (number > 0)
        g_snprintf(value.word, sizeof value.word, "%d", number);
    return value;
}

static void prepare_max_moves(const struct admin *a, void *state, struct plan *plan)
{
    struct setting *s = state;
    g_autofree char *word = g_strstrip(g_strdup(s->text));
    guint64 number = 0;
    s->before = max_moves_value(mover_limits(a->mover).max_moves);
    if (strchr(word, '\n'))
        plan_refuse(plan, EINVAL, "write one line, with a number or none");
    else if (strcmp(word, "none") != 0 && !g_ascii_string_to_unsigned(word, 10, 0, INT32_MAX, &number, NULL))
        plan_refuse(plan, EINVAL, "\"%s\" is no limit: write a whole number from 1 to %d, or none", text_clip(word),
                INT32_MAX);
    else if (strcmp(word, "none") != 0 && number == 0)
        plan_refuse(plan, EINVAL,
                "with 0, no move could start. To remove the limit, write none. To stop the moves: rm "
                "admin/reassign_partitions");
    else if (number > 0 && a->write->request && a->write->request->raw)
        plan_refuse(plan, EPERM, "a mount with -o raw stores a plan as it is written, so it cannot let moves wait");
    s->after = max_moves_value((int32_t)number);
}

static const struct {
    const char *file, *name, *subject;
    operation_step *prepare;
} limits[] = {
        [LIMIT_THROTTLE] = {THROTTLE_FILE, "throttle", "the throttle", prepare_throttle},
        [LIMIT_MAX_MOVES] = {MAX_MOVES_FILE, "max_moves", "max_moves", prepare_max_moves},
};

static char *value_text(const struct setting *s, struct throttle_rate value)
{
    g_autofree char *size = s->which == LIMIT_THROTTLE && value.bytes > 0 ? units_size(value.bytes) : NULL;
    return size ? g_strdup_printf("%s (%s/s)", value.word, size) : g_strdup(value.word);
}

static void review(const struct admin *a, void *state, struct plan *plan)
{
    const struct setting *s = state;
    struct review *r = a->write->review;
    review_claim(r, limits[s->which].file, NULL);
    review_bind(r, limits[s->which].subject, "%s %s", s->before.word, s->after.word);
    g_autofree char *before = value_text(s, s->before), *after = value_text(s, s->after);
    r->limits = (struct review_limits){
            .role = LIMITS_SET, .which = s->which, .before = s->before.bytes, .after = s->after.bytes};
    g_strlcpy(r->limits.word, s->after.word, sizeof r->limits.word);
    if (is_change(s))
        review_change(r, "%s -> %s", before, after);
}

static void undo(const struct admin *a, void *state, struct plan *plan)
{
    const struct setting *s = state;
    if (!is_change(s)) {
        g_autofree char *why = g_strconcat(limits[s->which].subject, " did not change", NULL);
        undo_nothing(plan, why);
        return;
    }
    if (s->which == LIMIT_THROTTLE)
        plan->record->kind = UNDO_THROTTLE;
    undo_limit(
            plan, limits[s->which].name, s->before.word, s->after.word, mirror_exists(a->mirror, REASSIGN_PARTITIONS));
}

static void execute(const struct admin *a, void *state, struct plan *plan)
{
    const struct setting *s = state;
    plan->carried_out = true;
    if (s->which == LIMIT_THROTTLE)
        mover_set_rate(a, s->after, plan);
    else
        mover_set_max_moves(a->mover, (int32_t)s->after.bytes);
    if (a->decisions.records_undo)
        outcome_done(plan, NULL);
}

static void foresee(const struct admin *a, void *state, struct plan *plan)
{
    const struct setting *s = state;
    if (s->which == LIMIT_THROTTLE)
        mover_foresee_rate(a, s->after, plan);
}

static void set_limit(const struct admin *a, enum limit which, const char *text, struct plan *ret)
{
    const struct operation type = {.prepare = limits[which].prepare,
            .review = review,
            .znodes = {.execute = execute, .foresee = foresee, .acts_at_once = true},
            .requests = {.execute = execute, .foresee = foresee},
            .undo = undo};
    admin_run(a, &type, &(struct setting){.which = which, .text = text}, ret);
}

void admin_set_throttle(const struct admin *a, const char *text, struct plan *ret)
{
    set_limit(a, LIMIT_THROTTLE, text, ret);
}

void admin_set_max_moves(const struct admin *a, const char *text, struct plan *ret)
{
    set_limit(a, LIMIT_MAX_MOVES, text, ret);
}
