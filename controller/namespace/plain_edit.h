#pragma once
/* Checks, reviews and records the undo of a plain edit, which is a transaction that no admin operation has made. */
#include "controller/admin/admin.h"

/* Runs a plain edit as an operation, if the mount checks writes. Any other plan stays as it is. */
void plain_edit_review(const struct admin *a, bool raw, struct plan *plan);
