#pragma once
/* The core of a broker, and what it and its configuration see of the world. */
#include "controller/brokers/engine/incarnation.h"

/* All log dirs are open and the broker is registered: core, configuration, what the log dirs hold. */
void inc_registered(struct incarnation *inc, gen_t gen);
