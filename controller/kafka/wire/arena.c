#include "controller/kafka/wire/arena.h"

#include <glib.h>
#include <stdalign.h>
#include <string.h>

enum { FIRST_BLOCK = 4096 };

struct block {
    struct block *next;
    size_t size, used;
    alignas(max_align_t) char data[];
};

struct arena {
    struct block *blocks; /* the newest and largest first */
};

static struct block *block_new(size_t size, struct block *next)
{
    struct block *b = g_malloc(sizeof *b + size);
    b->next = next;
    b->size = size;
    b->used = 0;
    return b;
}

static void free_blocks(struct block *b)
{
    while (b) {
        struct block *next = b->next;
        g_free(b);
        b = next;
    }
}

struct arena *arena_new(void)
{
    struct arena *a = g_new(struct arena, 1);
    a->blocks = block_new(FIRST_BLOCK, NULL);
    return a;
}

void arena_free(struct arena *a)
{
    if (a) {
        free_blocks(a->blocks);
        g_free(a);
    }
}

void arena_clear(struct arena *a)
{
    free_blocks(a->blocks->next);
    a->blocks->next = NULL;
    a->blocks->used = 0;
}

void *arena_alloc(struct arena *a, size_t size)
{
    size = (size + alignof(max_align_t) - 1) & ~(alignof(max_align_t) - 1);
    if (size > a->blocks->size - a->blocks->used)
        a->blocks = block_new(MAX(2 * a->blocks->size, size), a->blocks);
    char *p = a->blocks->data + a->blocks->used;
    a->blocks->used += size;
    return memset(p, 0, size);
}

char *arena_text(struct arena *a, const char *text, size_t len)
{
    char *copy = arena_alloc(a, len + 1);
    memcpy(copy, text, len);
    return copy;
}
