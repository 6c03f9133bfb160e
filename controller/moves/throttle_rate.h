#pragma once
/* The value of `.state/admin/throttle`. Pure. */
#include <stdint.h>

enum { THROTTLE_MAX_TEXT = 1024, THROTTLE_MAX_WORD = 20 };

struct throttle_rate {
    int64_t bytes; /* a second; 0: none */
    char word[THROTTLE_MAX_WORD + 1];
};

#define THROTTLE_NONE ((struct throttle_rate){.word = "none"})

/* One word between white space. 0, or an errno with a reason. */
int throttle_rate_parse(const char *text, struct throttle_rate *ret, char **ret_why);
