#include "fs/net/kerberos.h"

#include <errno.h>
#include <glib.h>
#include <gssapi/gssapi_krb5.h>
#include <stdatomic.h>
#include <string.h>
#include "fs/base/explain.h"
#include "fs/net/java_options.h"

enum { NO_SECURITY_LAYER = 1 };

struct kerberos {
    char *wanted, *keytab, *ticket_cache;
    bool use_keytab, use_ticket_cache;
    krb5_context context;
    krb5_principal principal; /* NULL: any, until the first ticket */
    krb5_ccache tickets;      /* NULL: none yet */
    int64_t renew_s, end_s;
    char *_Atomic name;
};

/* The file is read after the daemon has changed directory. TYPE:NAME stays, unless it names a file. */
static char *absolute(const char *name)
{
    if (name && g_str_has_prefix(name, "FILE:"))
        name += strlen("FILE:");
    return !name || strchr(name, ':') ? g_strdup(name) : g_canonicalize_filename(name, NULL);
}

/* GSSAPI makes contexts of its own, so only the environment can name their configuration. */
static void select_configuration(void)
{
    g_autofree char *file = java_property("java.security.krb5.conf");
    g_autofree char *path = file && *file ? g_canonicalize_filename(file, NULL) : NULL;
    if (path)
        g_setenv("KRB5_CONFIG", path, TRUE);
}

struct kerberos *kerberos_new(const struct kerberos_config *config)
{
    select_configuration();
    struct kerberos *k = g_new0(struct kerberos, 1);
    k->wanted = config->principal && *config->principal ? g_strdup(config->principal) : NULL;
    k->keytab = absolute(config->keytab);
    k->ticket_cache = absolute(config->ticket_cache);
    k->use_keytab = config->use_keytab;
    k->use_ticket_cache = config->use_ticket_cache;
    return k;
}

void kerberos_free(struct kerberos *k)
{
    if (!k)
        return;
    if (k->tickets)
        krb5_cc_destroy(k->context, k->tickets);
    if (k->context) {
        krb5_free_principal(k->context, k->principal);
        krb5_free_context(k->context);
    }
    g_free(k->wanted);
    g_free(k->keytab);
    g_free(k->ticket_cache);
    g_free(k->name);
    g_free(k);
}

const char *kerberos_principal(const struct kerberos *k)
{
    return k->name;
}

/* ---- getting tickets ---- */

/* One search for tickets. */
struct search {
    struct kerberos *k;
    krb5_ccache found;
    int64_t end_s;
    GString *causes;
};

static char *name_of(krb5_context c, krb5_const_principal principal)
{
    char *text = NULL, *name = g_strdup(krb5_unparse_name(c, principal, &text) == 0 ? text : "an unknown principal");
    krb5_free_unparsed_name(c, text);
    return name;
}

/* By the KDC's clock, as far as that is known. */
static int64_t kdc_time_s(const struct kerberos *k)
{
    krb5_timestamp now = 0;
    if (k->context)
        krb5_timeofday(k->context, &now);
    return (uint32_t)now;
}

static bool succeeded(struct search *s, krb5_error_code code)
{
    if (code == 0)
        return true;
    const char *text = krb5_get_error_message(s->k->context, code);
    g_string_append_printf(s->causes, "%s%s", s->causes->len > 0 ? "; " : "", text);
    krb5_free_error_message(s->k->context, text);
    return false;
}

static krb5_error_code keep(struct search *s, krb5_creds *ticket)
{
    krb5_context c = s->k->context;
    krb5_error_code code = s->end_s == 0 ? krb5_cc_initialize(c, s->found, ticket->client) : 0;
    s->end_s = MAX(s->end_s, (uint32_t)ticket->times.endtime);
    return code != 0 ? code : krb5_cc_store_cred(c, s->found, ticket);
}

