#pragma once
/* What `.state` reads and sets of hosted brokers, for struct brokers_port. */
#include "controller/brokers/engine/engine_internal.h"

int engine_inspect(void *engine, int32_t id, void (*read)(void *arg, const struct hosted_view *b), void *arg);
int engine_command(void *engine, int32_t id, enum broker_command command, gen_t gen);
