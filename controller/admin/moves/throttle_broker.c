/*
 * Decides when a broker's throttle rate is set, restored or removed.
 *
 * A broker has one rate for all moves, and Kafka does not record who has set it. So a rate that is found while no
 * throttled move uses the broker counts as a standing one, and is restored afterwards. Any other rate belongs to a
 * move. Each mount that has used the broker waits for the last throttled move, and the first to see it end removes the
 * rate.
 *
 * Kafka cannot change a config conditionally, and a move's throttle is set before the move is visible. So one mount can
 * remove a rate that another has just set, or mistake it for a standing one. To repair that, a mount keeps watching the
 * broker for the two periods below.
 */
#include "controller/admin/moves/throttle_entity.h"

enum {
    CONTESTED_MS = 3000, /* The time from another mount's reading of the moves to its removal of the rate. */
    LINGER_MS = 6000,    /* The time until another mount has noticed the end of the last move. */
};

static const char *needed_rate(const struct side *s)
{
    GHashTableIter it;
    void *rate = NULL;
    g_hash_table_iter_init(&it, s->needed);
    g_hash_table_iter_next(&it, &rate, NULL);
    return rate;
}

static bool is_ours(const struct side *s, const char *rate)
{
    return rate && g_hash_table_contains(s->ours, rate);
}

static bool is_held(const struct entity *e)
{
    return e->use != THROTTLE_UNUSED || e->kept;
}

bool broker_waits(const struct entity *e)
{
    return entity_has_ours(e) && !entity_is_needed(e) && e->use != THROTTLE_UNUSED;
}

bool broker_is_pending(const struct entity *e)
{
    if (e->adopts)
        return true;
    if (!entity_is_needed(e))
        return entity_has_ours(e) && (!is_held(e) || e->leaving);
    bool has_old_rate = false;
    for (const struct side *s = e->sides; s < e->sides + THROTTLE_SIDES; s++)
        has_old_rate |= g_hash_table_size(s->ours) > (guint)is_ours(s, needed_rate(s));
    return e->due || has_old_rate || e->contested_ms != 0;
}

/* Another mount may have restored the standing rate while no move of ours used the broker. So unless this mount knows
 * that rate itself, it clears `shared`, and the next rate that it finds can count as a standing one. */
void broker_begin_need(struct entity *e)
{
    if (!e->sides[THROTTLE_LEADER].original && !e->sides[THROTTLE_FOLLOWER].original)
        e->shared = false;
}

void broker_adopt(struct entity *e, const char *const now[THROTTLE_SIDES])
{
    for (int i = 0; e->adopts && i < THROTTLE_SIDES; i++)
        if (now[i] && g_strcmp0(now[i], e->sides[i].original) != 0)
            g_hash_table_add(e->sides[i].ours, g_strdup(now[i]));
    e->adopts = false;
}

/* ---- readings ---- */

static void forget(struct side *s)
{
    g_hash_table_remove_all(s->ours);
    g_clear_pointer(&s->original, g_free);
    g_clear_pointer(&s->others_rate, g_free);
}

/* Returns whether to restore the original value after the last move. A rate that somebody else has set since then
 * stays, unless it may be that of another client's move. */
static bool should_restore(const struct entity *e, const struct side *s, const char *now)
{
    if (g_hash_table_size(s->ours) == 0 || g_strcmp0(now, s->original) == 0)
        return false;
    return !now || is_ours(s, now) || g_strcmp0(now, s->others_rate) == 0 || (e->shared && s->original);
}

static gboolean is_other_rate(void *rate, void *unused, void *kept)
{
    return !g_str_equal(rate, kept);
}

static void observe_needed(const struct entity *e, struct side *s, const char *now)
{
    const char *rate = needed_rate(s);
    bool is_original = g_strcmp0(now, s->original) == 0;
    if (e->use == THROTTLE_USED && now && !is_ours(s, now)) {
        keep_text(&s->others_rate, now);
        if (is_original) /* Another client's move has set this value, so it was not a standing rate. */
            g_clear_pointer(&s->original, g_free);
    } else if (is_original && !e->shared && !e->contested_ms) {
        forget(s);
    }
    if (is_ours(s, rate) && (!is_ours(s, now) || g_str_equal(now, rate)))
        g_hash_table_foreach_remove(s->ours, is_other_rate, (void *)rate);
}

