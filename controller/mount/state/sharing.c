#include "controller/mount/state/sharing.h"

#include <string.h>
#include "controller/mount/state/listed.h"

static void join_fetch(struct state_file *f, const char *key)
{
    f->fetch = fetch_join(f->query, key, f->broker);
    f->has_turn = fetch_must_read(f->fetch);
}

/* The texts of a large cluster have megabytes, so all readers get the same copy. */
static void read_all(struct state_file *f, const struct state_row *row)
{
    const int32_t own = f->broker;
    if (row->listed_with && listed_must_read(f)) {
        join_fetch(f, NULL);
        listed_read(f, row);
        return;
    }
    join_fetch(f, row->below ? NULL : row->pattern);
    if (row->below) {
        row->read(f);
        return;
    }
    while (f->has_turn && fetch_next(f->fetch, &f->broker)) {
        row->read(f);
        fetch_answer(f->fetch, f->query, f->text);
        g_string_truncate(f->text, 0);
    }
    f->broker = own;
    f->shared_text = fetch_result(f->fetch, f->query, own);
}

/* ---- series ---- */

/* NULL: the path names none, but its directory. */
static const char *item_of(const struct state_file *f, const struct state_row *row)
{
    if (!row->below)
        return f->group ? f->group : f->topic;
    guint depth = strchr(row->below, '/') ? 2 : 1;
    return f->n == depth ? f->names[depth - 1] : NULL;
}

static const char *kind_of_series(struct state_file *f, const struct state_row *row)
{
    return query_format(f->query, "%s %d %s", row->pattern, f->broker, f->n == 2 ? f->names[0] : "");
}

/* It has its own query, so that its responses are freed and its turn ends before any single read. */
static void sweep(struct state_file *f, const struct state_row *row)
{
    struct query query;
    struct state_file all;
    query_init(&query, f->query->readers, f->query->path);
    state_file_init(&all, f->state, f->question, &query);
    if (f->query->warnings)
        query_keep_warnings(&query);
    all.variant = f->variant;
    all.broker = f->broker;
    all.file = f->file;
    all.names = f->names;
    all.n = f->n;
    all.step = f->step;
    join_fetch(&all, NULL);
    row->sweep(&all);
    series_end_sweep(&f->step);
    state_file_clear(&all);
}

static void read_in_series(struct state_file *f, const struct state_row *row)
{
    f->step = series_enter(f->query, kind_of_series(f, row), item_of(f, row));
    if (f->step.texts)
        sweep(f, row);
    if (!series_answer(&f->step, f->query, f->text)) {
        row->read(f);
        series_end_single(&f->step);
    } else if (row->below && f->query->failure.err == 0) {
        state_file(&f->content, g_strdup(f->text->str));
    }
    if (f->question->query == STATE_READ && !f->question->for_size)
        note_read(f, row);
}

void read_or_share(struct state_file *f, const struct state_row *row)
{
    bool is_remote = f->query->kind.remote_brokers;
    if (is_remote && row->reads_all && f->question->query == STATE_READ)
        read_all(f, row);
    else if ((is_remote || row->sweeps_hosted) && row->sweep && item_of(f, row))
        read_in_series(f, row);
    else
        row->read(f);
}

bool find_swept_text(struct state_file *f, const struct state_row *row)
{
    return row->sweep && !row->below && series_peek(f->query, kind_of_series(f, row), item_of(f, row), f->text);
}

void note_read(struct state_file *f, const struct state_row *row)
{
    if (row->sweep && item_of(f, row))
        series_discard(f->query->readers, kind_of_series(f, row), item_of(f, row));
}
