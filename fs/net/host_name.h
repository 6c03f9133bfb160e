#pragma once
/* A server's name in TLS, by the rules of Java. Pure. */
#include <openssl/x509.h>
#include <stdbool.h>

/* Whether the name may be sent for SNI. A Java server ends the handshake at any other. */
bool host_name_is_standard(const char *name);
/* `*` stands for any part of one label, but not of the last. OpenSSL wants two more labels after it. */
bool host_name_matches(const char *name, const char *pattern);
/* By the certificate's DNS names or, if it has none, its last common name. */
bool host_name_is_in(const char *name, const X509 *cert);
