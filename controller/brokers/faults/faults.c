#include "controller/brokers/faults/faults.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include "controller/kafka/json.h"
#include "fs/base/text.h"

enum { MAX_LINES = 1000 };
#define HITS "# hits "

struct counted_line {
    FaultLine *line;
    uint64_t passed, hits;
    bool removes, was_read; /* It was written with a leading `-`, or with its hits. */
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

static GArray *lines_new(void)
{
    GArray *lines = g_array_new(FALSE, FALSE, sizeof(struct counted_line));
    g_array_set_clear_func(lines, counted_line_clear);
    return lines;
}

struct faults *faults_new(GArray *served)
{
    struct faults *f = g_new0(struct faults, 1);
    f->served = served;
    f->observers = g_array_new(FALSE, FALSE, sizeof(struct observer));
    f->lines = lines_new();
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
    bool needs_described = q->described && line->effect == FAULT_ERROR;
    return is_named && (line->broker < 0 || line->broker == q->broker) &&
           fault_pattern_matches(line->client, q->client) &&
           (needs_described ? q->described->len > 0 && matches_any(line->topic, q->described)
                            : matches_any(line->topic, q->topics)) &&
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

bool faults_have_text(struct faults *f, const char *text)
{
    bool found = false;
    pthread_mutex_lock(&f->lock);
    for (guint i = 0; i < f->lines->len; i++)
        found |= strcmp(g_array_index(f->lines, struct counted_line, i).line->text, text) == 0;
    pthread_mutex_unlock(&f->lock);
    return found;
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

/* ---- the file ---- */

void faults_print(struct faults *f, GString *out)
{
    pthread_mutex_lock(&f->lock);
    for (guint i = 0; i < f->lines->len; i++) {
        const struct counted_line *c = &g_array_index(f->lines, struct counted_line, i);
        g_string_append_printf(out, "%s " HITS "%" G_GUINT64_FORMAT "\n", c->line->text, c->hits);
    }
    pthread_mutex_unlock(&f->lock);
}

/* The line `none` sets `*replaces`, and drops the lines before it. */
static bool parse_lines(const struct faults *f, const char *text, const struct brokers_port *brokers, GArray *written,
        bool *replaces, char **ret_why)
{
    g_autofree char *copy = g_strdup(text);
    for (char *rest = copy, *line; (line = strsep(&rest, "\n"));) {
        struct counted_line c = {.was_read = strstr(line, HITS) != NULL};
        g_autofree char *why = NULL;
        for (char *hash = line; (hash = strchr(hash, '#')); hash++)
            if (hash == line || g_ascii_isspace(hash[-1])) {
                *hash = '\0';
                break;
            }
        if (strcmp(g_strstrip(line), "none") == 0) {
            *replaces = true;
            g_array_set_size(written, 0);
            continue;
        }
        if (!*line)
            continue;
        c.removes = *line == '-';
        c.line = fault_line_parse(line + c.removes, f->served, &why);
        if (!c.line)
            return json_fail(ret_why, "\"%s\": %s", text_clip(line), why);
        g_array_append_val(written, c);
        if (written->len > MAX_LINES)
            return json_fail(ret_why, "the file may have at most %d lines", MAX_LINES);
        if (c.line->broker >= 0 && brokers->inspect(brokers->ctx, c.line->broker, NULL, NULL) == ENOENT)
            return json_fail(ret_why, "\"%s\": the cluster has no broker %d", text_clip(line), c.line->broker);
    }
    return true;
}

/* Moves the first line with this text out of `lines`, and returns whether there was one. */
static bool take_line(GArray *lines, const char *text, struct counted_line *ret)
{
    for (guint i = 0; i < lines->len; i++)
        if (strcmp(g_array_index(lines, struct counted_line, i).line->text, text) == 0) {
            *ret = g_array_index(lines, struct counted_line, i);
            fault_line_ref(ret->line);
            g_array_remove_index(lines, i);
            return true;
        }
    return false;
}

/* A line that is among the `replaced` ones stays the same object, so the requests that it holds go on waiting. */
static bool apply_line(const struct counted_line *written, GArray *lines, GArray *replaced, char **ret_why)
{
    struct counted_line c;
    if (written->removes) {
        if (!take_line(lines, written->line->text, &c))
            return json_fail(ret_why, "there is no line \"%s\" to remove: use >> with a line that the file shows",
                    text_clip(written->line->text));
        fault_line_unref(c.line);
        return true;
    }
    if (!take_line(replaced, written->line->text, &c))
        c = (struct counted_line){.line = fault_line_ref(written->line)};
    if (!written->was_read)
        c.passed = c.hits = 0;
    g_array_append_val(lines, c);
    return lines->len <= MAX_LINES || json_fail(ret_why, "the file may have at most %d lines", MAX_LINES);
}

bool faults_write(struct faults *f, const char *text, bool replaces, const struct brokers_port *brokers, char **ret_why)
{
    g_autoptr(GArray) written = lines_new(), lines = lines_new(), replaced = lines_new();
    bool is_good = parse_lines(f, text, brokers, written, &replaces, ret_why);
    pthread_mutex_lock(&f->lock);
    g_array_append_vals(replaces ? replaced : lines, f->lines->data, f->lines->len);
    for (guint i = 0; i < f->lines->len; i++)
        fault_line_ref(g_array_index(f->lines, struct counted_line, i).line);
    for (guint i = 0; is_good && i < written->len; i++)
        is_good = apply_line(&g_array_index(written, struct counted_line, i), lines, replaced, ret_why);
    if (is_good) {
        g_array_unref(f->lines);
        f->lines = g_steal_pointer(&lines);
        atomic_store(&f->has_lines, f->lines->len > 0);
    }
    pthread_mutex_unlock(&f->lock);
    return is_good;
}

void faults_announce(struct faults *f, gen_t gen)
{
    for (guint i = 0; i < f->observers->len; i++) {
        const struct observer *o = &g_array_index(f->observers, struct observer, i);
        o->changed(o->arg, gen);
    }
}
