#pragma once
/* What no tree holds of the brokers of a running cluster: their static settings. */
#include "controller/kafka/properties.h"
#include "fs/tree/mirror.h"

struct client;

struct remote_settings {
    int32_t broker;
    struct broker_config *config; /* as a properties file has them, but for secrets; NULL: */
    char *why;                    /* it could not be asked */
};

/* Asks all that are registered in `tree`; blocks until each has answered or been silent. Of struct remote_settings, by
 * the order of their ids; owned by the caller. */
GArray *remote_settings_ask(struct client *client, struct mirror *tree);
