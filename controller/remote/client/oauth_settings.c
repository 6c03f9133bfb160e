#include "controller/remote/client/oauth_settings.h"

#include <errno.h>
#include <string.h>
#include "controller/remote/client/timeouts.h"
#include "fs/base/explain.h"
#include "fs/base/properties.h"
#include "fs/base/text.h"
#include "fs/net/settings.h"
#include "fs/net/tls.h"

#define DEFAULT_RETRY_MS 10000 /* as in Kafka's client */
#define SASL "sasl.oauthbearer."
#define OR_COMMAND "add --token-command=CMD, where CMD prints an access token"

/* In the order of precedence. A file may mix them. */
enum spelling { JAVA, JAVA_JAAS, STRIMZI, LIBRDKAFKA, SPELLINGS };
enum field { URL, ID, SECRET, SCOPE, FIELDS };

/* A name is a property if it begins with SASL, and else an option in sasl.jaas.config. */
static const char *const names[SPELLINGS][FIELDS] = {
        [JAVA] = {SASL "token.endpoint.url", SASL "client.credentials.client.id",
                SASL "client.credentials.client.secret", SASL "scope"},
        [JAVA_JAAS] = {SASL "token.endpoint.url", "clientId", "clientSecret", "scope"},
        [STRIMZI] = {"oauth.token.endpoint.uri", "oauth.client.id", "oauth.client.secret", "oauth.scope"},
        [LIBRDKAFKA] = {SASL "token.endpoint.url", SASL "client.id", SASL "client.secret", SASL "scope"},
};

struct reader {
    const char *file;
    GHashTable *properties, *options; /* the options are trimmed, as the properties are */
    const char *values[FIELDS];
    enum spelling spelled[FIELDS];
};

static bool is_property(const char *name)
{
    return g_str_has_prefix(name, SASL);
}

static const char *get(const struct reader *r, const char *name)
{
    const char *value = g_hash_table_lookup(is_property(name) ? r->properties : r->options, name);
    return value && *value ? value : NULL;
}

static gboolean add_option(void *key, void *value, void *options)
{
    g_hash_table_replace(options, g_strdup(key), g_strstrip(g_strdup(value)));
    return FALSE;
}

static void find_fields(struct reader *r)
{
    for (int field = 0; field < FIELDS; field++)
        for (int spelling = 0; spelling < SPELLINGS && !r->values[field]; spelling++) {
            r->values[field] = get(r, names[spelling][field]);
            r->spelled[field] = spelling;
        }
}

/* ---- files that are not enough ---- */

/* Their own clients prefer these to a secret, and may then log in as somebody else. */
static int refuse_other_grants(const struct reader *r, char **ret_why)
{
    static const char *const others[] = {SASL "assertion.file", SASL "assertion.claim.iss", "oauth.access.token",
            "oauth.access.token.location", "oauth.refresh.token", "oauth.refresh.token.location",
            "oauth.password.grant.username", "oauth.client.assertion", "oauth.client.assertion.location"};
    for (size_t i = 0; i < G_N_ELEMENTS(others); i++)
        if (get(r, others[i]))
            return explain(-EINVAL, ret_why, "%s: %s is not supported: " OR_COMMAND, r->file, others[i]);
    return 0;
}

/* Names the missing keys in the spelling of those that are there. */
static int refuse_missing(const struct reader *r, char **ret_why)
{
    enum spelling spelling = r->spelled[r->values[ID] ? ID : r->values[SECRET] ? SECRET : URL];
    if (spelling == JAVA && !r->values[ID] && !r->values[SECRET])
        spelling = g_hash_table_contains(r->properties, SASL "method") ? LIBRDKAFKA : JAVA_JAAS;
    g_autoptr(GString) missing = g_string_new(NULL);
    const char *name = NULL;
    for (int field = URL; field <= SECRET; field++)
        if (!r->values[field]) {
            name = names[spelling][field];
            g_string_append_printf(missing, "%s%s", missing->len > 0 ? " and " : "", name);
        }
    if (!name)
        return 0;
    return explain(-EINVAL, ret_why, "%s: OAUTHBEARER needs %s%s; or " OR_COMMAND, r->file, missing->str,
            is_property(name) ? "" : " in sasl.jaas.config");
}

/* The reason does not quote the URL, which may hold a password. */
static int read_url(struct oauth_settings *s, const struct reader *r, char **ret_why)
{
    s->url = g_strdup(r->values[URL]);
    s->uri = g_uri_parse(s->url, G_URI_FLAGS_ENCODED, NULL);
    const char *scheme = s->uri ? g_uri_get_scheme(s->uri) : "", *host = s->uri ? g_uri_get_host(s->uri) : NULL;
    bool is_web = strcmp(scheme, "https") == 0 || strcmp(scheme, "http") == 0;
    if (host && *host ? is_web : strcmp(scheme, "file") == 0)
        return 0;
    return explain(-EINVAL, ret_why, "%s: %s: expected https://HOST/PATH, http://HOST/PATH or file:PATH", r->file,
            names[r->spelled[URL]][URL]);
}

