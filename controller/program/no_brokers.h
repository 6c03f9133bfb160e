#pragma once
#include "controller/brokers/engine/controller_thread.h"
#include "controller/kafka/ports.h"

/* Stands in for the brokers of a source that has neither hosted nor remote ones. `.state/brokers` is then empty. */
extern const struct brokers_port no_brokers;
/* Stands in for the link to hosted brokers if there are none. No broker becomes the controller, so nothing is sent. */
extern const struct broker_link no_brokers_link;
