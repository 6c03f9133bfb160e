#pragma once
/*
 * Kerberos logins, and the client's side of SASL GSSAPI (RFC 4752) without a security layer. The SASL steps are done
 * here around MIT's GSSAPI, because the plugin of libsasl2 may be built on Heimdal.
 *
 * Each login has its own tickets, in memory. The caller's ticket cache is at most read, so ZooKeeper and the brokers
 * can get different principals. The principal of the first login stays.
 */
#include <stdbool.h>
#include "fs/tree/bytes.h"

/* What a file says; the strings are NULL if it does not. */
struct kerberos_config {
    const char *principal; /* no other one is used */
    const char *keytab;
    const char *ticket_cache;
    bool use_keytab;       /* without `keytab`: the system's may be used */
    bool use_ticket_cache; /* with `keytab`: the cache comes first, as in Java */
};

struct kerberos;
/* Sets $KRB5_CONFIG if $KAFKA_OPTS names a krb5.conf. */
struct kerberos *kerberos_new(const struct kerberos_config *config);
void kerberos_free(struct kerberos *k); /* accepts NULL */
/* NULL until a ticket was found. Any thread. */
const char *kerberos_principal(const struct kerberos *k);

/* One conversation. All of a login's are on one thread, which waits for the KDC. */
struct kerberos_talk;
/* As in sasl.h. */
struct kerberos_talk *kerberos_talk_begin(
        struct kerberos *k, const char *service, const char *host, struct bytes **ret_token, char **ret_why);
int kerberos_talk_next(struct kerberos_talk *t, const struct bytes *token, struct bytes **ret_token, char **ret_why);
void kerberos_talk_free(struct kerberos_talk *t); /* accepts NULL */
