#pragma once
/* kafka://HOST[:PORT],...: a running cluster, through its bootstrap servers. */
#include "controller/source/kind.h"

extern const struct source_kind bootstrap_kind;
