#pragma once
/* The text of a review, cut for a line of `.state/errors`. Pure. */
#include "controller/admin/confirm/review.h"

enum { SUMMARY_CHARACTERS = 1000 };

/* NULL: the whole text is short enough. Otherwise its most important clauses, in their order, and how many losses and
 * warnings are left out. To be freed. */
char *review_summary(const struct review *r);
