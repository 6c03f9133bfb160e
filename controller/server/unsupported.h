#pragma once
/* Requests that get no response, and their lines in `.state/errors`. Network thread. */
#include "controller/kafka/requests.h"

struct call;

enum { LINES_PER_API = 5 };

/* The lines that were logged, by API key; the last row is for all other bytes. Starts zeroed. */
struct unsupported_log {
    struct unsupported_line {
        uint64_t end; /* in the journal, in bytes */
        unsigned hash;
    } lines[N_API_KEYS + 1][LINES_PER_API];
};

/* Logs the client, the request and the reason, closes the connection and frees the call. Clients retry, so a line is
 * not repeated while the journal still holds it, and the journal holds at most LINES_PER_API lines about one API. */
void unsupported_drop(struct call *call, int err, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* Only logs that line. It is for a request whose connection is closed after the response. */
void unsupported_report(const struct call *call, int err, const char *why);
