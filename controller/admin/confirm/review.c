#include "controller/admin/confirm/review.h"

#include <string.h>
#include "fs/base/text.h"

void review_init(struct review *r, enum confirm_mode mode)
{
    *r = (struct review){.mode = mode,
            .text = g_string_new(NULL),
            .line_ends = g_array_new(FALSE, FALSE, sizeof(size_t)),
            .clauses = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL),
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
    g_array_unref(r->line_ends);
    g_hash_table_unref(r->clauses);
    g_ptr_array_unref(r->warnings);
    g_hash_table_unref(r->terms);
    g_hash_table_unref(r->entities);
    g_hash_table_unref(r->keys);
    g_free(r->doubt);
    g_free(r->pinned);
    g_free(r->series);
    g_free(r->sequel);
    *r = (struct review){0};
}

/* The entity's value in `r->entities` is true if the request writes the whole entity, and not only some keys. */
void review_claim(struct review *r, const char *entity, const char *key)
{
    bool whole = !key || g_hash_table_lookup(r->entities, entity);
    g_hash_table_replace(r->entities, g_strdup(entity), GINT_TO_POINTER(whole));
    if (key)
        g_hash_table_add(r->keys, g_strconcat(entity, "\n", key, NULL));
}

/* Several facts under the same name are combined into one digest. */
void review_bind(struct review *r, const char *name, const char *fmt, ...)
{
    va_list args;
    if (!r)
        return;
    va_start(args, fmt);
    g_autofree char *fact = g_strdup_vprintf(fmt, args);
    va_end(args);
    g_autofree char *all = g_strconcat(fact, "\n", g_hash_table_lookup(r->terms, name), NULL);
    g_hash_table_replace(r->terms, g_strdup(name), g_compute_checksum_for_string(G_CHECKSUM_SHA256, all, -1));
}

static void append_clause(struct review *r, const char *text)
{
    g_string_append(r->text, r->text->len > 0 ? "; " : "");
    size_t start = r->text->len;
    text_append_printable(r->text, text, strlen(text));
    g_hash_table_add(r->clauses, g_strdup(r->text->str + start));
}

G_GNUC_PRINTF(2, 0) static void add_clause(struct review *r, const char *fmt, va_list args)
{
    g_autofree char *text = g_strdup_vprintf(fmt, args);
    append_clause(r, text);
}

void review_change(struct review *r, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add_clause(r, fmt, args);
    va_end(args);
    r->changes = true;
}

void review_loss(struct review *r, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add_clause(r, fmt, args);
    va_end(args);
    r->changes = r->takes = true;
}

void review_risk(struct review *r, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    g_ptr_array_add(r->warnings, g_strdup_vprintf(fmt, args));
    va_end(args);
    r->is_risky = true;
}

void review_lead(struct review *r, const char *fmt, ...)
{
    g_autofree char *rest = g_strdup(r->text->str);
    va_list args;
    g_string_truncate(r->text, 0);
    va_start(args, fmt);
    add_clause(r, fmt, args);
    va_end(args);
    if (*rest)
        g_string_append_printf(r->text, "; %s", rest);
}

void review_result(struct review *r, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add_clause(r, fmt, args);
    va_end(args);
}

void review_line(struct review *r, const char *fmt, ...)
{
    va_list args;
    g_array_append_val(r->line_ends, r->text->len);
    va_start(args, fmt);
    add_clause(r, fmt, args);
    va_end(args);
}

void review_keep_warnings(struct review *r, const char *lines)
{
    g_auto(GStrv) split = g_strsplit(lines ? lines : "", "\n", -1);
    for (char **line = split; *line; line++)
        if (!g_ptr_array_find_with_equal_func(r->warnings, *line, g_str_equal, NULL))
            g_ptr_array_add(r->warnings, g_strdup(*line));
}

/* A warning is worded as if the write had been made, so it gets the prefix "would warn". */
void review_tell_warnings(struct review *r)
{
    for (guint i = 0; i < r->warnings->len; i++) {
        g_autofree char *text = g_strconcat("would warn: ", r->warnings->pdata[i], NULL);
        if (!g_hash_table_contains(r->clauses, r->warnings->pdata[i]))
            append_clause(r, text);
    }
    g_ptr_array_set_size(r->warnings, 0);
}

/* Each warning gets its own line and is cut out of `effect`. A warning that is the first clause stays where it is. */
void review_append_question(const struct review *r, const char *effect, GString *out)
{
    g_autoptr(GString) lines = g_string_new(effect), warnings = g_string_new(NULL);
    for (guint i = 0; i < r->line_ends->len; i++)
        lines->str[g_array_index(r->line_ends, size_t, i)] = '\n';
    for (guint i = 0; i < r->warnings->len; i++) {
        const char *warning = r->warnings->pdata[i];
        g_autofree char *clause = g_strconcat("; ", warning, NULL);
        bool is_clause = g_hash_table_contains(r->clauses, warning);
        if (is_clause && g_string_replace(lines, clause, "", 1) == 0)
            continue;
        g_string_append(warnings, "would warn: ");
        text_append_printable(warnings, warning, strlen(warning));
        g_string_append_c(warnings, '\n');
    }
    g_string_append_printf(out, "%s\n%s", lines->str, warnings->str);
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

/* Stores only digests, because the name of a series of similar writes can contain a secret value. */
void review_series(struct review *r, const char *series, const char *sequel)
{
    g_clear_pointer(&r->series, g_free);
    g_clear_pointer(&r->sequel, g_free);
    if (series)
        r->series = g_compute_checksum_for_string(G_CHECKSUM_SHA256, series, -1);
    if (sequel)
        r->sequel = g_compute_checksum_for_string(G_CHECKSUM_SHA256, sequel, -1);
}

char *review_partition_series(const char *topic)
{
    return g_strconcat("the partitions of ", topic, NULL);
}

char *review_partitions(const GPtrArray *names, guint max)
{
    if (max == 0)
        return g_strdup_printf("%u partition%s", names->len, names->len == 1 ? "" : "s");
    return text_list(names, max);
}

bool review_is_preview(const struct review *r)
{
    return r && !r->confirmed && r->mode != CONFIRM_NONE;
}

static bool should_stop(const struct review *r)
{
    if (r->confirmed)
        return review_new_term(r, r->confirmed) != NULL;
    return r->mode == CONFIRM_ALL ? r->changes : r->mode == CONFIRM_LOSSES && r->takes;
}

bool review_holds(struct review *r, bool refused)
{
    if (!refused && should_stop(r))
        r->stopped = true;
    return r->stopped;
}

bool review_is_about_to_hold(const struct review *r)
{
    return !r->confirmed && should_stop(r);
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

bool review_has_term(const struct review *r, const char *name)
{
    return r && g_hash_table_contains(r->terms, name);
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
    enum { PER_ENTRY = 128 }; /* The table's slot, the digest, and the overhead of their allocations. */
    GHashTable *tables[] = {r->clauses, r->terms, r->entities, r->keys};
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
