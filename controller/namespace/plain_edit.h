#pragma once
/* A transaction that no admin operation has made, on a live cluster: its rules, and how it is undone. */
#include "controller/admin/admin.h"

/* Runs it as an operation, unless `plan` is no such transaction. */
void plain_edit_review(const struct admin *a, bool raw, struct plan *plan);
