#include "controller/remote/client/oauth.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "controller/remote/client/oauth_settings.h"
#include "controller/kafka/json.h"
#include "fs/base/text.h"

/* All options are read from stdin, which other users cannot see. -q must come first to keep ~/.curlrc out. */
#define CURL "exec curl -q --config -"
#define UNSUPPORTED_PROXY "Unsupported proxy"
#define MAX_QUOTED 300 /* bytes of what curl or the endpoint says */

/* So many bytes of a secret count as the secret, because an endpoint may change or cut the rest. */
#define SECRET_PIECE 12

enum {
    CURL_BAD_PROXY = 5,
    CURL_UNKNOWN_HOST = 6,
    CURL_CANNOT_CONNECT = 7,
    CURL_HTTP2_FAILED = 16,
    CURL_PARTIAL_RESPONSE = 18,
    CURL_TIMED_OUT = 28,
    CURL_TLS_HANDSHAKE_FAILED = 35,
    CURL_EMPTY_RESPONSE = 52,
    CURL_CANNOT_SEND = 55,
    CURL_CONNECTION_LOST = 56,
    CURL_BAD_CERTIFICATE = 60,
    CURL_HTTP2_STREAM_FAILED = 92,
    CURL_PROXY_HANDSHAKE_FAILED = 97,
    SHELL_NOT_FOUND = 127,
};

/* ---- the request ---- */

static void add_option(GString *config, const char *name, const char *value)
{
    g_string_append_printf(config, "%s = \"", name);
    for (; *value; value++)
        if (*value == '\n' || *value == '\r')
            g_string_append(config, *value == '\n' ? "\\n" : "\\r");
        else
            g_string_append_printf(config, "%s%c", strchr("\"\\", *value) ? "\\" : "", *value);
    g_string_append(config, "\"\n");
}

static bool is_encrypted(GUri *uri)
{
    return strcmp(g_uri_get_scheme(uri), "https") == 0;
}

static char *port_of(GUri *uri)
{
    int port = g_uri_get_port(uri);
    return g_strdup_printf("%d", port >= 0 ? port : is_encrypted(uri) ? 443 : 80);
}

/* PREFIX, and HOST:PORT with brackets around an IPv6 address. */
static void add_address(GString *config, const char *name, const char *prefix, const char *host, const char *port)
{
    g_autofree char *value = g_strdup_printf(strchr(host, ':') ? "%s[%s]:%s" : "%s%s:%s", prefix, host, port);
    add_option(config, name, value);
}

/* An endpoint is often in the brokers' network, so it is reached in the same way. Otherwise curl follows https_proxy
 * and its like, but not without TLS, where such a proxy would see the secret. */
static void add_route(GString *config, GUri *uri, const struct detour *d)
{
    g_autofree char *own_port = port_of(uri);
    const char *host = g_uri_get_host(uri), *port = own_port;
    detour_apply(d, &host, &port);
    if (host != g_uri_get_host(uri) || port != own_port)
        add_address(config, "connect-to", "::", host, port);
    if (d && d->proxy_host) {
        add_address(config, "proxy", d->proxy_resolves ? "socks5h://" : "socks5://", d->proxy_host, d->proxy_port);
        add_option(config, "noproxy", "");
    } else if (!is_encrypted(uri)) {
        add_option(config, "noproxy", "*");
    }
}

static char *curl_config(const struct oauth_settings *s, const struct detour *detour)
{
    GString *config = g_string_new("silent\nshow-error\ngloboff\n");
    g_autofree char *authorization = g_strconcat("Authorization: Basic ", s->credentials, NULL);
    /* The token source has the time limit. This one ends a curl that has outlived kafkafs. */
    g_string_append_printf(config, "max-time = %d\n", 2 * TOKEN_COMMAND_MS / 1000);
    add_option(config, "url", s->url);
    add_option(config, "user-agent", "kafkafs/" KAFKAFS_VERSION);
    add_option(config, "header", authorization);
    add_option(config, "header", s->omits_accept ? "Accept:" : "Accept: application/json");
    add_option(config, "data-raw", s->form);
    add_option(config, "write-out", "\n%{http_code}");
    if (s->trusted) {
        add_option(config, "cacert", TOKEN_ATTACHMENT);
        add_option(config, "capath", "/dev/null"); /* or curl would also trust the system's directory */
    }
    add_route(config, s->uri, detour);
    return g_string_free(config, FALSE);
}

/* ---- the response ---- */

/* As an endpoint may decode it. What is no escape stays. */
static char *url_decoded(const char *text, bool plus_is_space)
{
    GString *out = g_string_new(NULL);
    for (const char *c = text; *c; c++) {
        if (*c == '%' && g_ascii_isxdigit(c[1]) && g_ascii_isxdigit(c[2])) {
            int byte = g_ascii_xdigit_value(c[1]) * 16 + g_ascii_xdigit_value(c[2]);
            g_string_append_c(out, byte != 0 ? (char)byte : ' ');
            c += 2;
        } else {
            g_string_append_c(out, *c == '+' && plus_is_space ? ' ' : *c);
        }
    }
    return g_string_free(out, FALSE);
}

