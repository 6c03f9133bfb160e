#include "controller/admin/confirm/limits.h"

#include "controller/admin/confirm/held_writes.h"

bool limit_is_looser(int64_t limit, int64_t other)
{
    return other != 0 && (limit == 0 || limit > other);
}

const char *limit_name(enum limit which)
{
    return which == LIMIT_THROTTLE ? "throttle" : "max_moves";
}

static bool tightens_limit(const struct held_write *w)
{
    const struct review_limits *l = &w->review.limits;
    return l->role == LIMITS_SET && limit_is_looser(l->before, l->after);
}

/* Returns the held write to this limit, or NULL. A newer write discards the older one, so there is at most one. */
static const struct held_write *find_held(const GPtrArray *held, enum limit which)
{
    for (guint i = 0; i < held->len; i++) {
        const struct held_write *w = held->pdata[i];
        if (w->review.limits.role == LIMITS_SET && w->review.limits.which == which)
            return w;
    }
    return NULL;
}

void limits_note_held(struct review *plan, const GPtrArray *held)
{
    for (enum limit which = 0; plan->limits.role == LIMITS_USED && which < N_LIMITS; which++) {
        const struct held_write *w = find_held(held, which);
        plan->limits.announced[which] = w && tightens_limit(w) ? w->review.limits.after : 0;
    }
}

static char *list_held(const struct review *plan, const GPtrArray *held, bool only_stricter)
{
    GString *list = g_string_new(NULL);
    for (enum limit which = 0; plan->limits.role == LIMITS_USED && which < N_LIMITS; which++) {
        const struct held_write *w = find_held(held, which);
        if (!w || (only_stricter && !tightens_limit(w)))
            continue;
        g_string_append_printf(list, "%s%s %s", list->len > 0 ? " and " : "", limit_name(which), w->review.limits.word);
    }
    return g_string_free(list, list->len == 0);
}

char *limits_text(const struct review *plan, const GPtrArray *held)
{
    GString *text = g_string_new(plan->text->str);
    g_autofree char *list = list_held(plan, held, /* only_stricter= */ false);
    g_autofree char *clause = list ? g_strconcat("; still held, and not in force: ", list, NULL) : NULL;
    if (clause)
        g_string_insert(text, (gssize)plan->limits.clause_end, clause);
    return g_string_free(text, FALSE);
}

char *limits_still_held(const struct review *plan, const GPtrArray *held)
{
    return list_held(plan, held, /* only_stricter= */ true);
}

/* Returns the limit that applied at the time of the preview. If the preview also named a stricter held limit, and that
 * write is no longer held, it returns the stricter one. Whether the write was applied, was removed or has expired, the
 * plan must not run without a limit that the user expects. */
int64_t limits_required(const struct review *plan, const GPtrArray *held, enum limit which)
{
    int64_t in_force = plan->limits.in_force[which], announced = plan->limits.announced[which];
    return announced != 0 && !find_held(held, which) ? announced : in_force;
}

guint limits_next_write(const GPtrArray *due)
{
    const struct held_write *oldest = due->pdata[0];
    for (guint i = 1; oldest->review.limits.role == LIMITS_USED && i < due->len; i++)
        if (tightens_limit(due->pdata[i]))
            return i;
    return 0;
}
