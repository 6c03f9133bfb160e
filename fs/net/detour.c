#include "fs/net/detour.h"

#include <errno.h>
#include <string.h>
#include "fs/base/explain.h"
#include "fs/net/socks.h"

enum { MAX_PORT = 65535, MAX_HOST = 255 };

/* An empty field matches any value, or keeps it. */
struct rule {
    char *host, *port, *new_host, *new_port;
};

static void rule_free(void *item)
{
    struct rule *r = item;
    g_free(r->host);
    g_free(r->port);
    g_free(r->new_host);
    g_free(r->new_port);
    g_free(r);
}

/* Takes a name or an address, which may be empty. IPv6 has brackets. NULL: it is neither. */
static char *take_host(const char **text)
{
    static const char of_name[] = G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS ".-_";
    bool is_ipv6 = **text == '[';
    const char *start = *text + is_ipv6;
    size_t len = is_ipv6 ? strcspn(start, "]") : strspn(start, of_name);
    g_autofree char *host = g_strndup(start, len);
    if (len > MAX_HOST || (is_ipv6 && (start[len] != ']' || !g_hostname_is_ip_address(host))))
        return NULL;
    *text = start + len + is_ipv6;
    return g_steal_pointer(&host);
}

/* Takes a colon and a port, which may be empty. NULL: there is no such thing. */
static char *take_port(const char **text)
{
    guint64 port;
    if (**text != ':')
        return NULL;
    g_autofree char *digits = g_strndup(*text + 1, strspn(*text + 1, G_CSET_DIGITS));
    *text += 1 + strlen(digits);
    if (!*digits)
        return g_strdup("");
    return g_ascii_string_to_unsigned(digits, 10, 1, MAX_PORT, &port, NULL) ? g_strdup_printf("%d", (int)port) : NULL;
}

int detour_set_proxy(struct detour *d, const char *url, char **ret_why)
{
    if (strchr(url, '@')) /* The address is not quoted, because it may hold a password. */
        return explain(-EINVAL, ret_why, "--proxy: a login at the proxy is not supported");
    bool resolves = g_ascii_strncasecmp(url, "socks5h://", strlen("socks5h://")) == 0;
    if (!resolves && g_ascii_strncasecmp(url, "socks5://", strlen("socks5://")) != 0)
        return explain(-EINVAL, ret_why,
                "--proxy=%s: expected socks5h://HOST:PORT, or socks5://HOST:PORT to resolve names on this machine",
                url);
    const char *rest = strstr(url, "://") + strlen("://");
    g_autofree char *host = take_host(&rest);
    g_autofree char *port = *rest == ':' ? take_port(&rest) : g_strdup_printf("%d", SOCKS_DEFAULT_PORT);
    if (!host || !*host || !port || !*port || (*rest && strcmp(rest, "/") != 0))
        return explain(-EINVAL, ret_why,
                "--proxy=%s: expected a host and a port from 1 to 65535, as in socks5h://localhost:1080", url);
    g_free(d->proxy_host);
    g_free(d->proxy_port);
    d->proxy_host = g_steal_pointer(&host);
    d->proxy_port = g_steal_pointer(&port);
    d->proxy_resolves = resolves;
    return 0;
}

static bool parse_rule(const char *text, struct rule *r)
{
    r->host = take_host(&text);
    r->port = take_port(&text);
    if (!r->host || !r->port || *text++ != ':')
        return false;
    r->new_host = take_host(&text);
    r->new_port = take_port(&text);
    return r->new_host && r->new_port && !*text;
}

int detour_add_rule(struct detour *d, const char *text, char **ret_why)
{
    struct rule *r = g_new0(struct rule, 1);
    if (!parse_rule(text, r)) {
        rule_free(r);
        return explain(-EINVAL, ret_why,
                "--connect-to=%s: expected HOST:PORT:HOST2:PORT2, as in kafka-1:9092:localhost:19092. Ports are 1 to "
                "65535, and IPv6 addresses have brackets",
                text);
    }
    if (!d->rules)
        d->rules = g_ptr_array_new_with_free_func(rule_free);
    g_ptr_array_add(d->rules, r);
    return 0;
}

void detour_clear(struct detour *d)
{
    g_free(d->proxy_host);
    g_free(d->proxy_port);
    g_clear_pointer(&d->rules, g_ptr_array_unref);
    *d = (struct detour){0};
}

static bool matches(const char *field, const char *value)
{
    return !*field || g_ascii_strcasecmp(field, value) == 0;
}

void detour_apply(const struct detour *d, const char **host, const char **port)
{
    for (guint i = 0; d && d->rules && i < d->rules->len; i++) {
        const struct rule *r = d->rules->pdata[i];
        /* As in curl, a rule that changes nothing does not end the search. */
        if (!matches(r->host, *host) || !matches(r->port, *port) || (!*r->new_host && !*r->new_port))
            continue;
        if (*r->new_host)
            *host = r->new_host;
        if (*r->new_port)
            *port = r->new_port;
        return;
    }
}

char *detour_describe(const struct detour *d, const char *host, const char *port)
{
    const char *new_host = host, *new_port = port;
    GString *text = g_string_new(NULL);
    detour_apply(d, &new_host, &new_port);
    if (new_host != host || new_port != port)
        g_string_append_printf(text, " at %s:%s", new_host, new_port);
    if (d && d->proxy_host)
        g_string_append_printf(text, " through the proxy %s:%s", d->proxy_host, d->proxy_port);
    return g_string_free(text, FALSE);
}
