#include "controller/namespace/record.h"

#include <string.h>
#include "controller/admin/lookup.h"
#include "controller/admin/undo.h"
#include "controller/namespace/deletion_marks.h"
#include "controller/namespace/live_rules.h"
#include "controller/namespace/policy.h"
#include "controller/namespace/schema.h"
#include "fs/base/text.h"

#define MAX_SHOWN 4096    /* bytes of a plain value */
#define MAX_COMMAND 60000 /* the journal cuts longer lines */

/* A node before or after an edit. */
struct side {
    bool exists, directory;
    const struct bytes *data;
};

/* A command that produces the data as the mount shows it, and redirects it. */
static char *emit(const char *path, const char *name, struct side s, bool raw, const char *redirection)
{
    g_autoptr(GString) text = g_string_new_len(s.data->data, s.data->len);
    g_autofree char *file = g_strconcat(name, s.directory ? "/.data" : "", NULL);
    if (!raw && kafka_format(NULL, path) != FORMAT_OPAQUE)
        g_string_append_c(text, '\n');
    return undo_write_command(text->str, text->len, redirection, file);
}

static char *restoring(const char *path, const char *name, struct side old, struct side now, bool raw)
{
    g_autofree char *word = text_shell_word(name), *write = old.data ? emit(path, name, old, raw, ">") : NULL;
    if (!old.exists)
        return g_strdup_printf("%s %s", now.directory ? "rmdir" : "rm", word);
    if (!now.exists && old.directory)
        return g_strconcat("mkdir ", word, write ? " && " : "", write, NULL);
    return write ? g_steal_pointer(&write) : g_strdup_printf("rm %s/.data", word);
}

static char *unchanged(const char *path, const char *name, struct side old, struct side now, bool raw)
{
    g_autofree char *word = text_shell_word(name);
    if (now.data)
        return emit(path, name, now, raw, "| cmp -s -");
    if (now.exists && !old.exists)
        return g_strdup_printf("[ -d %s ] && [ -z \"$(ls -A %s)\" ]", word, word);
    return g_strdup_printf("[ ! -e %s%s ]", word, now.exists ? "/.data" : "");
}

static const char *why_impossible(const struct op *op, const struct bytes *old, bool ephemeral, bool raw)
{
    if (ephemeral)
        return "the node was ephemeral";
    if (op->flags & CREATE_SEQUENTIAL || marked_topic(op->path) || (!raw && !live_rules_is_foreign(op->path)))
        return "Kafka may have acted on it";
    if (old && (old == &bytes_denied || kafka_sensitive(NULL, op->path)))
        return "the old value may hold secrets";
    if (old && old->len > MAX_SHOWN)
        return "the old value is too long to record";
    if (strstr(op->path, "/%") || strstr(op->path, "/.data") || strstr(op->path, "/.state"))
        return "the mount may show this name encoded";
    return NULL;
}

static void undo_op(struct mirror *m, const struct op *op, bool raw, struct plan *plan)
{
    mirror_rdlock(m);
    const struct znode *n = mirror_find(m, op->path);
    g_autoptr(Bytes) data = n ? bytes_ref(znode_data(n)) : NULL;
    struct side old = {n != NULL, n && znode_is_directory(n), data};
    bool ephemeral = n && znode_stat(n)->ephemeral_owner != 0;
    mirror_unlock(m);
    struct side now = {
            op->type != OP_DELETE, old.directory || !op->data || kafka_always_directory(NULL, op->path), op->data};
    const char *impossible = why_impossible(op, data, ephemeral, raw);
    if (impossible) {
        bool shown = data && data->len > 0 && data->len <= MAX_SHOWN && !kafka_sensitive(NULL, op->path);
        undo_comment(plan, NULL, "%s%s%s", impossible, shown ? "; old value: " : "", shown ? data->data : "");
        return;
    }
    g_autofree char *name = g_strconcat(g_ascii_isalnum(op->path[1]) ? "" : "./", op->path + 1, NULL);
    g_autofree char *command = restoring(op->path, name, old, now, raw);
    if (!live_rules_is_foreign(op->path) || (op->data && op->data->len > MAX_SHOWN)) {
        undo_comment(plan, command, "this script cannot tell whether it is safe");
        return;
    }
    g_autofree char *condition = unchanged(op->path, name, old, now, raw);
    undo_step(plan, condition, command);
}

void record_plain_undo(struct mirror *m, bool raw, struct plan *plan)
{
    for (size_t i = plan->txn->n_ops; i-- > 0;)
        if (plan->txn->ops[i].type != OP_CHECK)
            undo_op(m, &plan->txn->ops[i], raw, plan);
}

void record_finish(const struct request *r, struct plan *plan)
{
    static const char *const verbs[] = {[OP_CREATE] = "created", [OP_SET] = "changed", [OP_DELETE] = "removed"};
    g_autoptr(GString) what = g_string_new(NULL);
    for (size_t i = 0; plan->txn && i < plan->txn->n_ops; i++) {
        const struct op *op = &plan->txn->ops[i];
        if (op->type != OP_CHECK && (i == 0 || !(op->flags & CREATE_SEQUENTIAL)))
            g_string_append_printf(what, "%s%s %s", what->len > 0 ? ", " : "", verbs[op->type], op->path);
    }
    if (what->len == 0) { /* the executor has done the work itself */
        enum op_type type = r->type == REQ_UNLINK                           ? OP_DELETE
                            : r->type == REQ_CREATE || r->type == REQ_MKDIR ? OP_CREATE
                                                                            : OP_SET;
        g_string_printf(what, "%s %s", verbs[type], r->new_path ? r->new_path : r->path);
    }
    g_autofree char *command = plan->record, *steps = plan->undo, *heading = undo_comment_line(what->str);
    plan->record = g_strdup_printf("user %u %s; what undoes it: %s", (unsigned)r->user, what->str,
            strlen(command) <= MAX_COMMAND ? command : "see .state/undo");
    plan->undo = g_strconcat("\n", heading, steps, NULL);
}