/* Sets `is_secret` for each byte of `text` that belongs to a piece of the secret. */
static void mark_pieces(const char *text, size_t len, const char *secret, bool *is_secret)
{
    size_t secret_len = strlen(secret), piece = MIN(secret_len, SECRET_PIECE);
    for (size_t at = 0; at + piece <= len; at++)
        if (memmem(secret, secret_len, text + at, piece))
            memset(is_secret + at, true, piece);
}

/* An endpoint may repeat the credentials that it has refused, as they were sent or after decoding them. */
static GString *hide_secrets(const struct oauth_settings *s, const char *text)
{
    g_autofree char *as_form = url_decoded(s->secret, true), *as_path = url_decoded(s->secret, false);
    const char *forms[] = {s->credentials, s->sent_secret, s->secret, as_form, as_path};
    size_t len = strlen(text);
    g_autofree bool *is_secret = g_new0(bool, len + 1);
    for (size_t i = 0; i < G_N_ELEMENTS(forms); i++)
        mark_pieces(text, len, forms[i], is_secret);
    GString *out = g_string_new(NULL);
    for (size_t at = 0; at < len; at++)
        if (!is_secret[at])
            g_string_append_c(out, text[at]);
        else if (at == 0 || !is_secret[at - 1])
            g_string_append(out, "[hidden]");
    return out;
}

/* Appends the first line of foreign text. */
static void quote(GString *out, const struct oauth_settings *s, const char *text)
{
    g_autoptr(GString) hidden = hide_secrets(s, text);
    size_t len = MIN(strcspn(hidden->str, "\r\n"), MAX_QUOTED);
    g_string_append(out, len > 0 ? ": " : "");
    text_append_printable(out, hidden->str, len);
}

/* Returns the variable from which curl takes a proxy for https, or NULL. */
static const char *proxy_variable(void)
{
    static const char *const names[] = {"https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"};
    for (size_t i = 0; i < G_N_ELEMENTS(names); i++)
        if (g_getenv(names[i]) && *g_getenv(names[i]))
            return names[i];
    return NULL;
}

/* curl quotes a proxy's URL that it cannot parse, and may take a part of the password for the host. */
static bool may_quote_proxy_password(int status, const char *said)
{
    const char *variable = proxy_variable();
    if (!variable)
        return false;
    return strstr(said, UNSUPPORTED_PROXY) || (status == CURL_BAD_PROXY && strchr(g_getenv(variable), '@'));
}

static char *curl_failure(const struct oauth_settings *s, int status, const char *said)
{
    if (status == SHELL_NOT_FOUND)
        return g_strdup("cannot be reached without curl: install it, or add --token-command=CMD");
    if (may_quote_proxy_password(status, said))
        return g_strdup_printf(
                "cannot be reached through the proxy in %s: expected http://[USER:PASSWORD@]HOST:PORT, with a "
                "known host and a percent-encoded password",
                proxy_variable());
    GString *why = g_string_new(status == CURL_BAD_CERTIFICATE ? "has a certificate that is not accepted" : "failed");
    quote(why, s, said);
    if (!*said)
        g_string_append_printf(why, ": curl ended with exit status %d", status);
    /* curl has the same status for a wrong host name, and for an expired certificate. */
    if (status == CURL_BAD_CERTIFICATE && (strstr(said, "issuer") || strstr(said, "signed")))
        g_string_append_printf(why, "; set %s to a file with its CA", s->trust_key);
    return g_string_free(why, FALSE);
}

static const char *member(const cJSON *object, const char *name)
{
    return cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(object, name));
}

/* Only the members for errors are quoted, because any other part of a body may hold a token. */
static char *refusal(const struct oauth_settings *s, int code, const cJSON *body)
{
    const char *error = member(body, "error"), *description = member(body, "error_description");
    GString *why = g_string_new(NULL);
    g_string_printf(why, "returned HTTP %d", code);
    quote(why, s, error ? error : "");
    quote(why, s, description ? description : "");
    if (code / 100 == 2 && !error)
        g_string_append(why, body ? " without an access_token" : ", but no JSON object: check the URL");
    else if (code / 100 == 3)
        g_string_append(why, ", a redirect, which is not followed: check the URL");
    else if (code == 401 || g_strcmp0(error, "invalid_client") == 0)
        g_string_append(why, "; check the client id and secret");
    return g_string_free(why, FALSE);
}

/* Some endpoints send the number as a string. -1: it is not told. */
static int64_t lifetime_ms(const cJSON *body)
{
    const cJSON *item = cJSON_GetObjectItemCaseSensitive(body, "expires_in");
    gint64 seconds = -1;
    if (cJSON_IsNumber(item))
        seconds = (gint64)CLAMP(item->valuedouble, 0, INT32_MAX);
    else if (cJSON_IsString(item))
        g_ascii_string_to_signed(item->valuestring, 10, 0, INT32_MAX, &seconds, NULL);
    return seconds < 0 ? -1 : seconds * 1000;
}

