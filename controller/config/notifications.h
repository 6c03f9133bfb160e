#pragma once
/* Brokers read a configuration anew when they are told to: by a node in `config/changes`. Pure. */
#include "fs/tree/txn.h"

/* Returns the JSON of a notification for an entity such as "topics/orders". The caller frees it. */
char *notification_text(const char *entity);

/* Lets each change of a configuration be followed by its notification, in the same transaction. With `encode`
 * it has the percent-encoded name: for any other spelling, real brokers drop that user's credentials. */
void notifications_add(struct txn *txn, bool encode);
