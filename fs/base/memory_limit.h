#pragma once
/* How much memory this process may use. Any thread. */
#include <stdbool.h>
#include <stdint.h>

/* Returns the most bytes that its heap can have, including those that it has now. That is the least that the machine,
 * the control group, `ulimit -v` and `ulimit -d` allow. Swap counts as memory, and other processes are ignored. */
uint64_t memory_limit(void);
/* Returns whether `ulimit -v` is set, under which reserved addresses count like memory. */
bool address_space_is_limited(void);
