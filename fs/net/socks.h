#pragma once
/* The messages of a SOCKS5 client without a login (RFC 1928). Pure. */
#include <glib.h>
#include <stdint.h>

enum {
    SOCKS_DEFAULT_PORT = 1080,
    SOCKS_MAX_REPLY = 4 + 1 + 255 + 2,
};

enum socks_reply { SOCKS_METHOD_REPLY, SOCKS_CONNECT_REPLY };

void socks_write_greeting(GByteArray *out);
/* `host` is an IP address, or a name that the proxy resolves. 0, or -errno with one line. */
int socks_write_connect(GByteArray *out, const char *host, uint16_t port, char **ret_why);
/* How many more bytes of the reply may be read without taking any of the server behind the proxy. 0: it is complete,
 * and says yes. Otherwise -errno with one line: -EHOSTUNREACH if only this address has failed. */
int socks_read_reply(enum socks_reply reply, const uint8_t *data, size_t len, char **ret_why);
