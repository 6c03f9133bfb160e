#pragma once
/* The three clocks, in milliseconds. A test replaces one with the linker's --wrap. */
#include <stdint.h>

/* For timeouts. It never jumps, and stands still while the machine sleeps. */
int64_t monotonic_ms(void);
/* The same, but it runs while the machine sleeps. For the age of what a person has been shown. */
int64_t boot_time_ms(void);
/* The time since the epoch, which can jump. */
int64_t wall_time_ms(void);
