#pragma once
/*
 * For views in `.state` that walk the whole tree, which takes up to seconds. Each has a thread that lives as long as
 * somebody waits; whoever asks meanwhile is answered by the next run.
 */
#include <glib.h>
#include "fs/tree/state_question.h"

struct view_thread;

/* `answer` gets the questions (struct state_question) that have come since its last call. `name` is static. */
struct view_thread *view_thread_new(const char *name, void (*answer)(void *ctx, GPtrArray *questions), void *ctx);
/* Answers those who still wait; blocks. */
struct view_thread *view_thread_free(struct view_thread *v);
/* Never blocks for long. */
void view_thread_ask(struct view_thread *v, struct state_question *q);
