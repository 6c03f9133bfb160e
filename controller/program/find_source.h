#pragma once
#include "controller/program/mounted.h"
#include "controller/program/options.h"
#include "controller/program/source/source.h"

/* Determines what kind of source the command line names, and fills `*ret`. The options must outlive `*ret`. For --dump,
 * --check and --clone, a mount point stands for its cluster directory. */
int find_source(const struct options *o, struct source *ret, char **ret_why);
/* For --status and --cat. If SOURCE is a mount point, this sets only `*ret_mounted`. Otherwise it fills `*ret`, and
 * also sets `*ret_mounted` if SOURCE is a cluster directory that is mounted. */
int find_source_or_mount(
        const struct options *o, int64_t patience_ms, struct source *ret, struct mounted *ret_mounted, char **ret_why);
