#pragma once
#include "controller/admin/admin.h"

/* Warns if the planned request notifies the brokers of a topic that does not exist. The request writes a notification,
 * or a config to which kafkafs adds one (`adds_notification`). */
void notified_topic_check(const struct admin *a, const struct request *r, bool adds_notification, struct plan *plan);
/* Refuses the plan and returns true if the notification names a topic that does not exist. */
bool notified_topic_refuse(const struct admin *a, const struct bytes *value, struct plan *plan);
/* For a write that gets a notification added: warns if it is the config of a topic that does not exist. */
void notified_topic_warn(const struct admin *a, const struct request *r, struct plan *plan);