static krb5_error_code copy_tickets(struct search *s, krb5_ccache cache, krb5_const_principal owner)
{
    krb5_context c = s->k->context;
    krb5_cc_cursor at;
    krb5_error_code code = krb5_cc_start_seq_get(c, cache, &at);
    if (code != 0)
        return code;
    for (krb5_creds t; code == 0 && krb5_cc_next_cred(c, cache, &at, &t) == 0; krb5_free_cred_contents(c, &t))
        if ((uint32_t)t.times.endtime > kdc_time_s(s->k) && krb5_principal_compare(c, t.client, owner))
            code = keep(s, &t);
    krb5_cc_end_seq_get(c, cache, &at);
    return code;
}

static krb5_error_code read_cache(struct search *s, krb5_ccache cache)
{
    krb5_context c = s->k->context;
    krb5_principal owner;
    krb5_error_code code = krb5_cc_get_principal(c, cache, &owner);
    if (code != 0)
        return code;
    g_autofree char *name = name_of(c, owner);
    if (s->k->principal && !krb5_principal_compare(c, owner, s->k->principal))
        krb5_set_error_message(c, code = KRB5_CC_NOTFOUND, "the ticket cache belongs to %s", name);
    else if ((code = copy_tickets(s, cache, owner)) == 0 && s->end_s == 0)
        krb5_set_error_message(c, code = KRB5_CC_NOTFOUND, "the tickets of %s have expired: run kinit", name);
    krb5_free_principal(c, owner);
    return code;
}

static bool from_cache(struct search *s)
{
    const struct kerberos *k = s->k;
    krb5_ccache cache = NULL;
    krb5_error_code code = 0;
    if (k->ticket_cache)
        code = krb5_cc_resolve(k->context, k->ticket_cache, &cache);
    else if (!k->principal || krb5_cc_cache_match(k->context, k->principal, &cache) != 0) /* in a collection */
        code = krb5_cc_default(k->context, &cache);
    bool ok = succeeded(s, code != 0 ? code : read_cache(s, cache));
    if (code == 0)
        krb5_cc_close(k->context, cache);
    return ok;
}

static krb5_error_code first_principal(krb5_context c, krb5_keytab keytab, krb5_principal *ret)
{
    krb5_kt_cursor at;
    krb5_keytab_entry entry;
    krb5_error_code code = krb5_kt_start_seq_get(c, keytab, &at);
    if (code != 0)
        return code;
    code = krb5_kt_next_entry(c, keytab, &entry, &at);
    krb5_kt_end_seq_get(c, keytab, &at);
    if (code != 0)
        return code;
    code = krb5_copy_principal(c, entry.principal, ret);
    krb5_free_keytab_entry_contents(c, &entry);
    return code;
}

static krb5_error_code ask_kdc(struct search *s, krb5_keytab keytab)
{
    krb5_context c = s->k->context;
    krb5_principal first = NULL;
    krb5_creds ticket;
    krb5_error_code code = s->k->principal ? 0 : first_principal(c, keytab, &first);
    if (code == 0)
        code = krb5_get_init_creds_keytab(c, &ticket, first ? first : s->k->principal, keytab, 0, NULL, NULL);
    if (code == 0) {
        s->end_s = 0;
        code = keep(s, &ticket);
        krb5_free_cred_contents(c, &ticket);
    }
    krb5_free_principal(c, first);
    return code;
}

static bool from_keytab(struct search *s, const char *name)
{
    krb5_context c = s->k->context;
    krb5_keytab keytab;
    if (!succeeded(s, krb5_kt_resolve(c, name, &keytab)))
        return false;
    bool ok = succeeded(s, krb5_kt_have_content(c, keytab)) && succeeded(s, ask_kdc(s, keytab));
    krb5_kt_close(c, keytab);
    return ok;
}

