#pragma once
/*
 * Who answers a question about `.state`: the controller, the brokers, or the namespace itself. (fs/ serves `settled`,
 * `errors` and `events`.)
 */
#include <stdatomic.h>
#include "controller/kafka/ports.h"
#include "fs/base/journal.h"
#include "fs/tree/mirror.h"

struct state_view {
    struct controller_port controller;
    struct brokers_port brokers;
    struct mirror *mirror;
    const struct admin *admin;
    struct journal *errors;
    struct worker *check, *plans;
    struct undo_script *undo;   /* NULL: changes are not recorded */
    char *(*source)(void *ctx); /* what is mounted, in one line, to be freed; NULL: a cluster directory */
    void *source_ctx;
    bool incomplete;   /* a part of the source could not be read */
    atomic_bool ready; /* the start is done: `.state/controller/epoch` may appear */
};

void state_view_ask(struct state_view *v, struct state_question *q);
