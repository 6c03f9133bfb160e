#pragma once
/* What a hosted broker's configuration says about logins. Like the manager, it belongs to the engine thread. */
#include "controller/config/manager.h"

/* Returns whether the listener requires a login. `ret` gets up to three static names of mechanisms, and NULL. */
bool logins_mechanisms(struct config_manager *m, const char *listener, const char *protocol, const char *ret[4]);
/* Returns the JAAS configuration of the listener's mechanism PLAIN, or NULL. It is valid until the next change. */
const char *logins_plain_jaas(struct config_manager *m, const char *listener);
/* Returns the fields of the SCRAM credential that the broker has applied, or NULL. The caller frees the table. */
GHashTable *logins_credential(struct config_manager *m, const char *user, const char *mechanism);
