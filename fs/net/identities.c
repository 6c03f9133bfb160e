#include "fs/net/identities.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

struct identity {
    EVP_PKEY *key;
    X509 *cert;
    STACK_OF(X509) * issuers;
};

static void identity_free(void *identity)
{
    struct identity *id = identity;
    EVP_PKEY_free(id->key);
    X509_free(id->cert);
    sk_X509_pop_free(id->issuers, X509_free);
    g_free(id);
}

static bool is_in_chain(const struct identity *id, const X509 *cert)
{
    bool found = X509_cmp(id->cert, cert) == 0;
    for (int i = 0; !found && i < sk_X509_num(id->issuers); i++)
        found = X509_cmp(sk_X509_value(id->issuers, i), cert) == 0;
    return found;
}

static void add_issuers(struct identity *id, const X509 *cert, STACK_OF(X509) * all)
{
    for (int i = 0; i < sk_X509_num(all); i++) {
        X509 *other = sk_X509_value(all, i);
        if (X509_NAME_cmp(X509_get_issuer_name(cert), X509_get_subject_name(other)) == 0 && !is_in_chain(id, other))
            X509_add_cert(id->issuers, other, X509_ADD_FLAG_UP_REF);
    }
}

static struct identity *identity_new(EVP_PKEY *key, X509 *cert, STACK_OF(X509) * all)
{
    struct identity *id = g_new(struct identity, 1);
    *id = (struct identity){key, cert, sk_X509_new_null()};
    EVP_PKEY_up_ref(key);
    X509_up_ref(cert);
    add_issuers(id, cert, all);
    for (int i = 0; i < sk_X509_num(id->issuers); i++)
        add_issuers(id, sk_X509_value(id->issuers, i), all);
    return id;
}

GPtrArray *identities_new(const struct keys *k)
{
    GPtrArray *identities = g_ptr_array_new_with_free_func(identity_free);
    for (guint i = 0; i < k->keys->len; i++)
        for (int j = 0; j < sk_X509_num(k->certs); j++)
            if (X509_check_private_key(sk_X509_value(k->certs, j), k->keys->pdata[i]) == 1)
                g_ptr_array_add(identities, identity_new(k->keys->pdata[i], sk_X509_value(k->certs, j), k->certs));
    ERR_clear_error();
    return identities;
}

static bool use(const struct identity *id, SSL *ssl)
{
    return SSL_use_cert_and_key(ssl, id->cert, id->key, id->issuers, /* override= */ 1) == 1;
}

bool identities_keep_usable(GPtrArray *identities, SSL_CTX *ctx)
{
    SSL *trial = SSL_new(ctx);
    for (guint i = identities->len; trial && i-- > 0;) {
        ERR_clear_error();
        if (!use(identities->pdata[i], trial))
            g_ptr_array_remove_index(identities, i);
    }
    SSL_free(trial);
    if (identities->len > 0)
        ERR_clear_error();
    return identities->len > 0;
}

static bool is_accepted(const struct identity *id, const STACK_OF(X509_NAME) * authorities)
{
    for (int i = 0; i < sk_X509_NAME_num(authorities); i++) {
        const X509_NAME *name = sk_X509_NAME_value(authorities, i);
        if (X509_NAME_cmp(name, X509_get_subject_name(id->cert)) == 0 ||
                X509_NAME_cmp(name, X509_get_issuer_name(id->cert)) == 0)
            return true;
        for (int j = 0; j < sk_X509_num(id->issuers); j++)
            if (X509_NAME_cmp(name, X509_get_issuer_name(sk_X509_value(id->issuers, j))) == 0)
                return true;
    }
    return false;
}

static bool is_valid(X509 *cert)
{
    return X509_cmp_timeframe(NULL, X509_get0_notBefore(cert), X509_get0_notAfter(cert)) == 0 &&
           X509_check_purpose(cert, X509_PURPOSE_SSL_CLIENT, /* ca= */ 0) == 1;
}

bool identities_offer(const GPtrArray *identities, SSL *ssl)
{
    const struct identity *best = NULL;
    int best_rank = -1;
    for (guint i = 0; i < identities->len; i++) {
        const struct identity *id = identities->pdata[i];
        int rank = 2 * is_accepted(id, SSL_get0_peer_CA_list(ssl)) + is_valid(id->cert);
        if (rank > best_rank) {
            best = id;
            best_rank = rank;
        }
    }
    return best && use(best, ssl);
}
