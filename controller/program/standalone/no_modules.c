/* Keeps the static executable from loading shared libraries. Those of the machine are built for its own glibc, and can
 * crash a program that contains another. */
#include <nss.h>
#include <openssl/crypto.h>
#include <string.h>

void *__wrap_dlopen(const char *file, int mode);
void *__wrap___libc_dlopen_mode(const char *file, int mode);
const char *__wrap_g_strerror(int err);

/* Makes every dlopen() fail. Kerberos and OpenSSL load their plugins with it, and go on without a missing one. */
void *__wrap_dlopen(const char *file, int mode)
{
    return NULL;
}

/* Keeps glibc from loading its modules for name services and character sets. */
void *__wrap___libc_dlopen_mode(const char *file, int mode)
{
    return NULL;
}

/* Returns the ASCII text as it is. GLib would convert it from $CHARSET, and return NULL without glibc's module. */
const char *__wrap_g_strerror(int err)
{
    return strerror(err);
}

__attribute__((constructor)) static void ignore_module_settings(void)
{
    /* Use only glibc's built-in services. The machine's nsswitch.conf may list only modules, such as `resolve`. */
    __nss_configure_lookup("hosts", "files dns");
    __nss_configure_lookup("passwd", "files");
    __nss_configure_lookup("group", "files");
    __nss_configure_lookup("services", "files");
    /* Skip the machine's openssl.cnf, which is for another version, and may allow only providers that are modules. */
    OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL);
}
