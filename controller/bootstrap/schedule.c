#include "controller/bootstrap/schedule.h"

#include <glib.h>

enum { TOPICS_IDLE_FACTOR = 90, SETTINGS_IDLE_FACTOR = 200, SETTINGS_INTERVALS = 6, MAX_SETTINGS_INTERVALS = 24 };

static int64_t scaled(const struct schedule *s, int64_t idle_us)
{
    return idle_us / 1000 * s->refresh_ms / DEFAULT_REFRESH_MS;
}

int64_t schedule_topics_pause(struct schedule *s, int64_t busy_us)
{
    s->costs_us[s->polls++ % G_N_ELEMENTS(s->costs_us)] = busy_us;
    /* The cheapest counts, and one not made yet is free: a broker's hiccup is when fresh data matters most. */
    for (unsigned i = 0; i < G_N_ELEMENTS(s->costs_us); i++)
        busy_us = MIN(busy_us, s->costs_us[i]);
    return MAX(s->refresh_ms, scaled(s, busy_us * TOPICS_IDLE_FACTOR));
}

int64_t schedule_settings_pause(const struct schedule *s, int64_t busy_us, unsigned parts)
{
    return CLAMP(scaled(s, busy_us * SETTINGS_IDLE_FACTOR), s->refresh_ms * SETTINGS_INTERVALS / parts,
            s->refresh_ms * MAX_SETTINGS_INTERVALS);
}
