#include "fs/net/pkcs12.h"

enum { MAX_DEPTH = 8 };

struct reader {
    struct keys *k;
    const char *password; /* "" and NULL are two encodings of the empty one */
    bool verified;
    bool locked_key, locked_part;
};

static void take_key(struct reader *r, const PKCS12_SAFEBAG *bag)
{
    const PKCS8_PRIV_KEY_INFO *info = PKCS12_SAFEBAG_get0_p8inf(bag);
    PKCS8_PRIV_KEY_INFO *opened = NULL;
    if (!info && r->k->key_password)
        info = opened = PKCS12_decrypt_skey(bag, r->k->key_password, -1);
    if (!info)
        info = opened = PKCS12_decrypt_skey(bag, r->password, -1);
    r->locked_key |= !keys_add(r->k, info ? EVP_PKCS82PKEY(info) : NULL);
    PKCS8_PRIV_KEY_INFO_free(opened);
}

static bool take_bags(struct reader *r, const STACK_OF(PKCS12_SAFEBAG) * bags, int depth)
{
    bool ok = bags && depth < MAX_DEPTH;
    for (int i = 0; ok && i < sk_PKCS12_SAFEBAG_num(bags); i++) {
        const PKCS12_SAFEBAG *bag = sk_PKCS12_SAFEBAG_value(bags, i);
        int type = PKCS12_SAFEBAG_get_nid(bag);
        if (type == NID_safeContentsBag) {
            ok = take_bags(r, PKCS12_SAFEBAG_get0_safes(bag), depth + 1);
        } else if (type == NID_certBag && PKCS12_SAFEBAG_get_bag_nid(bag) == NID_x509Certificate) {
            X509 *cert = PKCS12_SAFEBAG_get1_cert(bag);
            ok = cert && sk_X509_push(r->k->certs, cert);
        } else if ((type == NID_keyBag || type == NID_pkcs8ShroudedKeyBag) && r->k->identity) {
            take_key(r, bag);
        }
    }
    return ok;
}

static bool take_part(struct reader *r, PKCS7 *part)
{
    bool encrypted = PKCS7_type_is_encrypted(part);
    if (!encrypted && !PKCS7_type_is_data(part))
        return true;
    if (!part->d.ptr)
        return false;
    STACK_OF(PKCS12_SAFEBAG) *bags =
            encrypted ? PKCS12_unpack_p7encdata(part, r->password, -1) : PKCS12_unpack_p7data(part);
    r->locked_part |= encrypted && !bags;
    bool ok = take_bags(r, bags, 0);
    sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
    return ok;
}

enum keys_result pkcs12_read(struct keys *k, PKCS12 *store)
{
    struct reader r = {.k = k, .password = k->password ? k->password : ""};
    if (PKCS12_mac_present(store)) {
        if (!*r.password && PKCS12_verify_mac(store, NULL, 0))
            r.password = NULL;
        r.verified = !r.password || PKCS12_verify_mac(store, r.password, -1);
        if (!r.verified && k->password)
            return KEYS_WRONG_PASSWORD;
    }
    STACK_OF(PKCS7) *parts = PKCS12_unpack_authsafes(store);
    bool ok = parts;
    for (int i = 0; ok && i < sk_PKCS7_num(parts); i++)
        ok = take_part(&r, sk_PKCS7_value(parts, i));
    sk_PKCS7_pop_free(parts, PKCS7_free);
    if (!ok)
        return r.locked_part && !r.verified ? KEYS_WRONG_PASSWORD : KEYS_UNREADABLE;
    if (!r.locked_key || k->keys->len > 0)
        return KEYS_OK;
    return r.verified || g_strcmp0(k->password, k->key_password) != 0 ? KEYS_WRONG_KEY_PASSWORD : KEYS_WRONG_PASSWORD;
}
