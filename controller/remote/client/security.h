#pragma once
/*
 * The properties file that Kafka's own tools take as `--command-config`: `security.protocol`, `ssl.*` (fs/net/tls.h),
 * and `sasl.*`, under their Java or librdkafka names (docs/reference/logins.md).
 */
#include <stdbool.h>
#include "controller/remote/client/client.h"
#include "controller/remote/client/token.h"
#include "fs/net/sasl.h"
#include "fs/net/tls.h"

struct security {
    char *protocol;              /* PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL */
    struct tls *tls;             /* NULL: without */
    char *mechanism;             /* NULL: no SASL */
    struct token_source *tokens; /* OAUTHBEARER */
    GString *extensions;         /* OAUTHBEARER: \001KEY=VALUE for each */
    struct sasl_login *login;    /* the other mechanisms */
    char *service;               /* the broker's name to Kerberos */
};

/* `settings` are those of `config`'s file; NULL: plaintext. 0, or -errno with one line. Clear it either way. */
int security_read(struct security *ret, const struct client_config *config, GHashTable *settings, char **ret_why);
void security_clear(struct security *s);
