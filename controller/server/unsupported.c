#include "controller/server/unsupported.h"
#include <string.h>
#include "controller/server/call.h"

/* A place for a new line in this row; NULL: the journal holds the same line, or too many. */
static struct unsupported_line *find_place(struct unsupported_line *row, unsigned hash, uint64_t oldest_kept)
{
    struct unsupported_line *place = NULL;
    for (size_t i = LINES_PER_API; i-- > 0;)
        if (row[i].end <= oldest_kept)
            place = &row[i];
        else if (row[i].hash == hash)
            return NULL;
    return place;
}

void unsupported_report(const struct call *call, int err, const char *why)
{
    const struct request_header *h = &call->header;
    struct journal *errors = call->server->config.errors;
    bool known = h->key >= 0 && h->key < N_API_KEYS;
    int32_t port;
    const char *host = connection_peer(call->connection, &port);
    const char *client = call_client(call);
    const char *request = known        ? call_format(call, "%s version %d", kafka_api_names[h->key], h->version)
                          : h->key < 0 ? "data without a request header"
                                       : call_format(call, "API key %d version %d", h->key, h->version);
    /* without the port and the broker, which change with each retry */
    unsigned hash = g_str_hash(call_format(call, "%s %s %s %s", client, host, request, why));
    struct unsupported_line *row = call->server->unsupported.lines[known ? h->key : N_API_KEYS];
    struct unsupported_line *place = find_place(row, hash, journal_extent(errors).first);
    if (!place)
        return;
    journal_error(errors, err, call_format(call, "/brokers/ids/%d", connection_broker(call->connection)),
            "%s at %s port %d sent %s: %s; connection closed%s", client, host, port, request, why,
            place == &row[LINES_PER_API - 1] ? " (more requests of this kind are not logged)" : "");
    *place = (struct unsupported_line){journal_extent(errors).end, hash};
}

void unsupported_drop(struct call *call, int err, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    g_autofree char *why = g_strdup_vprintf(fmt, args);
    va_end(args);
    unsupported_report(call, err, why);
    call_drop(call);
}
