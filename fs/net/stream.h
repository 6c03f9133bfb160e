#pragma once
/* A connection to one server: bytes over TCP or TLS, without waiting. */
#include <glib.h>
#include <stdbool.h>
#include "fs/net/detour.h"
#include "fs/net/tls.h"

/* The resolver's own default limit: two attempts of 5 seconds at each of three name servers. */
#define STREAM_LOOKUP_MS 30000

struct stream;

/* Begins to connect. What it is given is kept by the caller until stream_close(); `tls` and `detour` may be NULL. */
struct stream *stream_open(const char *host, const char *port, const struct tls *tls, const struct detour *detour);
void stream_close(struct stream *s);
/* A name may have several addresses. stream_connect() skips those that refuse the connection; whether a server is of
 * any use, only the caller can tell. */
bool stream_has_next(const struct stream *s);
/* Returns how many addresses the host name has, or 1 if that is unknown. */
int stream_count_addresses(const struct stream *s);
/* Closes the connection, and begins one to the next address, or to the `same`. */
void stream_reopen(struct stream *s, bool same);
enum stream_stage { STREAM_LOOKUP, STREAM_CONNECTING, STREAM_GREETING_PROXY, STREAM_CONNECTED /* by TCP */ };
enum stream_stage stream_stage(const struct stream *s);
/* The reason for a timeout, if the server is not to blame. Otherwise NULL. */
static inline const char *stream_why_stalled(const struct stream *s)
{
    if (stream_stage(s) == STREAM_GREETING_PROXY)
        return "the proxy does not respond; is it a SOCKS5 proxy, and is its tunnel still up?";
    return stream_stage(s) == STREAM_LOOKUP ? "the host name lookup timed out" : NULL;
}
/* What to poll for; -1 if there is nothing yet (ask again in a moment). `writes`: there is something to send. */
int stream_fd(const struct stream *s);
short stream_events(const struct stream *s, bool writes);
/* As tls_own_subject(); NULL without TLS. */
char *stream_own_subject(const struct stream *s);
/* Returns NULL until a TLS handshake has begun. It is still there after the handshake has failed. */
const SSL *stream_ssl(const struct stream *s);

/* Goes on connecting. 1: it is open, 0: not yet, -errno: it cannot be, with one line, or without if the other side has
 * closed the connection or speaks no TLS (-ECONNRESET). */
int stream_connect(struct stream *s, char **ret_why);
/* Appends what has come (some of it) to `in`. 1 if there may be more, 0 if not now, -errno: it is over, with one line,
 * or without if the other side has just closed it (-ECONNRESET). */
int stream_read(struct stream *s, GByteArray *in, char **ret_why);
/* Sends from the front of `out` what can be sent now. 0 or -errno, likewise. */
int stream_write(struct stream *s, GByteArray *out, char **ret_why);
/* Tells the server of an open TLS connection that nothing more will be sent. Reading still works. */
void stream_shutdown(struct stream *s);