/* Handles a reading of a broker that no move uses any more. If it has a rate that is not ours, another mount may have
 * set that for a move. That mount will remove it, or will put our rate back because it mistook ours for a standing one.
 * So our record is kept for LINGER_MS. Such a move may have begun and ended unseen between two readings. Equal leader
 * and follower rates count as a sign of it, because a mount sets both alike, and most people do not. */
static unsigned observe_unneeded(struct entity *e, const char *const now[THROTTLE_SIDES], int64_t now_ms)
{
    unsigned restored = 0;
    bool may_be_of_move = e->shared || g_strcmp0(now[THROTTLE_LEADER], now[THROTTLE_FOLLOWER]) == 0;
    for (int i = 0; i < THROTTLE_SIDES; i++) {
        struct side *s = &e->sides[i];
        bool is_restored = g_strcmp0(now[i], s->original) == 0;
        if (g_hash_table_size(s->ours) == 0 || should_restore(e, s, now[i]))
            continue;
        if (e->linger_ms == 0 && may_be_of_move && !is_restored)
            e->linger_ms = now_ms + LINGER_MS;
        if (is_restored && s->original)
            restored |= 1U << i;
        if (is_restored || now_ms >= e->linger_ms || e->leaving)
            forget(s);
    }
    return restored;
}

/* Handles a reading at unmount, while another client's move uses the broker. That client will remove its own rate, so
 * the rate is not reported as a leftover unless a standing one has to be restored. */
static void observe_leaving(struct entity *e, const char *const now[THROTTLE_SIDES])
{
    for (int i = 0; i < THROTTLE_SIDES; i++) {
        struct side *s = &e->sides[i];
        bool is_returned = !is_ours(s, now[i]) || g_strcmp0(now[i], s->others_rate) == 0;
        if (is_returned && !s->original)
            forget(s);
    }
}

unsigned broker_observe(struct entity *e, const char *const now[THROTTLE_SIDES], int64_t now_ms)
{
    bool needed = entity_is_needed(e);
    e->shared |= e->use == THROTTLE_USED;
    for (int i = 0; e->due && e->starting && i < THROTTLE_SIDES; i++)
        if (e->shared || (now[i] && !is_ours(&e->sides[i], now[i])))
            e->contested_ms = now_ms + CONTESTED_MS;
    if (!needed || (now_ms >= e->contested_ms && now[THROTTLE_LEADER] && now[THROTTLE_FOLLOWER]))
        e->contested_ms = 0;
    if (needed || is_held(e))
        e->linger_ms = 0;
    if (now_ms < e->in_doubt_until_ms)
        return 0;
    if (needed)
        for (int i = 0; i < THROTTLE_SIDES; i++)
            observe_needed(e, &e->sides[i], now[i]);
    else if (!is_held(e))
        return observe_unneeded(e, now, now_ms);
    else if (e->leaving && !e->kept)
        observe_leaving(e, now);
    return 0;
}

/* ---- edits ---- */

/* Makes the edit for a rate that no move of ours needs. If no other move uses the broker, the original is restored. If
 * one does, a mount that is ending cannot remove its rate later. It puts the other client's rate back instead, which
 * that client will remove. */
static bool release(const struct entity *e, const struct side *s, const char *now, struct throttle_edit *edit)
{
    if (!is_held(e))
        return should_restore(e, s, now) && replace_with(edit, s->original);
    bool returns = e->leaving && !e->kept && s->others_rate && is_ours(s, now) && !g_str_equal(now, s->others_rate);
    return returns && replace_with(edit, s->others_rate);
}

bool broker_edit(struct entity *e, struct side *s, const char *now, struct throttle_edit *edit)
{
    const char *rate = needed_rate(s);
    if (!rate)
        return release(e, s, now, edit);
    bool was_removed = !now && e->contested_ms != 0;
    if (!e->due && !is_ours(s, now) && !was_removed)
        return false;
    bool is_found = now && !is_ours(s, now), is_met = g_strcmp0(now, rate) == 0;
    e->shared |= e->use == THROTTLE_USED;
    if (is_found && is_met && !e->shared)
        return false;
    if (is_found)
        keep_text(e->shared || g_strcmp0(now, s->others_rate) == 0 ? &s->others_rate : &s->original, now);
    g_hash_table_add(s->ours, g_strdup(rate));
    return !is_met && replace_with(edit, rate);
}
