#pragma once
/* Tokens from the endpoint that a properties file names, by OAuth's client credentials grant. curl makes the request.
 */
#include "controller/remote/client/token.h"
#include "fs/net/detour.h"
#include "fs/net/jaas.h"

/* `jaas` and `detour` may be NULL. 0, or -EINVAL with one line. `*ret` is NULL if the file says nothing of OAuth. */
int oauth_source_new(const char *file, GHashTable *settings, const struct jaas *jaas, const struct detour *detour,
        struct token_source **ret, char **ret_why);
