#include "controller/faults/faults.h"

#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

struct counted_line {
    FaultLine *line;
    uint64_t passed, hits;
};

struct observer {
    void (*changed)(void *arg, gen_t gen);
    void *arg;
};

struct faults {
    GArray *served, *observers;
    pthread_mutex_t lock;
    GArray *lines; /* struct counted_line; protected by `lock` */
    atomic_bool has_lines;
};

static void counted_line_clear(void *item)
{
    fault_line_unref(((struct counted_line *)item)->line);
}

struct faults *faults_new(GArray *served)
{
    struct faults *f = g_new0(struct faults, 1);
    f->served = served;
    f->observers = g_array_new(FALSE, FALSE, sizeof(struct observer));
    f->lines = g_array_new(FALSE, FALSE, sizeof(struct counted_line));
    g_array_set_clear_func(f->lines, counted_line_clear);
    pthread_mutex_init(&f->lock, NULL);
    return f;
}

void faults_free(struct faults *f)
{
    if (!f)
        return;
    g_array_unref(f->served);
    g_array_unref(f->observers);
    g_array_unref(f->lines);
    pthread_mutex_destroy(&f->lock);
    g_free(f);
}

void faults_observe(struct faults *f, void (*changed)(void *arg, gen_t gen), void *arg)
{
    g_array_append_vals(f->observers, &(struct observer){changed, arg}, 1);
}

/* ---- meeting a request ---- */

static bool matches_any(const char *pattern, const GPtrArray *names)
{
    for (guint i = 0; pattern && names && i < names->len; i++)
        if (fault_pattern_matches(pattern, names->pdata[i]))
            return true;
    return !pattern;
}

static bool matches(const FaultLine *line, const struct fault_question *q)
{
    bool is_named = strcmp(line->request, ANY_REQUEST) == 0 ? strcmp(q->request, STOP_REPLICA) != 0
                                                            : strcmp(line->request, q->request) == 0;
    return is_named && (line->broker < 0 || line->broker == q->broker) &&
           fault_pattern_matches(line->client, q->client) && matches_any(line->topic, q->topics) &&
           matches_any(line->group, q->groups);
}

bool faults_are_empty(struct faults *f)
{
    return !atomic_load(&f->has_lines);
}

FaultLine *faults_meet(struct faults *f, const struct fault_question *q)
{
    FaultLine *met = NULL;
    pthread_mutex_lock(&f->lock);
    for (guint i = 0; i < f->lines->len && !met; i++) {
        struct counted_line *c = &g_array_index(f->lines, struct counted_line, i);
        bool is_used_up = c->line->count > 0 && c->hits == c->line->count;
        if (is_used_up || !matches(c->line, q))
            continue;
        if (c->passed < c->line->after) {
            c->passed++;
            continue;
        }
        c->hits++;
        met = fault_line_ref(c->line);
    }
    pthread_mutex_unlock(&f->lock);
    return met;
}

bool faults_have(struct faults *f, const FaultLine *line)
{
    bool found = false;
    pthread_mutex_lock(&f->lock);
    for (guint i = 0; i < f->lines->len; i++)
        found |= g_array_index(f->lines, struct counted_line, i).line == line;
    pthread_mutex_unlock(&f->lock);
    return found;
}
