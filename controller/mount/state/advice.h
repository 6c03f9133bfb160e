#pragma once
/* What to tell somebody who tries a change that `.state` does not offer. */
#include "fs/tree/policy.h"

/* As `why_fixed` of struct policy. */
char *state_why_fixed(const char *path, enum request_type type);
