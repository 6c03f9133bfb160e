#pragma once
/* Memory that is given back all at once: what is decoded from one message, or built for one answer. One thread. */
#include <stddef.h>

struct arena;

struct arena *arena_new(void);
/* Accepts NULL. */
void arena_free(struct arena *a);
/* Everything in it is gone, and there is room for as much again. */
void arena_clear(struct arena *a);
/* Zeroed, aligned for every type. */
void *arena_alloc(struct arena *a, size_t size);
/* A copy with a NUL behind it. */
char *arena_text(struct arena *a, const char *text, size_t len);
