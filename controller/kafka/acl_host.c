#include "controller/kafka/acl_host.h"

#include <arpa/inet.h>
#include <glib.h>
#include <stdint.h>
#include <string.h>

/* A single address is a network whose prefix has all bits. */
struct network {
    int family;
    struct in6_addr address; /* An IPv4 address takes the first four bytes. */
    unsigned bits;
};

/* Parses the IPv6 address before the slash, if there is one. Like Java, it accepts brackets and any number of leading
 * zeros, and ignores a scope such as `%eth0`. */
static bool parse_ipv6(const char *text, struct in6_addr *ret)
{
    const char *end = text + strcspn(text, "/");
    if (*text == '[' && end[-1] == ']') {
        text++;
        end--;
    }
    g_autoptr(GString) bare = g_string_new(NULL);
    for (const char *c = text; c < end && *c != '%'; c++) {
        bool begins_number = bare->len == 0 || !g_ascii_isxdigit(bare->str[bare->len - 1]);
        if (!(begins_number && *c == '0' && g_ascii_isxdigit(c[1])))
            g_string_append_c(bare, *c);
    }
    return inet_pton(AF_INET6, bare->str, ret) == 1;
}

char *acl_host_java_spelling(const char *host)
{
    struct in6_addr address;
    if (acl_host_is_network(host) || !parse_ipv6(host, &address))
        return NULL;
    const uint8_t *bytes = address.s6_addr;
    if (IN6_IS_ADDR_V4MAPPED(&address))
        return g_strdup_printf("%d.%d.%d.%d", bytes[12], bytes[13], bytes[14], bytes[15]);
    GString *text = g_string_new(NULL);
    for (size_t i = 0; i < sizeof address; i += 2)
        g_string_append_printf(text, "%s%x", i > 0 ? ":" : "", bytes[i] * 256U + bytes[i + 1]);
    const char *scope = host + strcspn(host, "%");
    g_string_append_len(text, scope, (gssize)strcspn(scope, "]"));
    return g_string_free(text, FALSE);
}

/* Reads a number of at most `max_digits` digits that `end` follows, and advances `*at` past both. */
static bool take_number(const char **at, size_t max_digits, char end, unsigned max, unsigned *ret)
{
    size_t digits = strspn(*at, G_CSET_DIGITS);
    guint64 number = g_ascii_strtoull(*at, NULL, 10);
    if (digits == 0 || digits > max_digits || (*at)[digits] != end || number > max)
        return false;
    *at += digits + 1;
    *ret = (unsigned)number;
    return true;
}

/* Kafka accepts leading zeros, and bits that are set beyond the prefix. It refuses an IPv4 address in IPv6 notation. */
static bool parse_network(const char *host, struct network *ret)
{
    if (ret->family == AF_INET6) {
        const char *prefix = strchr(host, '/') + 1;
        bool is_negative = *prefix == '-'; /* Java reads -0 as 0. */
        prefix += is_negative || *prefix == '+';
        return parse_ipv6(host, &ret->address) && !IN6_IS_ADDR_V4MAPPED(&ret->address) &&
               take_number(&prefix, SIZE_MAX, '\0', is_negative ? 0 : 128, &ret->bits);
    }
    for (unsigned i = 0, byte; i < 4; i++) {
        if (!take_number(&host, 3, i < 3 ? '.' : '/', UINT8_MAX, &byte))
            return false;
        ret->address.s6_addr[i] = (uint8_t)byte;
    }
    return take_number(&host, 2, '\0', 32, &ret->bits);
}

/* Kafka compares a single address as text, so only Java's spelling of it counts. */
static bool parse_host(const char *host, struct network *ret)
{
    bool is_ipv6 = strchr(host, ':');
    *ret = (struct network){.family = is_ipv6 ? AF_INET6 : AF_INET, .bits = is_ipv6 ? 128 : 32};
    if (acl_host_is_network(host))
        return parse_network(host, ret);
    if (!is_ipv6)
        return inet_pton(AF_INET, host, &ret->address) == 1;
    g_autofree char *spelled = acl_host_java_spelling(host);
    return g_strcmp0(spelled, host) == 0 && parse_ipv6(host, &ret->address);
}

bool acl_host_is_network(const char *host)
{
    return strchr(host, '/');
}

bool acl_host_is_valid(const char *host)
{
    struct network network;
    return strcmp(host, ACL_ANY_HOST) == 0 || parse_host(host, &network);
}

bool acl_host_contains(const char *outer, const char *inner)
{
    struct network o, i;
    if (strcmp(outer, ACL_ANY_HOST) == 0 || strcmp(outer, inner) == 0)
        return true;
    if (!acl_host_is_network(outer) || !parse_host(outer, &o) || !parse_host(inner, &i))
        return false;
    if (o.family != i.family || o.bits > i.bits)
        return false;
    for (unsigned bit = 0; bit < o.bits; bit++) {
        unsigned differences = o.address.s6_addr[bit / 8] ^ i.address.s6_addr[bit / 8];
        if (differences & 0x80U >> bit % 8)
            return false;
    }
    return true;
}
