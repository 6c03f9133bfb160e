#pragma once
/*
 * The files of `.state`. Each is a row in table.c, and a function that the row names (files.h).
 *
 *   state.c      finds the row of a path, and runs its function on a thread that may block
 *   query.h      what such a function works with: its path, its text, its failure, its requests
 *   inventory.h  the cluster's topics, replicas, offsets and groups, read from live or hosted brokers
 */
#include "controller/admin/admin.h"
#include "fs/tree/state_question.h"

struct client;
struct state;

struct state_config {
    const struct admin *admin; /* borrowed: the tree, the brokers, the errors and the undo script */
    struct controller_port controller;
    struct source_port source;
    struct client *client; /* for brokers that run elsewhere; NULL: there are none */
    bool writable;
    /* Reads the form by counts, as a write to brokers/topics/NAME does. It adds to `config`, which becomes that of
     * `ret`. 0, or an errno with a reason. */
    int (*parse_counts)(const char *name, cJSON *doc, GArray *config, struct create_topic *ret, char **ret_why);
};

struct state *state_new(const struct state_config *config);
/* Waits for the open questions, so the client must have been stopped. */
void state_free(struct state *s);
/* The start is done: `controller/epoch` may appear. */
void state_ready(struct state *s);

/* Is it a file or directory whose changes are admin operations, or the directory that lists those? Pure. */
bool state_has_operation(const char *path);
/* Plans such a change. A value has no NUL, no byte order mark and no CR. Blocks. */
void state_plan(struct state *s, const struct admin *a, const struct request *request, struct plan *ret);

/* For a struct usage_port. */
void state_read_usage(void *state, struct usage *u);

/* Does not block. Any thread. */
void state_ask(struct state *s, struct state_question *question);
/* The same on the caller's thread, which may have to wait for brokers. */
void state_answer_now(struct state *s, struct state_question *question);