/* ---- the request ---- */

/* With `encode`, as Java's URLEncoder writes it. To be freed. */
static char *form_value(const char *text, bool encode)
{
    if (!encode)
        return g_strdup(text);
    GString *out = g_string_new(NULL);
    text_append_percent(out, text, strlen(text), TEXT_URL_RESERVED);
    return g_strdelimit(g_string_free(out, FALSE), " ", '+');
}

static void add_to_form(GString *form, const char *key, const char *value, bool encode)
{
    g_autofree char *text = value ? form_value(value, encode) : NULL;
    if (text)
        g_string_append_printf(form, "%s%s=%s", form->len > 0 ? "&" : "", key, text);
}

static bool get_boolean(const struct reader *r, const char *name, bool unset)
{
    return settings_boolean(name, get(r, name), unset);
}

/* The clients differ in what they encode, and so do endpoints in what they decode. A file that works with its own
 * client must therefore lead to that client's request. */
static void read_request(struct oauth_settings *s, const struct reader *r)
{
    bool encode = get_boolean(r, SASL "header.urlencode", r->spelled[SECRET] == STRIMZI);
    g_autofree char *id = form_value(r->values[ID], encode);
    s->client_id = g_strdup(r->values[ID]);
    s->secret = g_strdup(r->values[SECRET]);
    s->sent_secret = form_value(s->secret, encode);
    g_autofree char *pair = g_strconcat(id, ":", s->sent_secret, NULL);
    s->credentials = g_base64_encode((const guchar *)pair, strlen(pair));

    const char *grant = get(r, "oauth.client.credentials.grant.type");
    GString *form = g_string_new(NULL);
    add_to_form(form, "grant_type", grant ? grant : "client_credentials", true);
    add_to_form(form, "scope", r->values[SCOPE], encode || !is_property(names[r->spelled[SCOPE]][SCOPE]));
    add_to_form(form, "audience", get(r, "oauth.audience"), true);
    s->form = g_string_free(form, FALSE);
    s->omits_accept = !get_boolean(r, "oauth.include.accept.header", true);
}

/* No client uses the brokers' trust store for the endpoint. */
static int read_trust(struct oauth_settings *s, const struct reader *r, char **ret_why)
{
    static const char *const keys[SPELLINGS] = {[JAVA] = "ssl.truststore.location in sasl.jaas.config",
            [JAVA_JAAS] = "ssl.truststore.location in sasl.jaas.config",
            [STRIMZI] = "oauth.ssl.truststore.location in sasl.jaas.config",
            [LIBRDKAFKA] = "https.ca.location"};
    s->trust_key = keys[r->spelled[ID]];
    if (get(r, "ssl.keystore.location") || get(r, "ssl.keystore.key"))
        settings_warn(r->file, "sasl.jaas.config", NULL, "no client certificate is sent to the token endpoint");
    g_autofree char *why = NULL;
    if (tls_read_trusted(r->options, "ssl.", &s->trusted, &why) < 0 ||
            (!s->trusted && tls_read_trusted(r->options, "oauth.ssl.", &s->trusted, &why) < 0))
        return explain(-EINVAL, ret_why, "%s: sasl.jaas.config: %s", r->file, why);
    return s->trusted ? 0 : tls_read_trusted(r->properties, "https.", &s->trusted, ret_why);
}

int oauth_settings_read(
        struct oauth_settings *ret, const char *file, GHashTable *settings, const struct jaas *jaas, char **ret_why)
{
    g_autoptr(GHashTable) options = properties_new();
    for (guint i = 0; jaas && i < jaas->entries->len; i++)
        g_tree_foreach(((struct jaas_entry *)jaas->entries->pdata[i])->options, add_option, options);
    struct reader r = {.file = file, .properties = settings, .options = options};
    find_fields(&r);
    *ret = (struct oauth_settings){0};
    if (!r.values[URL] && !r.values[ID] && !r.values[SECRET])
        return 0;
    int rc = refuse_other_grants(&r, ret_why);
    if (rc == 0 && r.values[URL])
        rc = read_url(ret, &r, ret_why);
    if (rc < 0 || (ret->uri && strcmp(g_uri_get_scheme(ret->uri), "file") == 0))
        return rc;
    rc = refuse_missing(&r, ret_why);
    if (rc < 0)
        return rc;
    read_request(ret, &r);
    ret->retry_ms = timeouts_read_ms(file, settings, "sasl.login.retry.backoff.max.ms") ?: DEFAULT_RETRY_MS;
    return strcmp(g_uri_get_scheme(ret->uri), "https") == 0 ? read_trust(ret, &r, ret_why) : 0;
}

void oauth_settings_clear(struct oauth_settings *s)
{
    g_free(s->url);
    g_clear_pointer(&s->uri, g_uri_unref);
    g_free(s->client_id);
    g_free(s->secret);
    g_free(s->sent_secret);
    g_free(s->credentials);
    g_free(s->form);
    g_free(s->trusted);
    *s = (struct oauth_settings){0};
}
