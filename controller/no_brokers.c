#include "controller/no_brokers.h"

#include <errno.h>
#include <string.h>
#include "fs/tree/state_content.h"

static void refuse(void *ctx, int32_t id, gen_t gen, void (*answer)(void *arg, int err), void *arg)
{
    answer(arg, EROFS);
}

static void ask(void *ctx, struct state_question *q)
{
    struct state_content content = {0};
    bool found = strcmp(q->path, "/.state/brokers") == 0 && state_directory(&content, NULL, STATE_DIRECTORY);
    state_content_answer(q, found, &content);
}

static char *file_value(void *ctx, int32_t id, const char *key)
{
    return NULL;
}

static void look(void *ctx)
{
}

static void visit(void *ctx, int32_t id, void (*read)(void *arg, const struct running_broker *b), void *arg)
{
    read(arg, NULL);
}

const struct brokers_port no_brokers = {
        .start = refuse,
        .kill = refuse,
        .ask = ask,
        .file_value = file_value,
        .look = look,
        .visit = visit,
};

static char *fault(void *ctx, int32_t id)
{
    return NULL;
}

const struct broker_link no_brokers_link = {.fault = fault};
