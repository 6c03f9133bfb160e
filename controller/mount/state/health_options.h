#pragma once
/* The options that decide the verdict. */
#include <stdint.h>

enum { DEFAULT_MAX_LAG_MS = 300 * 1000 };

/* The strings are borrowed, and at most one of them is set. */
struct health_options {
    int64_t max_lag_ms;
    const char *ignore_file; /* an absolute path, which is read for each verdict, so that an edit needs no new mount */
    const char *ignore_text; /* the content of a file that can be read only once, such as a pipe */
};
