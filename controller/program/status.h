#pragma once
/* --status: prints `.state/status` without a mount. */
#include "controller/program/options.h"

/* Prints the cluster's health, and returns the exit status: 0 healthy, 1 warning, 2 critical or 3 unknown. */
int print_status(const struct options *o);
/* Prints why the health is unknown on stderr, and on stdout unless that is a terminal. Returns the exit status 3. */
int fail_status(const char *why);
