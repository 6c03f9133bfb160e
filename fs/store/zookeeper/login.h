#pragma once
/*
 * Who one is to ZooKeeper, from a file: lines `digest USER:PASSWORD`, as zookeeper-shell's `addauth` takes them; or the
 * JAAS file that Kafka's tools take, whose section `Client` names user and password (SASL DIGEST-MD5) or a keytab
 * (Kerberos).
 */
#include <glib.h>
#include <stdbool.h>
#include "fs/net/sasl.h"

#define LOGIN_REFUSED "authentication failed; check the credentials in --zk-auth-file"

struct login;

/* 0, or -errno with one line. */
int login_new(const char *file, struct login **ret, char **ret_why);
void login_free(struct login *l);
/* What is sent as `addauth`, scheme after scheme: false if there is no number `i`. */
bool login_scheme(const struct login *l, guint i, const char **ret_scheme, const char **ret_credentials);
/* NULL: none. */
const struct sasl_login *login_sasl(const struct login *l);
/* Returns the reason for a failed SASL login, to be freed. `detail` may be NULL. */
char *login_why_refused(const struct login *l, const char *detail);
