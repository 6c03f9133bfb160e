#pragma once
/*
 * The pauses between polls. At the default interval, topics keep a request in flight for at most 1.1 % of the time,
 * and settings for 0.5 %; a large cluster is polled less often. Another interval scales all pauses. Pure.
 */
#include <stdint.h>

enum { DEFAULT_REFRESH_MS = 5000 };

struct schedule {
    int64_t refresh_ms;
    int64_t costs_us[3]; /* of the last polls of the topics */
    unsigned polls;
};

/* After a poll of the topics that kept the connection busy for so long. */
int64_t schedule_topics_pause(struct schedule *s, int64_t busy_us);
/* After one of the `parts` parts of the settings. */
int64_t schedule_settings_pause(const struct schedule *s, int64_t busy_us, unsigned parts);
