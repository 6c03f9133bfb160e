#pragma once
/* The lines of `.state/requests`: TIME BROKER CLIENT PRINCIPAL REQUEST RESULT DETAILS. Any thread. */
#include <glib.h>
#include <stdbool.h>
#include "fs/base/journal.h"

#define RESULT_OK "ok"
#define RESULT_DROPPED "dropped"

/* A line lists at most this many names, so its length does not depend on the size of the request. */
enum { MAX_LOGGED_NAMES = 20 };

/* The texts are not encoded yet. One that is NULL or empty is printed as `-`. */
struct logged_request {
    int32_t broker;
    const char *client, *principal, *request, *result;
    const GString *details; /* From request_log_detail(). */
};

/* Appends the word `key=value`, or only `key` if the value is NULL. A long value is cut, and ends with `...`. */
void request_log_detail(GString *details, const char *key, const char *value);
/* Appends `more=N` if a request has `n_names` names, and the line does not list all of them. */
void request_log_more(GString *details, size_t n_names);
void request_log_add(struct journal *requests, const struct logged_request *r);
