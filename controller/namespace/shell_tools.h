#pragma once
/* What fs/ must know of Kafka's tree to keep editors, copies and recursive removals from doing harm. */
#include "controller/admin/executor.h"

void shell_tools_install(struct policy *table, const struct admin *a);
