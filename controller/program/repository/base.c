#include "controller/program/repository/base.h"

#include <string.h>
#include "controller/program/repository/parse.h"
#include "fs/base/text.h"

/* Complains if the base has topics.json or access/, and the directory does not. */
static void check_halves(const struct repository *base, const struct repository *r, struct complaints *c)
{
    if (base->has_topics && !r->has_topics)
        complain(c, NULL,
                "the base has " TOPICS_FILE ", but %s does not, so the topics would stay as they are. "
                "Restore the file, or leave out --base to stop managing them",
                r->directory);
    if (base->has_access && !r->has_access)
        complain(c, NULL,
                "the base has " ACCESS_DIRECTORY "/, but %s does not, so the quotas and ACLs would stay. To "
                "remove them all, commit the empty file " ACCESS_DIRECTORY "/" KEEP_FILE ". To stop managing them, "
                "leave out --base",
                r->directory);
}

void base_read(struct base *b, const char *directory, const struct comparison_scope *s, struct complaints *c)
{
    __attribute__((cleanup(complaints_clear))) struct complaints faults = {0};
    __attribute__((cleanup(repository_clear))) struct repository r;
    repository_open(&r, directory, &faults);
    if (!r.has_topics && !r.has_access)
        complain(&faults, NULL, "%s has neither " TOPICS_FILE " nor " ACCESS_DIRECTORY "/", directory);
    g_autoptr(GHashTable) definitions = repository_parse(&r, s->admin->mirror, &faults);
    check_halves(&r, s->repository, c);
    b->is_invalid = faults.errors > 0;
    if (!b->is_invalid) {
        b->definitions = g_steal_pointer(&definitions);
        return;
    }
    g_autoptr(GPtrArray) lines = complaints_take(&faults);
    guint first = 0;
    while (first + 1 < lines->len && g_str_has_prefix(lines->pdata[first], "warning: "))
        first++;
    complaints_warn(c, NULL, "every change is risky, because the base is invalid: %s", (char *)lines->pdata[first]);
}

void base_clear(struct base *b)
{
    g_clear_pointer(&b->definitions, g_hash_table_unref);
}

void base_check_configs(const struct base *b, GHashTable *wanted, GHashTable *current, struct complaints *c)
{
    g_autoptr(GPtrArray) paths = text_sorted_keys(wanted);
    for (guint i = 0; b->definitions && i < paths->len; i++) {
        const struct definition *now = g_hash_table_lookup(current, paths->pdata[i]);
        g_autofree char *keys = unmanaged_overrides(now, g_hash_table_lookup(wanted, paths->pdata[i]));
        if (keys && has_overrides(g_hash_table_lookup(b->definitions, now->path)))
            complain(c, now->label,
                    "the field \"config\" is gone, so the cluster would keep %s. To remove the "
                    "overrides, write \"config\":{}",
                    keys);
    }
}

/* Returns why the change is risky, or NULL if the cluster has the base's value. It quotes nothing from the base. */
static const char *find_risk(const struct base *b, const struct dialect *dialect, const struct difference *d)
{
    if (b->is_invalid)
        return "the base is invalid, so this may revert another change";
    const struct definition *found = g_hash_table_lookup(b->definitions, d->subject->path);
    if (found && found->deletes && !d->old)
        return "the base has deleted this topic, and its messages do not come back";
    if (!found || found->deletes)
        return d->old ? "drift: the cluster has this, but the base does not" : NULL;
    g_autoptr(GHashTable) no_overrides = g_hash_table_new(g_str_hash, g_str_equal);
    struct definition previous = *found;
    if (previous.type == DEFINES_TOPIC && !previous.config)
        previous.config = no_overrides;
    if (!definitions_differ(dialect, d->old, &previous))
        return NULL;
    return d->old ? "drift: the cluster's value is not that of the base"
                  : "drift: the base has this, but the cluster does not";
}

void base_mark_drift(const struct base *b, const struct dialect *dialect, GPtrArray *differences)
{
    if (!b->definitions && !b->is_invalid)
        return;
    for (guint i = 0; i < differences->len; i++) {
        struct difference *d = differences->pdata[i];
        const char *risk = d->kind == KIND_MANUAL ? NULL : find_risk(b, dialect, d);
        if (!risk)
            continue;
        g_autofree char *effect = d->effect;
        d->effect = g_strconcat(risk, "; ", effect, NULL);
        d->kind = KIND_RISKY;
    }
    differences_sort_by_kind(differences);
}
