#pragma once
/* Warns of the side effects of a valid config write. */
#include "controller/admin/configs/configs.h"

/* Warns of each key for which a replacement of the whole file reverts another client's change. */
void config_warn_of_reverts(const struct admin *a, const struct entity_update *u, struct plan *plan);
/* Warns if the write sets a quota or password for a name that probably matches nobody (config/likely_name.h). */
void config_warn_of_name(const struct admin *a, const struct entity_update *u, struct plan *plan);
/* Warns if the write removes the throttle of a moving topic, or sets a rate of 0. It blocks on a polled cluster. */
void config_warn_of_throttles(const struct admin *a, const struct entity_update *u, struct plan *plan);
