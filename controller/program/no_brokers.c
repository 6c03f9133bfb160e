#include "controller/program/no_brokers.h"

#include <errno.h>

static void refuse(void *ctx, int32_t id, gen_t gen, void (*answer)(void *arg, int err), void *arg)
{
    answer(arg, EROFS);
}

static char *file_value(void *ctx, int32_t id, const char *key)
{
    return NULL;
}

const struct brokers_port no_brokers = {
        .start = refuse,
        .kill = refuse,
        .file_value = file_value,
};

static char *fault(void *ctx, int32_t id)
{
    return NULL;
}

const struct broker_link no_brokers_link = {.fault = fault};
