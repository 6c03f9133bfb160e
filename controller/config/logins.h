#pragma once
/* What a hosted broker's configuration says about logins. Like the manager, it belongs to the engine thread. */
#include "controller/config/manager.h"

enum { N_MECHANISMS = 3 };

/* Returns whether the listener requires a login. `ret` gets its mechanisms as static texts, followed by NULL. */
bool logins_mechanisms(
        struct config_manager *m, const char *listener, const char *protocol, const char *ret[N_MECHANISMS + 1]);
/* Returns the JAAS configuration of the listener's mechanism PLAIN, or NULL. It is valid until the next change. */
const char *logins_plain_jaas(struct config_manager *m, const char *listener);
/* Returns the SCRAM credential that the broker has applied, or NULL. It is valid until the next change. */
const char *logins_credential(struct config_manager *m, const char *user, const char *mechanism);
