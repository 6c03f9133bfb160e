#pragma once
/* One question each to several brokers, all at the same time. */
#include "controller/client/client.h"
#include "fs/tree/mirror.h"

struct survey;

struct survey_item {
    struct client_question question; /* first */
    struct survey *survey;
    int32_t broker;
    const void *response; /* NULL: there is none, because of `why` */
    char *why;
    int err; /* as in client.h */
};

/* `done(arg, survey)` is called once, by any thread, after survey_ask(): it owns the survey then. */
struct survey *survey_new(
        struct client *client, struct mirror *tree, void (*done)(void *arg, struct survey *s), void *arg);
void survey_free(struct survey *s);
/* Where the bodies of the questions lie, and the responses. The asker uses it before survey_ask(), and when it is done.
 */
struct arena *survey_memory(struct survey *s);
/* One more broker; `body` as in client.h. One that is not registered, or has no listener for us, will have no response.
 */
void survey_add(
        struct survey *s, int32_t broker, const struct wire_message *request, int min_version, const void *body);
void survey_ask(struct survey *s);
/* The same, but waits until all have answered; `done` is not called. */
void survey_wait(struct survey *s);
/* Of struct survey_item, in the order in which they were added. */
const GPtrArray *survey_items(const struct survey *s);
