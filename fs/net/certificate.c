#include "fs/net/certificate.h"

#include <time.h>

#define NOTICE_MS (INT64_C(30) * 24 * 3600 * 1000)

char *certificate_subject(const X509 *cert)
{
    BIO *out = cert ? BIO_new(BIO_s_mem()) : NULL;
    char *text = NULL;
    if (out && X509_NAME_print_ex(out, X509_get_subject_name(cert), 0, XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB) > 0) {
        long len = BIO_get_mem_data(out, &text);
        text = g_strndup(text, (gsize)len);
    }
    BIO_free(out);
    return text;
}

struct certificate certificate_read(const X509 *cert)
{
    struct tm from, until;
    if (!cert || !ASN1_TIME_to_tm(X509_get0_notBefore(cert), &from) ||
            !ASN1_TIME_to_tm(X509_get0_notAfter(cert), &until))
        return (struct certificate){0};
    struct certificate c = {
            .not_before_ms = (int64_t)timegm(&from) * 1000, .not_after_ms = (int64_t)timegm(&until) * 1000};
    g_autofree char *subject = certificate_subject(cert);
    const char *end;
    g_strlcpy(c.name, subject ?: "no subject", sizeof c.name);
    if (!g_utf8_validate(c.name, -1, &end)) /* The cut may have split a character. */
        c.name[end - c.name] = '\0';
    return c;
}

bool certificate_is_expiring(const struct certificate *c, int64_t now_ms)
{
    int64_t left_ms = c->not_after_ms - now_ms;
    return left_ms < NOTICE_MS && left_ms < (c->not_after_ms - c->not_before_ms) / 10;
}

struct certificate certificate_first_expiring(const struct certificate *all, size_t n, int64_t now_ms)
{
    struct certificate first = {0};
    for (size_t i = 0; i < n; i++)
        if (*all[i].name && certificate_is_expiring(&all[i], now_ms) &&
                (!*first.name || all[i].not_after_ms < first.not_after_ms))
            first = all[i];
    return first;
}
