#pragma once
/* The brokers of a cluster that runs elsewhere, as admin operations see them. None can be started or killed. */
#include "controller/client/request.h"
#include "controller/kafka/ports.h"
#include "fs/tree/mirror.h"

struct client;

struct live_brokers {
    struct client *client;
    struct mirror *mirror; /* where they are registered */
};

/* `brokers` is borrowed. The port has no describe(), because readers/settings.h asks live brokers itself. */
struct brokers_port live_brokers_port(struct live_brokers *brokers);
