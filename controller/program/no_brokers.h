#pragma once
#include "controller/engine/controller_thread.h"
#include "controller/kafka/ports.h"

/* For a source that has neither hosted nor remote brokers: `.state/brokers` is empty. */
extern const struct brokers_port no_brokers;
/* For a controller thread without hosted brokers. No broker can become the controller, so the thread sends nothing. */
extern const struct broker_link no_brokers_link;
