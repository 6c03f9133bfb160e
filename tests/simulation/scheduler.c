/* Clock, events in order of time, random numbers, and the first violation. */
#include "tests/simulation/sim.h"

#include <stdio.h>
#include <string.h>

/* ---- random numbers: xoroshiro128+, the same on every machine ---- */

static uint64_t rotate(uint64_t x, int k)
{
    return x << k | x >> (64 - k);
}

uint64_t sim_random(struct sim *s)
{
    uint64_t a = s->random[0], b = s->random[1], result = a + b;
    b ^= a;
    s->random[0] = rotate(a, 24) ^ b ^ b << 16;
    s->random[1] = rotate(b, 37);
    return result;
}

uint64_t sim_below(struct sim *s, uint64_t n)
{
    return (sim_random(s) >> 11) % n;
}

bool sim_chance(struct sim *s, unsigned per_thousand)
{
    return sim_below(s, 1000) < per_thousand;
}

int64_t sim_latency(struct sim *s, int64_t typical_us)
{
    int64_t most = sim_chance(s, 30) ? typical_us * 40 : typical_us * 2;
    return 1 + (int64_t)sim_below(s, (uint64_t)most);
}

/* ---- a binary heap, by time and then by order of posting ---- */

static bool before(const struct sim_event *a, const struct sim_event *b)
{
    return a->at_us != b->at_us ? a->at_us < b->at_us : a->seq < b->seq;
}

static void swap(gpointer *v, guint i, guint j)
{
    gpointer t = v[i];
    v[i] = v[j];
    v[j] = t;
}

void sim_post(struct sim *s, struct sim_event *e, int64_t at_us)
{
    e->at_us = MAX(at_us, s->now_us);
    e->seq = ++s->seq;
    g_ptr_array_add(s->heap, e);
    gpointer *v = s->heap->pdata;
    for (guint i = s->heap->len - 1; i > 0 && before(v[i], v[(i - 1) / 2]); i = (i - 1) / 2)
        swap(v, i, (i - 1) / 2);
}

static struct sim_event *pop(struct sim *s)
{
    gpointer *v = s->heap->pdata;
    guint n = s->heap->len - 1;
    struct sim_event *first = v[0];
    v[0] = v[n];
    g_ptr_array_set_size(s->heap, (gint)n);
    for (guint i = 0, child; (child = 2 * i + 1) < n; i = child) {
        if (child + 1 < n && before(v[child + 1], v[child]))
            child++;
        if (!before(v[child], v[i]))
            break;
        swap(v, i, child);
    }
    return first;
}

bool sim_step(struct sim *s)
{
    if (s->heap->len == 0)
        return false;
    struct sim_event *e = pop(s);
    s->now_us = e->at_us;
    s->steps++;
    e->run(s, e);
    return true;
}

void sim_clear_events(struct sim *s)
{
    while (s->heap->len > 0) {
        struct sim_event *e = pop(s);
        e->drop(e);
    }
}

/* ---- words ---- */

static void write_line(struct sim *s, const char *fmt, va_list args)
{
    g_autofree char *text = g_strdup_vprintf(fmt, args);
    fprintf(stderr, "%*s%9.3f ms  %s\n", s->nesting * 4, "", (double)s->now_us / 1000, text);
}

void sim_say(struct sim *s, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    write_line(s, fmt, args);
    va_end(args);
}

void process_say(const struct process *p, const char *who, const char *path, int err, const char *fmt, va_list args)
{
    if (!p->sim->verbose || p->state == PROCESS_DEAD || p->sim->failed)
        return;
    g_autofree char *text = g_strdup_vprintf(fmt, args);
    if (path)
        sim_say(p->sim, "%s %d: %s: %s (%s)", who, p->machine->id, path, text, g_strerror(err));
    else
        sim_say(p->sim, "%s %d: %s", who, p->machine->id, text);
}

void sim_fail(struct sim *s, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    if (s->verbose) {
        va_list again;
        va_copy(again, args);
        fputs("VIOLATION ", stderr);
        write_line(s, fmt, again);
        va_end(again);
    }
    if (!s->failed) {
        s->failed = true;
        s->why = g_strdup_vprintf(fmt, args);
    }
    va_end(args);
}
