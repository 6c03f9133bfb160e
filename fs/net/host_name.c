#include "fs/net/host_name.h"

#include <glib.h>
#include <openssl/x509v3.h>
#include <string.h>

enum { MAX_LABEL = 63 };

bool host_name_is_standard(const char *name)
{
    g_auto(GStrv) labels = g_strsplit(name, ".", -1);
    for (char **label = labels; *label; label++) {
        size_t len = strspn(*label, G_CSET_A_2_Z G_CSET_a_2_z G_CSET_DIGITS "-");
        if (len == 0 || len > MAX_LABEL || (*label)[len] != '\0' || **label == '-' || (*label)[len - 1] == '-')
            return false;
    }
    return *labels;
}

bool host_name_matches(const char *name, const char *pattern)
{
    g_autofree char *lower_name = g_ascii_strdown(name, -1), *lower_pattern = g_ascii_strdown(pattern, -1);
    g_autofree char *example = g_strdelimit(g_strdup(pattern), "*", 'z');
    g_auto(GStrv) labels = g_strsplit(lower_name, ".", -1), patterns = g_strsplit(lower_pattern, ".", -1);
    guint n = g_strv_length(patterns);
    if (!host_name_is_standard(example) || g_strv_length(labels) != n || strchr(patterns[n - 1], '*'))
        return false;
    for (guint i = 0; i < n; i++)
        if (!*labels[i] || !g_pattern_match_simple(patterns[i], labels[i]))
            return false;
    return true;
}

static bool matches(const char *name, const ASN1_STRING *pattern)
{
    unsigned char *text = NULL;
    int len = ASN1_STRING_to_UTF8(&text, pattern);
    bool same = len > 0 && strlen((char *)text) == (size_t)len && host_name_matches(name, (char *)text);
    OPENSSL_free(text);
    return same;
}

bool host_name_is_in(const char *name, const X509 *cert)
{
    GENERAL_NAMES *others = X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL);
    bool has_names = false, found = false;
    for (int i = 0; i < sk_GENERAL_NAME_num(others); i++) {
        const GENERAL_NAME *other = sk_GENERAL_NAME_value(others, i);
        has_names |= other->type == GEN_DNS;
        found |= other->type == GEN_DNS && matches(name, other->d.dNSName);
    }
    GENERAL_NAMES_free(others);
    const X509_NAME *subject = X509_get_subject_name(cert);
    int last = -1;
    for (int i = -1; !has_names && (i = X509_NAME_get_index_by_NID(subject, NID_commonName, i)) >= 0;)
        last = i;
    return found || (last >= 0 && matches(name, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, last))));
}
