/* Finds the CA certificates of the machine. Debian's OpenSSL looks only in /usr/lib/ssl, which other systems lack.
 * SSL_CERT_FILE and SSL_CERT_DIR still replace these defaults. */
#include <glib.h>
#include <unistd.h>

const char *__wrap_X509_get_default_cert_file(void);
const char *__wrap_X509_get_default_cert_dir(void);

const char *__wrap_X509_get_default_cert_file(void)
{
    static const char *const bundles[] = {
            "/etc/ssl/certs/ca-certificates.crt",                /* Debian, Ubuntu, Alpine */
            "/etc/pki/tls/certs/ca-bundle.crt",                  /* RHEL, Amazon Linux */
            "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* RHEL and Amazon Linux without the link above */
            "/etc/ssl/ca-bundle.pem",                            /* SUSE */
            "/etc/ssl/cert.pem",                                 /* Alpine */
    };
    for (size_t i = 0; i < G_N_ELEMENTS(bundles); i++)
        if (access(bundles[i], R_OK) == 0)
            return bundles[i];
    return bundles[0];
}

const char *__wrap_X509_get_default_cert_dir(void)
{
    return "/etc/ssl/certs";
}
