#pragma once
/* A kafkafs that was unmounted or killed a moment ago, and still has its store open. */
#include <stdbool.h>
#include <sys/types.h>

/* Is the process that has the store on its way out? Then waits for its end; false if it is not,
 * or takes too long. */
bool predecessor_ends(pid_t holder, bool mounted);
