#include "fs/net/socks.h"

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>
#include "fs/base/explain.h"

enum { VERSION = 5, NO_AUTHENTICATION = 0, CONNECT = 1, SUCCEEDED = 0 };
enum { ADDRESS_IPV4 = 1, ADDRESS_NAME = 3, ADDRESS_IPV6 = 4 };

void socks_write_greeting(GByteArray *out)
{
    g_byte_array_append(out, (const uint8_t[]){VERSION, 1, NO_AUTHENTICATION}, 3);
}

int socks_write_connect(GByteArray *out, const char *host, uint16_t port, char **ret_why)
{
    uint8_t address[sizeof(struct in6_addr)];
    size_t len = strlen(host);
    if (len == 0 || len > UINT8_MAX)
        return explain(-EINVAL, ret_why, "SOCKS5 takes host names of 1 to 255 bytes");
    g_byte_array_append(out, (const uint8_t[]){VERSION, CONNECT, 0}, 3);
    if (inet_pton(AF_INET, host, address) == 1) {
        g_byte_array_append(out, (const uint8_t[]){ADDRESS_IPV4}, 1);
        g_byte_array_append(out, address, sizeof(struct in_addr));
    } else if (inet_pton(AF_INET6, host, address) == 1) {
        g_byte_array_append(out, (const uint8_t[]){ADDRESS_IPV6}, 1);
        g_byte_array_append(out, address, sizeof(struct in6_addr));
    } else {
        g_byte_array_append(out, (const uint8_t[]){ADDRESS_NAME, (uint8_t)len}, 2);
        g_byte_array_append(out, (const uint8_t *)host, (guint)len);
    }
    g_byte_array_append(out, (const uint8_t[]){(uint8_t)(port >> 8), (uint8_t)port}, 2);
    return 0;
}

static int refuse_version(uint8_t first, char **ret_why)
{
    if (first == 'H')
        return explain(-EPROTO, ret_why, "the proxy answers with HTTP, and only SOCKS5 is supported");
    if (first == 'S')
        return explain(-EPROTO, ret_why, "this is an SSH server, not a SOCKS5 proxy: use the local port of ssh -D");
    return explain(-EPROTO, ret_why, "the proxy does not answer with SOCKS5 (the first byte is 0x%02x)", first);
}

static int refuse_connection(uint8_t code, char **ret_why)
{
    static const char *const reasons[] = {NULL, "general failure", "its rules do not allow this connection",
            "network unreachable", "host unreachable or unknown", "connection refused", "timed out",
            "it does not support CONNECT", "it does not support this type of address"};
    if (code < G_N_ELEMENTS(reasons))
        return explain(-EHOSTUNREACH, ret_why, "the proxy reports: %s", reasons[code]);
    return explain(-EHOSTUNREACH, ret_why, "the proxy reports error %d", code);
}

/* The reply to CONNECT has a version, a result, a reserved byte, the type of an address, the address and a port. */
int socks_read_reply(enum socks_reply reply, const uint8_t *data, size_t len, char **ret_why)
{
    enum { TYPE_AT = 3, ADDRESS_AT = 4, PORT_LEN = 2 };
    if (len > 0 && data[0] != VERSION)
        return refuse_version(data[0], ret_why);
    if (len < 2)
        return (int)(2 - len);
    if (reply == SOCKS_METHOD_REPLY && data[1] != NO_AUTHENTICATION)
        return explain(-EPROTO, ret_why, "the proxy requires a login, which is not supported");
    if (reply == SOCKS_METHOD_REPLY)
        return 0;
    if (data[1] != SUCCEEDED)
        return refuse_connection(data[1], ret_why);
    if (len <= ADDRESS_AT)
        return (int)(ADDRESS_AT + 1 - len);
    size_t total = ADDRESS_AT + PORT_LEN;
    if (data[TYPE_AT] == ADDRESS_IPV4)
        total += sizeof(struct in_addr);
    else if (data[TYPE_AT] == ADDRESS_IPV6)
        total += sizeof(struct in6_addr);
    else if (data[TYPE_AT] == ADDRESS_NAME)
        total += 1 + (size_t)data[ADDRESS_AT];
    else
        return explain(-EPROTO, ret_why, "the proxy's reply has the unknown address type %d", data[TYPE_AT]);
    return (int)(total - MIN(len, total));
}
