#pragma once
/* Parses the value of `.state/admin/throttle`. Pure. */
#include <stdint.h>

enum { THROTTLE_MAX_TEXT = 1024, THROTTLE_MAX_WORD = 20 };

struct throttle_rate {
    int64_t bytes;                    /* Bytes per second. 0 means no throttle. */
    char word[THROTTLE_MAX_WORD + 1]; /* The value as it was written. */
};

#define THROTTLE_NONE ((struct throttle_rate){.word = "none"})

/* Parses one word, which may have white space around it. Returns 0, or an errno with a reason. */
int throttle_rate_parse(const char *text, struct throttle_rate *ret, char **ret_why);
