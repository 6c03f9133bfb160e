#pragma once
/* Implements struct brokers_port for a live cluster. Its brokers validate configs, but cannot be started or killed. */
#include "controller/remote/client/request.h"
#include "controller/kafka/ports.h"
#include "fs/tree/mirror.h"

struct client;

struct live_brokers {
    struct client *client;
    struct mirror *mirror; /* the tree in which the brokers are registered */
};

/* The result borrows `brokers`. Its describe() is NULL, because readers/settings.h asks live brokers directly. */
struct brokers_port live_brokers_port(struct live_brokers *brokers);
