#pragma once
#include "controller/admin/admin.h"

/* Warns if the planned request notifies the brokers of a topic that does not exist. The request writes a notification,
 * or a config to which kafkafs adds one (`adds_notification`). */
void notified_topic_check(const struct admin *a, const struct request *r, bool adds_notification, struct plan *plan);
/* With --wait=strict, refuses the plan and returns true if the notification names a topic that does not exist. */
bool strict_refuse_notification(const struct admin *a, const struct bytes *value, struct plan *plan);
