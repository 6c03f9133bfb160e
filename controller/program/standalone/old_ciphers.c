/* Stands in for OpenSSL's legacy provider, which Debian has only as a shared library. Java 8's keytool encrypts PKCS12
 * stores with RC2, and OpenSSL 1.0 encrypted keys with DES. libcrypto still contains these ciphers, but uses them only
 * if the program registers them through the deprecated interface. */
#define OPENSSL_SUPPRESS_DEPRECATED
#include <glib.h>
#include <openssl/evp.h>
#include <openssl/provider.h>
#include <openssl/x509.h>
#include <stdbool.h>
#include <string.h>

OSSL_PROVIDER *__real_OSSL_PROVIDER_try_load(OSSL_LIB_CTX *context, const char *name, int retain_fallbacks);
OSSL_PROVIDER *__wrap_OSSL_PROVIDER_try_load(OSSL_LIB_CTX *context, const char *name, int retain_fallbacks);

/* Sets up the cipher for PBES1 (RFC 8018, 6.1). EVP_BytesToKey() is PBKDF1 if the key and IV fit into one digest. */
static int begin_pbes1(EVP_CIPHER_CTX *context, const char *password, int len, ASN1_TYPE *encoded,
        const EVP_CIPHER *cipher, const EVP_MD *digest, int encrypts)
{
    unsigned char key[EVP_MAX_KEY_LENGTH], iv[EVP_MAX_IV_LENGTH];
    PBEPARAM *parameters = ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(PBEPARAM), encoded);
    if (!parameters)
        return 0;
    long rounds = ASN1_INTEGER_get(parameters->iter);
    bool ok = rounds > 0 && rounds <= INT_MAX && ASN1_STRING_length(parameters->salt) == PKCS5_SALT_LEN;
    if (ok) {
        const unsigned char *salt = ASN1_STRING_get0_data(parameters->salt);
        const unsigned char *secret = (const unsigned char *)(password ? password : "");
        ok = EVP_BytesToKey(cipher, digest, salt, secret, len, (int)rounds, key, iv) > 0 &&
             EVP_CipherInit_ex(context, cipher, NULL, key, iv, encrypts);
    }
    OPENSSL_cleanse(key, sizeof key);
    PBEPARAM_free(parameters);
    return ok;
}

static void *register_ciphers(void *unused)
{
    const EVP_CIPHER *const ciphers[] = {
            EVP_rc2_40_cbc(), EVP_rc2_64_cbc(), EVP_rc2_cbc(), EVP_rc4_40(), EVP_rc4(), EVP_des_cbc()};
    /* OpenSSL's own table must be filled first, or it would replace these entries. */
    OPENSSL_init_crypto(OPENSSL_INIT_ADD_ALL_CIPHERS, NULL);
    /* Copies are registered, because OpenSSL looks for a provider for its own ciphers, but not for a copy. */
    for (size_t i = 0; i < G_N_ELEMENTS(ciphers); i++)
        EVP_add_cipher(EVP_CIPHER_meth_dup(ciphers[i]));
    EVP_PBE_alg_add(NID_pbeWithMD5AndDES_CBC, EVP_des_cbc(), EVP_md5(), begin_pbes1);
    EVP_PBE_alg_add(NID_pbeWithSHA1AndDES_CBC, EVP_des_cbc(), EVP_sha1(), begin_pbes1);
    EVP_PBE_alg_add(NID_pbeWithMD5AndRC2_CBC, EVP_rc2_64_cbc(), EVP_md5(), begin_pbes1);
    EVP_PBE_alg_add(NID_pbeWithSHA1AndRC2_CBC, EVP_rc2_64_cbc(), EVP_sha1(), begin_pbes1);
    return NULL;
}

OSSL_PROVIDER *__wrap_OSSL_PROVIDER_try_load(OSSL_LIB_CTX *context, const char *name, int retain_fallbacks)
{
    static GOnce registered = G_ONCE_INIT;
    if (strcmp(name, "legacy") != 0)
        return __real_OSSL_PROVIDER_try_load(context, name, retain_fallbacks);
    g_once(&registered, register_ciphers, NULL);
    return NULL;
}
