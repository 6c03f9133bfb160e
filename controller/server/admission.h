#pragma once
/*
 * Most listeners ask for no login, and every local user can reach a loopback port. So without -o listen, brokers admit
 * only the daemon's user, the user of -o uid, and root. The kernel tells who owns the client's socket (sock_diag(7)).
 * If it does not, nobody is admitted.
 */
#include "controller/server/server_core.h"

/* Returns whether a broker may serve `fd`, which it has just accepted. Only the network thread calls this. */
bool admission_allows(struct server *s, int32_t broker, int fd);
