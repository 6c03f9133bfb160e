#pragma once
/*
 * Computes the pauses between polls. They depend on the broker's work, and not on the network's delay. At the default
 * interval, polling the topics keeps a broker busy for at most 1.1 % of the time. Polling the settings takes 0.5 %. It
 * may take up to 3.3 % to read all settings of up to about 8,000 topics within 15 intervals. A large cluster is polled
 * less often. Another interval scales all pauses. Pure.
 */
#include <stdint.h>

enum { DEFAULT_REFRESH_MS = 5000 };

struct recent_costs {
    int64_t us[3];
    unsigned polls;
};

struct schedule {
    int64_t refresh_ms;
    struct recent_costs topics, settings;
};

/* After a poll of the topics that kept the broker busy for so long. */
int64_t schedule_topics_pause(struct schedule *s, int64_t work_us);
/* After one of the `parts` parts of the settings. */
int64_t schedule_settings_pause(struct schedule *s, int64_t work_us, unsigned parts);
