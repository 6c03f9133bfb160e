#pragma once
/* A thread for work that blocks or takes long. It starts with the first item, and takes the items in order. */
#include <glib.h>

struct worker;

/* `work` gets the items that have come since its last call, so one result can serve them all. `name` is static. */
struct worker *worker_new(const char *name, void (*work)(void *ctx, GPtrArray *items), void *ctx);
/* Waits until all items are done. Accepts NULL. */
void worker_free(struct worker *w);
/* Any thread. 0, or an errno if the thread cannot start; the item then stays the caller's. */
int worker_add(struct worker *w, void *item);