/* A default keytab that does not exist is not worth a mention. */
static bool from_default_keytab(struct search *s, krb5_error_code (*open)(krb5_context, krb5_keytab *))
{
    krb5_context c = s->k->context;
    krb5_keytab keytab;
    if (open(c, &keytab) != 0)
        return false;
    bool ok = krb5_kt_have_content(c, keytab) == 0 && succeeded(s, ask_kdc(s, keytab));
    krb5_kt_close(c, keytab);
    return ok;
}

static bool find_tickets(struct search *s)
{
    const struct kerberos *k = s->k;
    if (k->keytab)
        return (k->use_ticket_cache && from_cache(s)) || from_keytab(s, k->keytab);
    return from_cache(s) || from_default_keytab(s, krb5_kt_client_default) ||
           (k->use_keytab && k->principal && from_default_keytab(s, krb5_kt_default));
}

static bool prepare(struct search *s)
{
    struct kerberos *k = s->k;
    return (k->context || succeeded(s, krb5_init_context(&k->context))) &&
           (k->principal || !k->wanted || succeeded(s, krb5_parse_name(k->context, k->wanted, &k->principal))) &&
           succeeded(s, krb5_cc_new_unique(k->context, "MEMORY", NULL, &s->found));
}

/* Takes the tickets that were found, and leaves the old ones in their place. */
static void adopt(struct search *s)
{
    struct kerberos *k = s->k;
    krb5_principal owner; /* the KDC may have spelled the name differently */
    if (!succeeded(s, krb5_cc_get_principal(k->context, s->found, &owner)))
        return;
    if (!k->name)
        k->name = name_of(k->context, owner);
    if (k->principal)
        krb5_free_principal(k->context, owner);
    else
        k->principal = owner;
    krb5_ccache old = k->tickets;
    k->tickets = s->found;
    s->found = old;
    k->end_s = s->end_s;
    k->renew_s = k->end_s - (k->end_s - kdc_time_s(k)) / 5;
}

/* Renews at 80 % of the lifetime, as Kafka does. Until they end, the old tickets serve if that fails. */
static bool ensure_tickets(struct kerberos *k, char **ret_why)
{
    if (kdc_time_s(k) < k->renew_s)
        return true;
    g_autoptr(GString) causes = g_string_new(NULL);
    struct search s = {.k = k, .causes = causes};
    if (prepare(&s) && find_tickets(&s))
        adopt(&s);
    if (s.found)
        krb5_cc_destroy(k->context, s.found);
    if (kdc_time_s(k) < k->end_s)
        return true;
    const char *who = k->name ? k->name : k->wanted;
    *ret_why =
            g_strdup_printf("SASL GSSAPI: no Kerberos ticket%s%s: %s", who ? " for " : "", who ? who : "", causes->str);
    return false;
}

/* ---- the conversation ---- */

struct kerberos_talk {
    struct kerberos *login;
    gss_cred_id_t credential;
    gss_name_t server;
    gss_ctx_id_t context;
    enum { ESTABLISHING, NEGOTIATING, OVER } step;
};

static int refuse(OM_uint32 major, OM_uint32 minor, char **ret_why)
{
    bool of_kerberos = minor != 0 && GSS_ROUTINE_ERROR(major) != GSS_S_DEFECTIVE_TOKEN;
    gss_buffer_desc text = GSS_C_EMPTY_BUFFER;
    OM_uint32 ignored, more = 0;
    gss_display_status(&ignored, of_kerberos ? minor : major, of_kerberos ? GSS_C_MECH_CODE : GSS_C_GSS_CODE,
            GSS_C_NO_OID, &more, &text);
    int rc = explain(-EACCES, ret_why, "SASL GSSAPI: %.*s", (int)text.length, text.value ? (char *)text.value : "");
    gss_release_buffer(&ignored, &text);
    return rc;
}

static struct bytes *take_buffer(gss_buffer_t buffer)
{
    OM_uint32 ignored;
    struct bytes *bytes = bytes_new(buffer->value, buffer->length);
    gss_release_buffer(&ignored, buffer);
    return bytes;
}

