#include "controller/admin/record.h"

#include <string.h>
#include "controller/admin/undo.h"
#include "controller/admin/undo_script.h"
#include "controller/admin/write.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

enum {
    MAX_LIST = 3000,     /* the bytes of a list in one line, because system logs cut long lines */
    MAX_COMMAND = 60000, /* the bytes of a logged undo command, because the journal cuts longer lines */
};

struct part_steps {
    char *steps;
    struct config_write *config_write;
};

static void part_steps_free(void *item)
{
    struct part_steps *part = item;
    g_free(part->steps);
    config_write_free(part->config_write);
    g_free(part);
}

/* Adds the items as lines of the form BEFORE ITEM, ITEM AFTER. */
static void add_lines(GPtrArray *lines, const char *before, const GPtrArray *items, const char *after)
{
    for (guint i = 0; i < items->len;) {
        GString *line = g_string_new(before);
        for (size_t start = line->len; i < items->len && line->len - start < MAX_LIST; i++)
            g_string_append_printf(line, "%s%s", line->len > start ? ", " : "", (char *)items->pdata[i]);
        g_ptr_array_add(lines, g_string_free(g_string_append(line, after), FALSE));
    }
}

static void add_lines_with_names(
        GPtrArray *lines, const struct record *r, const char *before, GHashTable *names, const char *note)
{
    g_autoptr(GPtrArray) sorted = text_sorted_keys(names), heads = g_ptr_array_new_with_free_func(g_free);
    add_lines(heads, before, r->changes, note);
    for (guint i = 0; i < heads->len; i++)
        add_lines(lines, heads->pdata[i], sorted, ")");
}

static GPtrArray *describe_changes(const struct record *r, enum txn_fate fate)
{
    GPtrArray *lines = g_ptr_array_new_with_free_func(g_free);
    bool whole = fate == TXN_COMMITTED;
    GHashTable *unknown = r->applied || r->in_doubt ? r->unknown : r->done;
    if ((whole || r->applied) && g_hash_table_size(r->done) > 0)
        add_lines_with_names(lines, r, "", r->done, whole ? " (" : " in part (");
    else if (whole || r->applied)
        add_lines(lines, "", r->changes, whole ? "" : " in part");
    if (!r->in_doubt && fate != TXN_IN_DOUBT)
        return lines;
    if (g_hash_table_size(unknown) > 0)
        add_lines_with_names(lines, r, "may have ", unknown, " (the outcome is unknown for ");
    else
        add_lines(lines, "may have ", r->changes, " (the outcome is unknown)");
    return lines;
}

/* Adds a line to the summary for each detail, or one with the changed names if there are no details. */
static void summarize(const struct record *r, enum txn_fate fate)
{
    enum { MAX_NAMES = 20 };
    const char *doubt = r->in_doubt || fate == TXN_IN_DOUBT ? "may have " : "";
    const char *part = fate == TXN_COMMITTED || *doubt ? "" : " in part";
    g_autoptr(GPtrArray) names = r->details ? g_ptr_array_new() : text_sorted_keys(r->done);
    g_autofree char *list = text_list(names, MAX_NAMES);
    for (guint i = 0; i < (r->details ? r->details->len : 1); i++) {
        const char *detail = r->details ? r->details->pdata[i] : list;
        undo_script_add_to_summary(r->undo, g_strconcat(doubt, r->heading, part, *detail ? ": " : "", detail, NULL));
    }
}

static void write_record(struct record *r, enum txn_fate fate)
{
    g_autoptr(GPtrArray) lines = describe_changes(r, fate);
    g_autoptr(GString) script = g_string_new("\n");
    const char *command = strlen(r->command) <= MAX_COMMAND ? r->command : "see .state/undo";
    g_autofree char *consent = r->confirmed ? g_strdup_printf(", confirmed by user %u", (unsigned)r->confirmer) : NULL;
    for (guint i = 0; i < lines->len; i++) {
        bool last = i + 1 == lines->len;
        g_autofree char *heading = undo_comment_line(lines->pdata[i]);
        g_autofree char *line = g_strdup_printf("user %u %s%s%s%s", (unsigned)r->user, (char *)lines->pdata[i],
                consent ? consent : "", last ? "; what undoes it: " : "", last ? command : "");
        journal_record(r->events, line);
        g_string_append(script, heading);
    }
    if (lines->len == 0)
        return;
    /* Let these steps replace those of the config's previous write only if this write has certainly been applied.
     * Otherwise the older steps may still be needed. */
    bool is_certain = fate == TXN_COMMITTED && !r->in_doubt;
    for (guint i = r->parts ? r->parts->len : 0; i-- > 0;) { /* Go backwards, as each call adds at the top. */
        struct part_steps *part = r->parts->pdata[i];
        undo_script_add(r->undo, UNDO_OTHER, part->steps, is_certain ? g_steal_pointer(&part->config_write) : NULL);
    }
    undo_script_add(r->undo, r->kind, g_string_append(script, r->steps)->str,
            is_certain ? g_steal_pointer(&r->config_write) : NULL);
    if (r->first_step)
        undo_script_add(r->undo, UNDO_OTHER, r->first_step, NULL);
    if (r->alters_cluster && r->heading)
        summarize(r, fate);
    if (r->alters_cluster)
        undo_script_note_change(
                r->undo, fate == TXN_COMMITTED || r->applied ? CLUSTER_CHANGED : CLUSTER_MAY_HAVE_CHANGED);
}

