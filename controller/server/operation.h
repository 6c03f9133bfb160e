#pragma once
/* Runs an admin operation for a request, and commits its transaction. Network thread. */
#include "controller/admin/admin.h"
#include "controller/server/call.h"

/* Calls the operation; again after each conflict with another writer. */
typedef void operation_plan(const struct admin *admin, void *about, struct plan *ret);
/* Called once, now or later. `err` is 0 or an errno, `why` (may be NULL) its reason. */
typedef void operation_done(struct call *call, void *about, int err, const char *why);

/* `about` must live until `done`. With `validate_only` nothing is committed. */
void operation_run(struct call *call, void *about, operation_plan *plan, bool validate_only, operation_done *done);
