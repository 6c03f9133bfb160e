#pragma once
/* Durations and sizes in a unit that people read. Pure. Each result is to be freed. */
#include <stdint.h>

/* "7 ms", "36 hours", "7.5 days". A value that had to be rounded begins with "about". `ms` is not negative. */
char *units_duration(int64_t ms);
/* "5 bytes", "50 MB", "1 GiB", "about 1.2 kB". `bytes` is not negative. */
char *units_size(int64_t bytes);
/* "5 bytes", "45.3 MB": always decimal, and rounded without a word about it. `bytes` is not negative. */
char *units_rounded_size(int64_t bytes);
/* "1,480" */
char *units_count(int64_t n);
/* "just now", "3 days ago" or, if `ms` is negative, "in 3 days". It is rounded down to the largest unit. */
char *units_age(int64_t ms);
/* The exact number, and from 1000 on also the size: "1234 bytes (1.2 kB)". */
char *units_bytes(int64_t bytes);
