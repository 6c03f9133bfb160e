#include "controller/admin/readers/series.h"

#include <string.h>

enum { SINGLES_BEFORE_SWEEP = 2 };

struct swept {
    int err;
    char text[]; /* the reason, if `err` is set */
};

struct series {
    struct all_series *all;
    bool sweeping;
    uint64_t epoch;
    int64_t active_us; /* when its last step began or ended */

    /* The single reads since the last sweep. */
    char *last_item;
    unsigned singles; /* their number, not counting a repeat of the same item */
    int64_t singles_us, last_single_us;

    /* The last sweep. */
    GHashTable *texts; /* item -> struct swept; NULL once they have expired */
    int64_t sweep_us, expires_us;
    int64_t served; /* how many queries the texts have answered */
};

struct all_series {
    pthread_mutex_t lock; /* protects all series; never held while waiting for a broker */
    pthread_cond_t swept;
    GHashTable *by_kind;
};

static void series_clear(struct series *s)
{
    g_clear_pointer(&s->texts, g_hash_table_unref);
    g_free(s->last_item);
    *s = (struct series){.all = s->all};
}

static void series_free(void *series)
{
    series_clear(series);
    g_free(series);
}

struct all_series *all_series_new(void)
{
    struct all_series *all = g_new(struct all_series, 1);
    pthread_mutex_init(&all->lock, NULL);
    pthread_cond_init(&all->swept, NULL);
    all->by_kind = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, series_free);
    return all;
}

void all_series_free(struct all_series *all)
{
    g_hash_table_unref(all->by_kind);
    pthread_cond_destroy(&all->swept);
    pthread_mutex_destroy(&all->lock);
    g_free(all);
}

/* ---- the caller holds the lock ---- */

static struct series *find_series(struct all_series *all, const char *kind)
{
    struct series *s = g_hash_table_lookup(all->by_kind, kind);
    if (!s) {
        s = g_new0(struct series, 1);
        s->all = all;
        g_hash_table_insert(all->by_kind, g_strdup(kind), s);
    }
    return s;
}

/* Resets a series that has had no step for a second, which frees its texts. */
static void end_if_idle(void *kind, void *series, void *now_us)
{
    struct series *s = series;
    if (!s->sweeping && *(const int64_t *)now_us >= s->active_us + SHARE_US)
        series_clear(s);
}

static bool needs_sweep(struct series *s, const char *item, int64_t now_us)
{
    bool expires = s->texts && now_us >= s->expires_us;
    bool has_paid_off = s->served > SINGLES_BEFORE_SWEEP && s->served * s->last_single_us >= s->sweep_us;
    if (expires)
        g_clear_pointer(&s->texts, g_hash_table_unref);
    if (expires && has_paid_off)
        return true;
    if ((s->texts && g_hash_table_contains(s->texts, item)) || g_strcmp0(s->last_item, item) == 0)
        return false;
    g_free(s->last_item);
    s->last_item = g_strdup(item);
    return s->singles++ >= SINGLES_BEFORE_SWEEP && s->singles_us >= s->sweep_us;
}

static const struct swept *find_swept(const struct series *s, const struct query *q, const char *item)
{
    bool is_valid = s->texts && s->epoch == q->epoch && g_get_monotonic_time() < s->expires_us;
    return is_valid ? g_hash_table_lookup(s->texts, item) : NULL;
}

/* ---- a step ---- */

struct series_step series_enter(struct query *q, const char *kind, const char *item)
{
    struct all_series *all = q->readers->series;
    struct series_step step = {.item = item};
    pthread_mutex_lock(&all->lock);
    struct series *s = find_series(all, kind);
    while (s->sweeping && s->epoch == q->epoch)
        pthread_cond_wait(&all->swept, &all->lock);
    step.began_us = g_get_monotonic_time();
    g_hash_table_foreach(all->by_kind, end_if_idle, &step.began_us);
    if (!s->sweeping && q->epoch != NO_EPOCH) {
        if (s->epoch != q->epoch)
            series_clear(s);
        s->epoch = q->epoch;
        s->active_us = step.began_us;
        s->sweeping = needs_sweep(s, item, step.began_us);
        step.series = s;
        if (s->sweeping)
            step.texts = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    }
    pthread_mutex_unlock(&all->lock);
    return step;
}

void series_keep(struct series_step *step, struct query *q, const char *item, const char *text)
{
    struct failure failure = query_take_failure(q);
    if (failure.err != 0)
        text = failure.why ? failure.why : g_strerror(failure.err);
    size_t size = strlen(text) + 1;
    struct swept *swept = g_malloc(sizeof *swept + size);
    swept->err = failure.err;
    memcpy(swept->text, text, size);
    g_hash_table_insert(step->texts, g_strdup(item), swept);
}

void series_end_sweep(struct series_step *step)
{
    struct series *s = step->series;
    int64_t now_us = g_get_monotonic_time();
    pthread_mutex_lock(&s->all->lock);
    g_clear_pointer(&s->texts, g_hash_table_unref);
    s->texts = g_steal_pointer(&step->texts);
    s->sweeping = false;
    s->sweep_us = now_us - step->began_us;
    s->expires_us = now_us + SHARE_US;
    s->active_us = step->began_us = now_us;
    s->singles = 0;
    s->singles_us = s->served = 0;
    pthread_cond_broadcast(&s->all->swept);
    pthread_mutex_unlock(&s->all->lock);
}

bool series_answer(struct series_step *step, struct query *q, GString *out)
{
    struct series *s = step->series;
    if (!s)
        return false;
    pthread_mutex_lock(&s->all->lock);
    const struct swept *swept = find_swept(s, q, step->item);
    if (swept && swept->err != 0)
        query_fail(q, swept->err, "%s", swept->text);
    else if (swept)
        g_string_append(out, swept->text);
    s->served += swept != NULL;
    pthread_mutex_unlock(&s->all->lock);
    return swept != NULL;
}

void series_end_single(struct series_step *step)
{
    struct series *s = step->series;
    if (!s)
        return;
    int64_t now_us = g_get_monotonic_time();
    pthread_mutex_lock(&s->all->lock);
    s->active_us = now_us;
    s->last_single_us = now_us - step->began_us;
    s->singles_us += s->last_single_us;
    pthread_mutex_unlock(&s->all->lock);
}

bool series_peek(struct query *q, const char *kind, const char *item, GString *out)
{
    struct all_series *all = q->readers->series;
    pthread_mutex_lock(&all->lock);
    struct series *s = g_hash_table_lookup(all->by_kind, kind);
    const struct swept *swept = s ? find_swept(s, q, item) : NULL;
    bool has_text = swept && swept->err == 0;
    if (has_text) {
        g_string_append(out, swept->text);
        s->active_us = g_get_monotonic_time();
        s->served++;
    }
    pthread_mutex_unlock(&all->lock);
    return has_text;
}

void series_discard(struct readers *readers, const char *kind, const char *item)
{
    struct all_series *all = readers->series;
    pthread_mutex_lock(&all->lock);
    const struct series *s = g_hash_table_lookup(all->by_kind, kind);
    if (s && s->texts)
        g_hash_table_remove(s->texts, item);
    pthread_mutex_unlock(&all->lock);
}