/* Kafka's client retries these too. */
static bool is_transient(int code)
{
    return code == 408 || code == 429 || (code / 100 == 5 && code != 501 && code != 505);
}

/* An endpoint that restarts can cause each of these. In a container network, even its name goes for that time. */
static bool is_network_failure(int status, const char *said)
{
    switch (status) {
    case CURL_CANNOT_CONNECT:
        return !strstr(said, UNSUPPORTED_PROXY);
    case CURL_UNKNOWN_HOST:
    case CURL_HTTP2_FAILED:
    case CURL_PARTIAL_RESPONSE:
    case CURL_TIMED_OUT:
    case CURL_TLS_HANDSHAKE_FAILED:
    case CURL_EMPTY_RESPONSE:
    case CURL_CANNOT_SEND:
    case CURL_CONNECTION_LOST:
    case CURL_HTTP2_STREAM_FAILED:
    case CURL_PROXY_HANDSHAKE_FAILED:
        return true;
    default:
        return false;
    }
}

static char *read_response(void *settings, int status, const GString *out, const char *err, struct token *ret)
{
    const char *last_line = memrchr(out->str, '\n', out->len);
    ret->may_retry = is_network_failure(status, err);
    if (status != 0 || !last_line)
        return curl_failure(settings, status, err);
    int code = (int)strtol(last_line, NULL, 10);
    ret->may_retry = is_transient(code);
    struct bytes *text = bytes_new(out->str, (size_t)(last_line - out->str));
    cJSON *body = json_document(text, NULL);
    const char *token = member(body, "access_token");
    char *why = NULL;
    if (code / 100 != 2 || !token || !*token)
        why = refusal(settings, code, body);
    else if (token[token_length(token)] != '\0')
        why = g_strdup("returned an access_token with characters that SASL does not allow");
    else
        *ret = (struct token){.text = g_strdup(token), .lifetime_ms = lifetime_ms(body)};
    cJSON_Delete(body);
    bytes_unref(text);
    return why;
}

/* ---- the source ---- */

/* Without the parts of the URL that may hold a secret. */
static char *endpoint_name(GUri *uri, const struct detour *detour)
{
    const char *host = g_uri_get_host(uri);
    g_autofree char *port = port_of(uri), *route = host && *host ? detour_describe(detour, host, port) : g_strdup("");
    g_autofree char *url = g_uri_to_string_partial(uri, G_URI_HIDE_USERINFO | G_URI_HIDE_QUERY | G_URI_HIDE_FRAGMENT);
    GString *name = g_string_new("the token endpoint ");
    text_append_printable(name, url, strlen(url));
    return g_string_free(g_string_append(name, route), FALSE);
}

static bool stays_on_this_machine(GUri *uri, const struct detour *d)
{
    g_autofree char *own_port = port_of(uri);
    const char *host = g_uri_get_host(uri), *port = own_port;
    struct in_addr address;
    detour_apply(d, &host, &port);
    if (d && d->proxy_host)
        return false;
    if (inet_pton(AF_INET, host, &address) == 1)
        return ntohl(address.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
    return strcmp(host, "::1") == 0 || g_ascii_strcasecmp(host, "localhost") == 0;
}

/* As in Java, a file: endpoint holds the token itself. */
static struct token_source *file_source(const char *name, GUri *uri)
{
    g_autofree char *path = g_uri_unescape_string(g_uri_get_path(uri), NULL);
    g_autofree char *word = g_shell_quote(path ? path : g_uri_get_path(uri));
    g_autofree char *command = g_strconcat("exec cat -- ", word, NULL);
    return token_source_for(&(struct token_program){.name = name, .command = command});
}

static void free_settings(void *s)
{
    oauth_settings_clear(s);
    g_free(s);
}

int oauth_source_new(const char *file, GHashTable *settings, const struct jaas *jaas, const struct detour *detour,
        struct token_source **ret, char **ret_why)
{
    struct oauth_settings *s = g_new(struct oauth_settings, 1);
    int rc = oauth_settings_read(s, file, settings, jaas, ret_why);
    g_autofree char *name = rc == 0 && s->url ? endpoint_name(s->uri, detour) : NULL;
    if (!name || !s->credentials) {
        *ret = name ? file_source(name, s->uri) : NULL;
        free_settings(s);
        return rc;
    }
    if (!is_encrypted(s->uri) && !stays_on_this_machine(s->uri, detour))
        fprintf(stderr, "kafkafs: %s: the client secret is sent unencrypted to %s; use https\n", file, name);
    g_autofree char *config = curl_config(s, detour), *client = g_strconcat("the OAuth client ", s->client_id, NULL);
    *ret = token_source_for(&(struct token_program){.name = name,
            .client = client,
            .command = CURL,
            .input = config,
            .attachment = s->trusted,
            .read = read_response,
            .retry_ms = s->retry_ms,
            .arg = s,
            .free_arg = free_settings});
    return 0;
}
