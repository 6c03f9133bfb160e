#pragma once
#include "controller/program/mounted.h"
#include "controller/program/options.h"
#include "controller/source/source.h"

/* Calls source_find() with these options, which must outlive the source. For --dump, --check and --clone, a mount point
 * stands for its cluster directory. */
int find_source(const struct options *o, struct source *ret, char **ret_why);
/* For --status and --cat. If SOURCE is a mount point, this sets only `*ret_mounted`. Otherwise it calls find_source(),
 * and then looks for the mount of a cluster directory. */
int find_source_or_mount(
        const struct options *o, int64_t patience_ms, struct source *ret, struct mounted *ret_mounted, char **ret_why);
