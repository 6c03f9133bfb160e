#pragma once
/* The lines of `.state/faults` that are in force, and how often each has acted. Any thread. */
#include "controller/brokers/faults/fault_line.h"
#include "controller/kafka/ports.h"

struct faults;

/* Takes over `served`, which holds struct served_request. */
struct faults *faults_new(GArray *served);
void faults_free(struct faults *f);

/* `changed` runs on the writer's thread after each change of the lines, while the writer holds `gen`. It must not
 * block. Observers are added before there are threads. */
void faults_observe(struct faults *f, void (*changed)(void *arg, gen_t gen), void *arg);

/* A request, as the conditions see it. */
struct fault_question {
    const char *request, *client;
    int32_t broker;
    const GPtrArray *topics, *groups; /* Both hold char *, and either may be NULL. */
    /* For Metadata, the topics that the response describes; otherwise NULL. Only they can carry an error. */
    const GPtrArray *described;
};

/* Takes no lock, so that a request without faults costs nothing. */
bool faults_are_empty(struct faults *f);
/* Counts the request, and returns a reference to the line that applies to it, or NULL. */
FaultLine *faults_meet(struct faults *f, const struct fault_question *q);
/* Returns whether any line has this `text`. */
bool faults_have_text(struct faults *f, const char *text);
/* Returns whether the line has not been removed. A line that is used up is still there. */
bool faults_have(struct faults *f, const FaultLine *line);

/* Appends the content of the file. */
void faults_print(struct faults *f, GString *out);
/* Applies all lines of the text, or none of them and returns false with a reason. It blocks while it asks `brokers`
 * whether a broker exists. After a success, the caller must call faults_announce(), which runs the observers. */
bool faults_write(
        struct faults *f, const char *text, bool replaces, const struct brokers_port *brokers, char **ret_why);
void faults_announce(struct faults *f, gen_t gen);
