#pragma once
/* The name and the dates of a certificate, and when it is due for renewal. Pure. */
#include <glib.h>
#include <openssl/x509.h>
#include <stdbool.h>
#include <stdint.h>

struct certificate {
    char name[256]; /* its subject, cut to fit; empty in a zeroed one, which stands for no certificate */
    int64_t not_before_ms, not_after_ms;
};

/* Returns the subject as in RFC 2253, to be freed, or NULL if it has none. Accepts NULL. */
char *certificate_subject(const X509 *cert);
/* Returns a zeroed one if `cert` is NULL, or if its dates cannot be read. */
struct certificate certificate_read(const X509 *cert);
/* Returns whether it has less than 30 days and less than a tenth of its lifetime left. The tenth spares short-lived
 * certificates, which are renewed automatically and never have 30 days. */
bool certificate_is_expiring(const struct certificate *c, int64_t now_ms);
/* Returns the one that ends first among those that are expiring, or a zeroed one. */
struct certificate certificate_first_expiring(const struct certificate *all, size_t n, int64_t now_ms);
