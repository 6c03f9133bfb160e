#pragma once
/*
 * A new topic keeps a config/topics/T that already exists. Kafka's own tools rely on that: they write the config first.
 * But the config may also be left over from a topic whose znodes were removed by hand, and then it can expire the new
 * topic's messages. So the guards refuse the creation, and without them -o confirm holds it, unless this mount has
 * written the keys in question.
 */
#include "controller/admin/configs/configs.h"

/* The config values that this mount has written for topics that are not created yet. Any thread may use this struct. */
struct prepared_configs;
struct prepared_configs *prepared_configs_new(void);
/* Accepts NULL. */
void prepared_configs_free(struct prepared_configs *p);

/* Remembers the values of `u` if its topic is not created yet. Call this for each config write that goes to a znode. */
void inherited_config_note_write(const struct admin *a, const struct entity_update *u);
/* If the new topic would inherit a harmful value, the first refuses the plan, and the second adds a loss to the review.
 * Both ask the brokers for their defaults. */
void inherited_config_guard(const struct admin *a, const char *topic, struct plan *plan);
void inherited_config_review(const struct admin *a, const char *topic);
