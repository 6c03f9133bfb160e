#pragma once
/* Makes the changes that have passed their preview, in the order of order.h. It stops after the first request
 * with a failure. */
#include <stdatomic.h>
#include "controller/program/repository/preview.h"

struct apply_hooks {
    uid_t user;
    const atomic_bool *is_interrupted;
    /* This is called after each request, with the changes (struct difference *) that the request has completed. */
    void (*sent)(void *ctx, const GPtrArray *completed);
    void *ctx;
};

enum apply_result {
    APPLY_DONE,  /* Kafka has accepted every change, and no later reading has shown one to be missing. */
    APPLY_STALE, /* Nothing was sent, because the cluster has changed since the preview. */
    APPLY_FAILED
};

/* Sends the changes, and blocks. Pass `has_waited` if time has passed since the preview. It then first checks that the
 * cluster has not changed since. */
enum apply_result changes_apply(
        struct changes *changes, bool has_waited, const struct apply_hooks *hooks, struct complaints *c);