static int establish(struct kerberos_talk *t, gss_buffer_t in, struct bytes **ret_token, char **ret_why)
{
    gss_buffer_desc out = GSS_C_EMPTY_BUFFER;
    OM_uint32 minor, major = gss_init_sec_context(&minor, t->credential, &t->context, t->server, gss_mech_krb5,
                             GSS_C_MUTUAL_FLAG | GSS_C_SEQUENCE_FLAG | GSS_C_INTEG_FLAG, 0, GSS_C_NO_CHANNEL_BINDINGS,
                             in, NULL, &out, NULL, NULL);
    g_autoptr(Bytes) token = take_buffer(&out);
    if (GSS_ERROR(major))
        return refuse(major, minor, ret_why);
    t->step = major == GSS_S_COMPLETE ? NEGOTIATING : ESTABLISHING;
    *ret_token = g_steal_pointer(&token);
    return 0;
}

/* The server offers security layers in the first of four bytes. Neither Kafka nor ZooKeeper uses one. */
static int negotiate(struct kerberos_talk *t, gss_buffer_t in, struct bytes **ret_token, char **ret_why)
{
    uint8_t choice[4] = {NO_SECURITY_LAYER};
    gss_buffer_desc out = GSS_C_EMPTY_BUFFER;
    OM_uint32 minor, major = gss_unwrap(&minor, t->context, in, &out, NULL, NULL);
    g_autoptr(Bytes) offer = take_buffer(&out);
    if (GSS_ERROR(major))
        return refuse(major, minor, ret_why);
    if (offer->len != sizeof choice || !(offer->data[0] & NO_SECURITY_LAYER))
        return explain(-EACCES, ret_why, "SASL GSSAPI: the server requires a security layer, which is not supported");
    major = gss_wrap(&minor, t->context, 0, GSS_C_QOP_DEFAULT, &(gss_buffer_desc){sizeof choice, choice}, NULL, &out);
    if (GSS_ERROR(major))
        return refuse(major, minor, ret_why);
    t->step = OVER;
    *ret_token = take_buffer(&out);
    return 0;
}

struct kerberos_talk *kerberos_talk_begin(
        struct kerberos *k, const char *service, const char *host, struct bytes **ret_token, char **ret_why)
{
    if (!ensure_tickets(k, ret_why))
        return NULL;
    struct kerberos_talk *t = g_new0(struct kerberos_talk, 1);
    g_autofree char *server = g_strconcat(service, "@", host, NULL);
    t->login = k;
    OM_uint32 minor, major = gss_krb5_import_cred(&minor, k->tickets, NULL, NULL, &t->credential);
    if (!GSS_ERROR(major))
        major = gss_import_name(
                &minor, &(gss_buffer_desc){strlen(server), server}, GSS_C_NT_HOSTBASED_SERVICE, &t->server);
    if ((GSS_ERROR(major) ? refuse(major, minor, ret_why) : establish(t, GSS_C_NO_BUFFER, ret_token, ret_why)) < 0)
        g_clear_pointer(&t, kerberos_talk_free);
    return t;
}

int kerberos_talk_next(struct kerberos_talk *t, const struct bytes *token, struct bytes **ret_token, char **ret_why)
{
    gss_buffer_desc in = {token ? token->len : 0, token ? (void *)token->data : NULL};
    *ret_token = NULL;
    if (t->step == OVER)
        return 0;
    return (t->step == ESTABLISHING ? establish : negotiate)(t, &in, ret_token, ret_why);
}

void kerberos_talk_free(struct kerberos_talk *t)
{
    OM_uint32 ignored;
    if (!t)
        return;
    if (t->step != OVER) /* the service may have a new key, so the next login gets new tickets */
        t->login->renew_s = 0;
    gss_delete_sec_context(&ignored, &t->context, GSS_C_NO_BUFFER);
    gss_release_name(&ignored, &t->server);
    gss_release_cred(&ignored, &t->credential);
    g_free(t);
}
