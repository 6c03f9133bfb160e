#pragma once
/* The time limit of the whole process, for a command that must end in time. Any thread may call these. */
#include <stdbool.h>
#include <stdint.h>

void time_limit_begin(int64_t duration_ms);
/* Makes the limit at least this long. It does nothing if there is no limit. */
void time_limit_extend(int64_t duration_ms);
/* Returns when it ends, on CLOCK_MONOTONIC, or 0 if there is no limit. */
int64_t time_limit_ms(void);
bool time_limit_has_passed(void);
