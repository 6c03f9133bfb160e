#pragma once
/* Brokers read a configuration anew when they are told to: by a node in `config/changes`. Pure. */
#include "fs/tree/txn.h"

/* Lets each change of a configuration be followed by its notification, in the same transaction. */
void notifications_add(struct txn *txn);
