#include "controller/admin/confirm/summary.h"

/* A long list of names must leave room for the other clauses. */
enum { CLAUSE_CHARACTERS = 330, RESULT_CHARACTERS = 160 };

struct selection {
    const struct review *review;
    GPtrArray *shown;           /* char*, by the index of the clause; NULL: it is left out */
    guint next[N_CLAUSE_KINDS]; /* the index from which a kind has not been shown */
    glong room;
};

static const struct clause *clause_at(const struct review *r, guint i)
{
    return &g_array_index(r->clauses, struct clause, i);
}

static char *clipped(const struct review *r, const struct clause *c)
{
    const char *text = r->text->str + c->start;
    glong limit = CLAUSE_CHARACTERS;
    if (c->kind == CLAUSE_RESULT)
        limit = RESULT_CHARACTERS;
    if (g_utf8_strlen(text, (gssize)c->len) <= limit)
        return g_strndup(text, c->len);
    g_autofree char *start = g_utf8_substring(text, 0, limit);
    return g_strconcat(start, "...", NULL);
}

/* False: there is no further clause of this kind, or no room for it. */
static bool show_next(struct selection *s, enum clause_kind kind)
{
    guint *i = &s->next[kind];
    while (*i < s->shown->len && clause_at(s->review, *i)->kind != kind)
        ++*i;
    if (*i == s->shown->len)
        return false;
    g_autofree char *text = clipped(s->review, clause_at(s->review, *i));
    glong needed = g_utf8_strlen(text, -1) + 2;
    if (needed > s->room)
        return false;
    s->room -= needed;
    s->shown->pdata[(*i)++] = g_steal_pointer(&text);
    return true;
}

/* The important kinds take turns, so that many losses cannot hide the one warning, nor the other way round. */
static void select_clauses(struct selection *s)
{
    for (bool more = true; more;) {
        more = show_next(s, CLAUSE_LOSS);
        more |= show_next(s, CLAUSE_WARNING);
        more |= show_next(s, CLAUSE_RESULT);
    }
    while (show_next(s, CLAUSE_CHANGE))
        continue;
}

char *review_summary(const struct review *r)
{
    if (g_utf8_strlen(r->text->str, -1) <= SUMMARY_CHARACTERS)
        return NULL;
    g_autoptr(GPtrArray) shown = g_ptr_array_new_with_free_func(g_free);
    g_ptr_array_set_size(shown, (gint)r->clauses->len);
    select_clauses(&(struct selection){.review = r, .shown = shown, .room = SUMMARY_CHARACTERS});
    GString *text = g_string_new(NULL);
    guint left_out[N_CLAUSE_KINDS] = {0};
    for (guint i = 0; i < shown->len; i++) {
        if (shown->pdata[i])
            g_string_append_printf(text, "%s%s", text->len > 0 ? "; " : "", (char *)shown->pdata[i]);
        else
            left_out[clause_at(r, i)->kind]++;
    }
    guint losses = left_out[CLAUSE_LOSS], warnings = left_out[CLAUSE_WARNING];
    if (losses > 0)
        g_string_append_printf(text, "; %u more loss%s", losses, losses == 1 ? "" : "es");
    if (warnings > 0)
        g_string_append_printf(text, "; %u more warning%s", warnings, warnings == 1 ? "" : "s");
    if (!g_str_has_suffix(text->str, "..."))
        g_string_append(text, "...");
    return g_string_free(text, FALSE);
}
