#pragma once
/* Requests to several brokers, all at the same time. */
#include "controller/client/request.h"

struct survey;

/* `done(arg, survey)` is called once, by any thread, after survey_ask(): it owns the survey then. */
struct survey *survey_new(
        struct client *client, struct mirror *tree, void (*done)(void *arg, struct survey *s), void *arg);
void survey_free(struct survey *s);
/* Takes the request over, and returns its body. */
void *survey_add(struct survey *s, int32_t broker, Request *r);
void survey_ask(struct survey *s);
/* Of Request, in the order in which they were added. */
const GPtrArray *survey_items(const struct survey *s);
