#include "controller/mount/state/listed.h"

struct kept {
    int err;
    struct bytes *text;
};

struct listed {
    pthread_mutex_t lock; /* protects all below */
    pid_t caller;
    uint64_t epoch;
    int64_t until_us;                /* one second after the listing, and later after the read */
    bool awaits_stat;                /* no stat has begun to read yet */
    const struct state_file *reader; /* the stat that reads; never dereferenced, and reset by a new listing */
    GHashTable *by_variant;          /* a row's `variant` -> struct kept */
};

static void kept_free(void *kept)
{
    bytes_unref(((struct kept *)kept)->text);
    g_free(kept);
}

struct listed *listed_new(void)
{
    struct listed *l = g_new0(struct listed, 1);
    pthread_mutex_init(&l->lock, NULL);
    l->by_variant = g_hash_table_new_full(NULL, NULL, NULL, kept_free);
    return l;
}

void listed_free(struct listed *l)
{
    g_hash_table_unref(l->by_variant);
    pthread_mutex_destroy(&l->lock);
    g_free(l);
}

void listed_begin(struct state_file *f)
{
    struct listed *l = f->state->listed;
    pthread_mutex_lock(&l->lock);
    l->caller = f->question->caller;
    l->epoch = f->question->epoch;
    l->until_us = g_get_monotonic_time() + SHARE_US;
    l->awaits_stat = true;
    l->reader = NULL;
    g_hash_table_remove_all(l->by_variant);
    pthread_mutex_unlock(&l->lock);
}

/* Returns whether the question is a stat that belongs to the last listing. The caller holds the lock. */
static bool serves(const struct listed *l, const struct state_question *q)
{
    return q->for_size && q->caller != 0 && q->caller == l->caller && q->epoch == l->epoch &&
           g_get_monotonic_time() < l->until_us;
}

bool listed_must_read(struct state_file *f)
{
    struct listed *l = f->state->listed;
    pthread_mutex_lock(&l->lock);
    bool must_read = l->awaits_stat && serves(l, f->question);
    if (must_read) {
        l->awaits_stat = false;
        l->reader = f;
    }
    pthread_mutex_unlock(&l->lock);
    return must_read;
}

static void keep(struct state_file *f, int err, struct bytes *text)
{
    struct listed *l = f->state->listed;
    const struct kept kept = {err, text};
    pthread_mutex_lock(&l->lock);
    if (l->reader == f) {
        bytes_ref(text);
        g_hash_table_insert(l->by_variant, GINT_TO_POINTER(f->variant), g_memdup2(&kept, sizeof kept));
        l->until_us = g_get_monotonic_time() + SHARE_US;
    }
    pthread_mutex_unlock(&l->lock);
}

void listed_read(struct state_file *f, const struct state_row *row)
{
    struct failure own = {0};
    for (const int *variant = row->listed_with; *variant >= 0; variant++) {
        f->variant = *variant;
        row->read(f);
        struct failure failure = query_take_failure(f->query);
        g_autoptr(Bytes) text = bytes_new(f->text->str, f->text->len);
        g_string_truncate(f->text, 0);
        if (*variant == row->variant) {
            own = failure;
            f->shared_text = bytes_ref(text);
        } else {
            keep(f, failure.err, text);
        }
    }
    query_fail_with(f->query, own);
}

bool listed_answer(struct state_file *f, const struct state_row *row)
{
    struct listed *l = f->state->listed;
    pthread_mutex_lock(&l->lock);
    const struct kept *kept = g_hash_table_lookup(l->by_variant, GINT_TO_POINTER(row->variant));
    bool answers = kept && serves(l, f->question);
    if (answers) {
        query_fail_with(f->query, (struct failure){.err = kept->err}); /* a stat logs no reason */
        f->shared_text = bytes_ref(kept->text);
        g_hash_table_remove(l->by_variant, GINT_TO_POINTER(row->variant));
    }
    pthread_mutex_unlock(&l->lock);
    return answers;
}
