/* Keeps the static executable from loading shared libraries. Those of the machine are built for its own glibc, and can
 * crash a program that contains another. */
#include <nss.h>
#include <openssl/crypto.h>
#include <string.h>

void *__wrap_dlopen(const char *file, int mode);
void *__wrap___libc_dlopen_mode(const char *file, int mode);
const char *__wrap_g_strerror(int err);

/* Kerberos and OpenSSL load their plugins with this. They go on without one that is missing. */
void *__wrap_dlopen(const char *file, int mode)
{
    return NULL;
}

/* glibc loads its modules for name services and character sets with this. */
void *__wrap___libc_dlopen_mode(const char *file, int mode)
{
    return NULL;
}

/* GLib would convert the text from $CHARSET, and return NULL without that module. The text is ASCII anyway. */
const char *__wrap_g_strerror(int err)
{
    return strerror(err);
}

__attribute__((constructor)) static void ignore_module_settings(void)
{
    /* glibc contains these two services. The machine's nsswitch.conf may list only modules, such as `resolve`. */
    __nss_configure_lookup("hosts", "files dns");
    __nss_configure_lookup("passwd", "files");
    __nss_configure_lookup("group", "files");
    __nss_configure_lookup("services", "files");
    /* The machine's openssl.cnf is written for another version, and may allow only providers that are modules. */
    OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL);
}
