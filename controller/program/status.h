#pragma once
/* --status: prints `.state/status` without a mount. */
#include "controller/program/options.h"

/* Returns the exit status, which is an enum verdict. */
int print_status(const struct options *o);
/* Reports that there can be no verdict, on stdout for a monitor and on stderr, and returns the exit status. */
int fail_status(const char *why);