static void end_record(void *record, enum txn_fate fate)
{
    struct record *r = record;
    if (r->command && (r->has_effect || r->alters_cluster))
        write_record(r, fate);
    record_forget_undo(r);
    g_free(r->heading);
    g_ptr_array_unref(r->changes);
    g_hash_table_unref(r->done);
    g_hash_table_unref(r->unknown);
    g_free(r);
}

struct record *record_begin(const struct admin *a, struct plan *plan)
{
    struct record *r = g_new(struct record, 1);
    *r = (struct record){.events = a->events,
            .undo = a->undo,
            .confirmed = a->write->review && a->write->review->confirmed,
            .confirmer = a->write->review ? a->write->review->confirmer : 0,
            .changes = g_ptr_array_new_with_free_func(g_free),
            .done = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL),
            .unknown = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL)};
    plan->record = r;
    plan_on_end(plan, end_record, r);
    return r;
}

void record_name(struct plan *plan, const char *name)
{
    if (plan->record && name)
        g_hash_table_add(plan->record->done, g_strdup(name));
}

void record_detail(struct plan *plan, const char *fmt, ...)
{
    va_list args;
    if (!plan->record->details)
        plan->record->details = g_ptr_array_new_with_free_func(g_free);
    va_start(args, fmt);
    g_ptr_array_add(plan->record->details, g_strdup_vprintf(fmt, args));
    va_end(args);
}

void record_add_part(struct plan *plan, const char *topic, struct record *part)
{
    struct record *r = plan->record;
    if (!part->command)
        return;
    for (guint i = 0; part->details && i < part->details->len; i++)
        record_detail(plan, "%s: %s", topic, (char *)part->details->pdata[i]);
    if (!r->command || strlen(r->command) <= MAX_COMMAND)
        undo_add(plan, part->command, "");
    if (!r->parts)
        r->parts = g_ptr_array_new_with_free_func(part_steps_free);
    const struct part_steps steps = {
            g_strdup_printf("# topic %s\n%s", topic, part->steps), g_steal_pointer(&part->config_write)};
    g_ptr_array_add(r->parts, g_memdup2(&steps, sizeof steps));
}

void record_forget_undo(struct record *r)
{
    g_clear_pointer(&r->details, g_ptr_array_unref);
    g_clear_pointer(&r->parts, g_ptr_array_unref);
    g_clear_pointer(&r->command, g_free);
    g_clear_pointer(&r->steps, g_free);
    g_clear_pointer(&r->first_step, g_free);
    g_clear_pointer(&r->config_write, config_write_free);
}

static char *change_text(enum op_type type, const char *path)
{
    static const char *const verbs[] = {[OP_CREATE] = "created", [OP_SET] = "changed", [OP_DELETE] = "removed"};
    return g_strdup_printf("%s %s", verbs[type], path);
}

void record_close(const struct request *request, struct plan *plan)
{
    struct record *r = plan->record;
    const char *path = request->new_path ? request->new_path : request->path;
    bool creates = request->type == REQ_CREATE || request->type == REQ_MKDIR;
    bool waits = plan->type == PLAN_TXN && !plan->carried_out;
    if (!r)
        return;
    r->user = request->user;
    /* Record a removal even if there is nothing to undo. For example, it can cancel moves that have not begun. */
    r->has_effect |= request->type == REQ_UNLINK;
    enum op_type type = creates ? OP_CREATE : OP_SET;
    if (request->type == REQ_UNLINK || request->type == REQ_RMDIR)
        type = OP_DELETE;
    if (type != OP_DELETE && path_child_of(path, "/admin/delete_topics"))
        r->heading = g_strconcat("deleted topic ", path_name(path), NULL);
    else
        r->heading =
                strcmp(path, "/admin/delete_topics") == 0 ? g_strdup("deleted topics") : change_text(type, path + 1);
    if (r->sent || !waits)
        g_ptr_array_add(r->changes, change_text(type, path));
    if (creates) { /* Do not list a name that the logged path already ends with. */
        g_hash_table_remove(r->done, path_name(path));
        g_hash_table_remove(r->unknown, path_name(path));
    }
    for (size_t i = 0; waits && i < plan->txn->n_ops; i++) {
        const struct op *op = &plan->txn->ops[i];
        if (op->type != OP_CHECK && (i == 0 || !(op->flags & CREATE_SEQUENTIAL)))
            g_ptr_array_add(r->changes, change_text(op->type, op->path));
    }
    plan->record = NULL;
    if (!waits)
        completions_run(&plan->completions, plan->type == PLAN_TXN ? TXN_COMMITTED : TXN_NOT_COMMITTED);
}
