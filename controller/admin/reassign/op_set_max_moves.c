/* Setting how many replicas of this mount's plans are copied to one broker at a time. */
#include <string.h>
#include "controller/admin/record.h"
#include "controller/admin/runner.h"
#include "controller/admin/undo.h"
#include "controller/admin/reassign/mover/mover.h"
#include "fs/base/text.h"

struct setting {
    const char *text;
    int32_t before, after;
};

static char *limit_text(int32_t limit)
{
    return limit > 0 ? g_strdup_printf("%d", limit) : g_strdup("none");
}

static void prepare(const struct admin *a, void *state, struct plan *plan)
{
    struct setting *s = state;
    g_autofree char *word = g_strstrip(g_strdup(s->text));
    guint64 number = 0;
    s->before = mover_limits(a->mover).max_moves;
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
    s->after = (int32_t)number;
}

static void review(const struct admin *a, void *state, struct plan *plan)
{
    const struct setting *s = state;
    g_autofree char *before = limit_text(s->before), *after = limit_text(s->after);
    review_claim(a->write->review, MAX_MOVES_FILE, NULL);
    review_bind(a->write->review, "max_moves", "%s %s", before, after);
    struct review_limits *limits = &a->write->review->limits;
    *limits = (struct review_limits){
            .role = LIMITS_SET, .which = LIMIT_MAX_MOVES, .before = s->before, .after = s->after};
    g_strlcpy(limits->word, after, sizeof limits->word);
    if (s->before != s->after)
        review_change(a->write->review, "%s -> %s", before, after);
}

static void undo(const struct admin *a, void *state, struct plan *plan)
{
    const struct setting *s = state;
    if (s->before == s->after) {
        undo_nothing(plan, "max_moves did not change");
        return;
    }
    g_autofree char *before = limit_text(s->before), *after = limit_text(s->after);
    undo_limit(plan, "max_moves", before, after, mirror_exists(a->mirror, REASSIGN_PARTITIONS));
}

static void execute(const struct admin *a, void *state, struct plan *plan)
{
    const struct setting *s = state;
    mover_set_max_moves(a->mover, s->after);
    plan->carried_out = true;
    if (a->as_live)
        outcome_done(plan, NULL);
}

void admin_set_max_moves(const struct admin *a, const char *text, struct plan *ret)
{
    static const struct operation type = {.prepare = prepare,
            .review = review,
            .znodes = {.execute = execute, .acts_at_once = true},
            .requests = {.execute = execute},
            .undo = undo};
    admin_run(a, &type, &(struct setting){.text = text}, ret);
}
