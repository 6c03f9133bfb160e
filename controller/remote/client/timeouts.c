#include "controller/remote/client/timeouts.h"

#include "controller/remote/client/client.h"
#include "fs/net/settings.h"
#include "fs/net/stream.h"

/* Kafka's defaults. */
enum { SETUP_MS = 10000, REQUEST_MS = 30000 };

int timeouts_read_ms(const char *file, GHashTable *settings, const char *key)
{
    const char *value = settings ? g_hash_table_lookup(settings, key) : NULL;
    guint64 ms = 0;
    if (value && !g_ascii_string_to_unsigned(value, 10, 1, G_MAXINT64, &ms, NULL))
        settings_warn(file, key, value, "expected a positive number of milliseconds; the default is used");
    return (int)MIN(ms, G_MAXINT / 2);
}

void timeouts_read(struct timeouts *t, const char *file, GHashTable *settings)
{
    t->setup_ms = timeouts_read_ms(file, settings, "socket.connection.setup.timeout.ms");
    t->max_setup_ms = timeouts_read_ms(file, settings, "socket.connection.setup.timeout.max.ms");
    t->api_ms = timeouts_read_ms(file, settings, "default.api.timeout.ms");
    t->request_ms = timeouts_read_ms(file, settings, "request.timeout.ms")
                            ?: timeouts_read_ms(file, settings, "socket.timeout.ms");
}

int timeouts_response_ms(const struct timeouts *t, int usual_ms)
{
    int request_ms = t->request_ms ?: REQUEST_MS;
    return t->patient ? request_ms : MIN(usual_ms, request_ms);
}

int timeouts_silence_ms(const struct timeouts *t, enum wait wait)
{
    int setup_ms = t->patient ? MAX(t->setup_ms ?: SETUP_MS, t->max_setup_ms) : t->setup_ms ?: CLIENT_SILENCE_MS;
    switch (wait) {
    case WAIT_LOOKUP:
        return STREAM_LOOKUP_MS;
    case WAIT_CONNECTION:
        return setup_ms;
    case WAIT_FIRST_RESPONSE: /* a proxy accepts a connection before it has one to the broker */
        if (t->patient && t->request_ms == 0)
            return MAX(setup_ms, SETUP_MS);
        return timeouts_response_ms(t, CLIENT_SILENCE_MS);
    case WAIT_LOGIN: /* the broker has just responded, and delays a refusal on purpose */
        return timeouts_response_ms(t, CLIENT_LARGE_RESPONSE);
    default:
        return timeouts_response_ms(t, CLIENT_SILENCE_MS);
    }
}
