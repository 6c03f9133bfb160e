#include "controller/admin/confirm/review.h"

#include <string.h>
#include "fs/base/text.h"

void review_init(struct review *r, enum confirm_mode mode)
{
    *r = (struct review){.mode = mode,
            .text = g_string_new(NULL),
            .clauses = g_array_new(FALSE, FALSE, sizeof(struct clause)),
            .warnings = g_ptr_array_new_with_free_func(g_free),
            .terms = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free),
            .entities = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL),
            .keys = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL)};
}

void review_clear(struct review *r)
{
    if (!r->text)
        return;
    g_string_free(r->text, TRUE);
    g_array_unref(r->clauses);
    g_ptr_array_unref(r->warnings);
    g_hash_table_unref(r->terms);
    g_hash_table_unref(r->entities);
    g_hash_table_unref(r->keys);
    g_free(r->doubt);
    g_free(r->pinned);
    *r = (struct review){0};
}

/* `entities` tells of each whether all of it is claimed. */
void review_claim(struct review *r, const char *entity, const char *key)
{
    bool whole = !key || g_hash_table_lookup(r->entities, entity);
    g_hash_table_replace(r->entities, g_strdup(entity), GINT_TO_POINTER(whole));
    if (key)
        g_hash_table_add(r->keys, g_strconcat(entity, "\n", key, NULL));
}

/* Facts of the same name add up. */
void review_bind(struct review *r, const char *name, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    g_autofree char *fact = g_strdup_vprintf(fmt, args);
    va_end(args);
    g_autofree char *all = g_strconcat(fact, "\n", g_hash_table_lookup(r->terms, name), NULL);
    g_hash_table_replace(r->terms, g_strdup(name), g_compute_checksum_for_string(G_CHECKSUM_SHA256, all, -1));
}

static void append_clause(struct review *r, enum clause_kind kind, const char *text)
{
    g_string_append(r->text, r->text->len > 0 ? "; " : "");
    struct clause clause = {.kind = kind, .start = r->text->len};
    text_append_printable(r->text, text, strlen(text));
    clause.len = r->text->len - clause.start;
    g_array_append_val(r->clauses, clause);
}

G_GNUC_PRINTF(3, 0) static void add_clause(struct review *r, enum clause_kind kind, const char *fmt, va_list args)
{
    g_autofree char *text = g_strdup_vprintf(fmt, args);
    append_clause(r, kind, text);
}

void review_change(struct review *r, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add_clause(r, CLAUSE_CHANGE, fmt, args);
    va_end(args);
    r->changes = true;
}

void review_loss(struct review *r, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add_clause(r, CLAUSE_LOSS, fmt, args);
    va_end(args);
    r->changes = r->takes = true;
}

void review_main_change(struct review *r, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add_clause(r, CLAUSE_RESULT, fmt, args);
    va_end(args);
    r->changes = true;
}

void review_result(struct review *r, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add_clause(r, CLAUSE_RESULT, fmt, args);
    va_end(args);
}

void review_keep_warnings(struct review *r, const char *lines)
{
    g_auto(GStrv) split = g_strsplit(lines ? lines : "", "\n", -1);
    for (char **line = split; *line; line++)
        if (!g_ptr_array_find_with_equal_func(r->warnings, *line, g_str_equal, NULL))
            g_ptr_array_add(r->warnings, g_strdup(*line));
}

static bool has_clause(const struct review *r, const char *text)
{
    size_t len = strlen(text);
    for (guint i = 0; i < r->clauses->len; i++) {
        const struct clause *c = &g_array_index(r->clauses, struct clause, i);
        if (c->len == len && memcmp(r->text->str + c->start, text, len) == 0)
            return true;
    }
    return false;
}

/* A warning is worded for a write that has been made, so it is quoted as one. */
void review_tell_warnings(struct review *r)
{
    for (guint i = 0; i < r->warnings->len; i++) {
        g_autofree char *text = g_strconcat("would warn: ", r->warnings->pdata[i], NULL);
        if (!has_clause(r, r->warnings->pdata[i]))
            append_clause(r, CLAUSE_WARNING, text);
    }
    g_ptr_array_set_size(r->warnings, 0);
}

void review_pin(struct review *r, const char *value)
{
    g_free(r->pinned);
    r->pinned = g_strdup(value);
}

void review_doubt(struct review *r, const char *why)
{
    if (!r->doubt)
        r->doubt = g_strdup(why);
}

bool review_is_preview(const struct review *r)
{
    return r && !r->confirmed;
}

static bool stops(const struct review *r)
{
    if (r->confirmed)
        return review_new_term(r, r->confirmed) != NULL;
    return r->mode == CONFIRM_ALL ? r->changes : r->takes;
}

bool review_holds(struct review *r, bool refused)
{
    if (!refused && stops(r))
        r->stopped = true;
    return r->stopped;
}

bool review_needs_rehearsal(const struct review *r)
{
    return !r->confirmed && stops(r);
}

const char *review_new_term(const struct review *r, const struct review *other)
{
    const char *first = NULL;
    GHashTableIter it;
    gpointer name, digest;
    g_hash_table_iter_init(&it, r->terms);
    while (g_hash_table_iter_next(&it, &name, &digest))
        if (g_strcmp0(g_hash_table_lookup(other->terms, name), digest) != 0 && (!first || strcmp(name, first) < 0))
            first = name;
    return first;
}

bool review_same(const struct review *a, const struct review *b)
{
    return g_hash_table_size(a->terms) == g_hash_table_size(b->terms) && !review_new_term(a, b);
}

bool review_overlaps(const struct review *a, const struct review *b)
{
    GHashTableIter it;
    gpointer name, whole, other;
    g_hash_table_iter_init(&it, a->entities);
    while (g_hash_table_iter_next(&it, &name, &whole))
        if (g_hash_table_lookup_extended(b->entities, name, NULL, &other) && (whole || other))
            return true;
    g_hash_table_iter_init(&it, a->keys);
    while (g_hash_table_iter_next(&it, &name, NULL))
        if (g_hash_table_contains(b->keys, name))
            return true;
    return false;
}

size_t review_size(const struct review *r)
{
    enum { PER_ENTRY = 128 }; /* its slot, its digest and their allocations */
    GHashTable *tables[] = {r->terms, r->entities, r->keys};
    size_t size = r->text->allocated_len + r->clauses->len * sizeof(struct clause);
    for (size_t i = 0; i < G_N_ELEMENTS(tables); i++) {
        GHashTableIter it;
        gpointer name;
        g_hash_table_iter_init(&it, tables[i]);
        while (g_hash_table_iter_next(&it, &name, NULL))
            size += strlen(name) + PER_ENTRY;
    }
    return size;
}
