#pragma once
/* The client's side of SASL, by libsasl2, kerberos.h and scram.h. */
#include <stdbool.h>
#include "fs/net/jaas.h"
#include "fs/net/kerberos.h"

/* Who one is. */
struct sasl_login;
/* From what jaas_credentials() has found: username and password, to be used with `mechanism`, or Kerberos (GSSAPI). */
struct sasl_login *sasl_login_new(const struct jaas_entry *entry, const char *mechanism);
struct sasl_login *sasl_login_password(const char *mechanism, const char *user, const char *password);
struct sasl_login *sasl_login_kerberos(const struct kerberos_config *config);
void sasl_login_free(struct sasl_login *l); /* accepts NULL */
const char *sasl_login_mechanism(const struct sasl_login *l);
bool sasl_login_is_token(const struct sasl_login *l); /* a delegation token; accepts NULL */
/* Who has logged in, once a conversation has succeeded. NULL: only the server knows. */
const char *sasl_login_user(const struct sasl_login *l);

/* One conversation, with `service` at `host`. */
struct sasl_talk;
/* NULL, with one line, if the mechanism cannot be used here. `*ret_token`: what to send first; a new reference. */
struct sasl_talk *sasl_talk_begin(
        const struct sasl_login *l, const char *service, const char *host, struct bytes **ret_token, char **ret_why);
/* What to send next, in answer to `token` (NULL: null): a new reference, or NULL, when it is over. 0, or -EACCES with
 * one line. */
int sasl_talk_next(struct sasl_talk *t, const struct bytes *token, struct bytes **ret_token, char **ret_why);
void sasl_talk_free(struct sasl_talk *t); /* accepts NULL */
