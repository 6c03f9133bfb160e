#pragma once
/*
 * How long a broker is waited for. A healthy one responds at once, so a client gives up after CLIENT_SILENCE_MS and
 * turns to another. A patient client waits as long as Kafka's own.
 */
#include <glib.h>
#include <stdatomic.h>
#include <stdbool.h>

struct timeouts {
    /* from the properties file; 0: not set */
    int setup_ms, max_setup_ms, request_ms, api_ms;
    atomic_bool patient;
};

enum wait { WAIT_LOOKUP, WAIT_CONNECTION, WAIT_FIRST_RESPONSE, WAIT_LOGIN, WAIT_RESPONSE };

/* Warns of a value that is not a positive number. `settings` may be NULL. */
void timeouts_read(struct timeouts *t, const char *file, GHashTable *settings);
/* How much silence ends this wait. */
int timeouts_silence_ms(const struct timeouts *t, enum wait wait);
/* The time for a response that usually comes well within `usual_ms`. */
int timeouts_response_ms(const struct timeouts *t, int usual_ms);
/* Reads one setting, and returns 0 if it is missing or, with a warning, no positive number. `settings` may be NULL. */
int timeouts_read_ms(const char *file, GHashTable *settings, const char *key);
