#pragma once
/* Gives a removed config, quota or ACL file its old value back (CONTEXT_RESTORATION). */
#include "controller/namespace/actions.h"

/* Refuses the request, and returns true, if somebody has written the file since its removal, or if that is unknown. */
bool restored_refuse_overwrite(const struct admin *a, const struct request *r, struct plan *ret);
/* Call it after the request was planned as an ordinary write. A znode can have held a value that such a write refuses,
 * as from another version of Kafka. This stores it as it was. */
void restored_keep_invalid(const struct admin *a, const struct request *r, struct plan *ret);
