#pragma once
/* kafka://HOST[:PORT],...: a running cluster, through its bootstrap servers. */
#include "controller/program/source/ops.h"

extern const struct source_ops bootstrap_source_ops;
