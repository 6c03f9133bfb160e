#pragma once
/* The results in a response, and what Kafka's error codes mean. Pure. */
#include "controller/remote/client/request.h"

/* What an error says about the change that it answers. */
enum error_effect {
    EFFECT_UNKNOWN, /* it may have been applied, or may be later */
    EFFECT_REFUSED,
    EFFECT_NOT_YET, /* nothing was done, and the same request may succeed soon */
};

struct error_meaning {
    int code;
    int err; /* 0 also if there was nothing to do */
    enum error_effect effect;
    const char *hint; /* in plain words; may be NULL */
};

/* EIO and EFFECT_UNKNOWN for a code that kafkafs does not know. */
struct error_meaning error_meaning(int code);
/* Sets `err` and `why` from an error code of the response, and returns `err`. `message` may be NULL. */
int request_check(Request *r, int code, const char *message);

struct result {
    int code;
    const char *message; /* may be NULL */
    const char *topic;   /* may be NULL */
    int32_t partition;   /* -1: none */
    const void *item;    /* the struct that has the code; NULL: the error is of the whole request */
};

/* One struct result for each item of the response that has an error code, or the error of the whole request. */
GArray *request_results(const Request *r);
