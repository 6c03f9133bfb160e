#pragma once
/* A running cluster, `zk://...`, as SOURCE. */
#include "controller/source/kind.h"

extern const struct source_kind ensemble_kind;
