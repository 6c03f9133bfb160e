#include "controller/admin/confirm/review.h"

#include <string.h>
#include "fs/base/text.h"

void review_init(struct review *r, enum confirm_mode mode)
{
    *r = (struct review){.mode = mode,
            .text = g_string_new(NULL),
            .terms = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free),
            .entities = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL),
            .keys = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL)};
}

void review_clear(struct review *r)
{
    if (!r->text)
        return;
    g_string_free(r->text, TRUE);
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

G_GNUC_PRINTF(2, 0) static void add_clause(struct review *r, const char *fmt, va_list args)
{
    g_autofree char *clause = g_strdup_vprintf(fmt, args);
    g_string_append(r->text, r->text->len > 0 ? "; " : "");
    text_append_printable(r->text, clause, strlen(clause));
    r->changes = true;
}

void review_change(struct review *r, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add_clause(r, fmt, args);
    va_end(args);
}

void review_loss(struct review *r, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add_clause(r, fmt, args);
    va_end(args);
    r->takes = true;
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
    size_t size = r->text->allocated_len;
    for (size_t i = 0; i < G_N_ELEMENTS(tables); i++) {
        GHashTableIter it;
        gpointer name;
        g_hash_table_iter_init(&it, tables[i]);
        while (g_hash_table_iter_next(&it, &name, NULL))
            size += strlen(name) + PER_ENTRY;
    }
    return size;
}
