#pragma once
/* What a properties file says about an OAuth token endpoint, in Java's, librdkafka's or Strimzi's names. */
#include "fs/net/jaas.h"

struct oauth_settings {
    char *url; /* NULL: the file has no endpoint, no client id and no secret */
    GUri *uri; /* the same, parsed: https, http or file. For file, the fields below are NULL. */
    char *client_id;
    char *secret;          /* as in the file */
    char *sent_secret;     /* as in `credentials` */
    char *credentials;     /* for HTTP's Basic scheme, in base64 */
    char *form;            /* the body of the request */
    bool omits_accept;     /* the request has no Accept header */
    int retry_ms;          /* for how long a failure that passes is retried */
    char *trusted;         /* the CAs as PEM; NULL: the system's */
    const char *trust_key; /* the setting that names them */
};

/* `jaas` may be NULL. 0, or -EINVAL with one line. Clear it either way. */
int oauth_settings_read(
        struct oauth_settings *ret, const char *file, GHashTable *settings, const struct jaas *jaas, char **ret_why);
void oauth_settings_clear(struct oauth_settings *s);
