#pragma once
/* --save, --diff and --apply. They call the admin operations directly, so they need no FUSE. */
#include "controller/program/options.h"

/* These are the exit statuses. For --apply, DIFFERS means that the changes were not the expected or approved ones. */
enum { REPOSITORY_EQUAL, REPOSITORY_DIFFERS, REPOSITORY_FAILED };

int repository_command(const struct options *o);
