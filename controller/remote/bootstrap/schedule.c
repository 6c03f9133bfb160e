#include "controller/remote/bootstrap/schedule.h"

#include <glib.h>

enum { TOPICS_IDLE_FACTOR = 90, SETTINGS_IDLE_FACTOR = 200, MIN_SETTINGS_IDLE_FACTOR = 30 };
/* In intervals. */
enum { MIN_ROUND = 6, WANTED_ROUND = 15, MAX_SETTINGS_PAUSE = 24 };
/* A round, which polls each part of the settings once, takes longer in proportion if it has more parts than this. So a
 * larger cluster does not get more requests per second. */
enum { PARTS_OF_WANTED_ROUND = 80 };

static int64_t scaled(const struct schedule *s, int64_t idle_us)
{
    return idle_us / 1000 * s->refresh_ms / DEFAULT_REFRESH_MS;
}

/* The cheapest counts, and one not made yet is free: a broker's hiccup is when fresh data matters most. */
static int64_t lasting_cost(struct recent_costs *c, int64_t work_us)
{
    c->us[c->polls++ % G_N_ELEMENTS(c->us)] = work_us;
    for (unsigned i = 0; i < G_N_ELEMENTS(c->us); i++)
        work_us = MIN(work_us, c->us[i]);
    return work_us;
}

int64_t schedule_topics_pause(struct schedule *s, int64_t work_us)
{
    work_us = lasting_cost(&s->topics, work_us);
    return MAX(s->refresh_ms, scaled(s, work_us * TOPICS_IDLE_FACTOR));
}

int64_t schedule_settings_pause(struct schedule *s, int64_t work_us, unsigned parts)
{
    work_us = lasting_cost(&s->settings, work_us);
    int64_t wanted_ms = s->refresh_ms * WANTED_ROUND / MIN(parts, PARTS_OF_WANTED_ROUND);
    int64_t pause_ms = MIN(scaled(s, work_us * SETTINGS_IDLE_FACTOR), wanted_ms);
    pause_ms = MAX(pause_ms, scaled(s, work_us * MIN_SETTINGS_IDLE_FACTOR));
    return CLAMP(pause_ms, s->refresh_ms * MIN_ROUND / parts, s->refresh_ms * MAX_SETTINGS_PAUSE);
}
