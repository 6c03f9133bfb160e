#pragma once
/* Checks, reviews and records the undo of a plain edit, which is a transaction that no admin operation has made. */
#include "controller/admin/admin.h"

/* Checks and reviews a plain edit and records its undo, if the mount checks writes. Other plans stay as they are. */
void plain_edit_review(const struct admin *a, bool raw, struct plan *plan);
