#include "controller/mount/namespace/plain_edit.h"

#include <string.h>
#include "controller/kafka/lookup.h"
#include "controller/admin/last_reads.h"
#include "controller/admin/record.h"
#include "controller/admin/runner.h"
#include "controller/admin/undo.h"
#include "controller/mount/namespace/deletion_marks.h"
#include "controller/mount/namespace/live_rules.h"
#include "controller/mount/namespace/password_text.h"
#include "controller/mount/namespace/polled_rules.h"
#include "controller/mount/namespace/paths.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

#define MAX_SHOWN 4096 /* the most bytes of a value that the undo script includes */

/* A node before or after an edit. */
struct side {
    bool exists, directory;
    const struct bytes *data;
};

/* Returns a shell command that prints the data as the mount shows it, followed by `redirection` and the file's name. */
static char *data_command(const char *path, const char *name, struct side s, bool raw, const char *redirection)
{
    g_autoptr(GString) text = g_string_new_len(s.data->data, s.data->len);
    g_autofree char *file = g_strconcat(name, s.directory ? "/.data" : "", NULL);
    if (!raw && path_row_of(path)->format != FORMAT_OPAQUE)
        g_string_append_c(text, '\n');
    return undo_write_command(text->str, text->len, redirection, file);
}

static char *restore_command(const char *path, const char *name, struct side old, struct side now, bool raw)
{
    g_autofree char *word = text_shell_word(name), *write = old.data ? data_command(path, name, old, raw, ">") : NULL;
    if (!old.exists)
        return g_strdup_printf("%s %s", now.directory ? "rmdir" : "rm", word);
    if (!now.exists && old.directory)
        return g_strconcat("mkdir ", word, write ? " && " : "", write, NULL);
    return write ? g_steal_pointer(&write) : g_strdup_printf("rm %s/.data", word);
}

static char *unchanged_condition(const char *path, const char *name, struct side old, struct side now, bool raw)
{
    g_autofree char *word = text_shell_word(name);
    if (now.data) {
        g_autofree char *compare = data_command(path, name, now, raw, "| cmp -s -");
        return g_strdup_printf("%s || cmp_failed %s%s", compare, word, now.directory ? "/.data" : "");
    }
    if (now.exists && !old.exists)
        return g_strdup_printf("empty_directory %s", word);
    return g_strdup_printf("absent %s%s", word, now.exists ? "/.data" : "");
}

static bool has_password(const struct bytes *data)
{
    return data && password_is_in(data->data, data->len);
}

static bool may_show(const char *path, const struct bytes *data)
{
    return data && data->len > 0 && !path_has(path, PATH_SECRET) && !has_password(data);
}

static const char *why_undo_is_impossible(const struct op *op, const struct bytes *old, bool ephemeral, bool raw)
{
    if (ephemeral)
        return "the node was ephemeral";
    if (op->flags & CREATE_SEQUENTIAL || marked_topic(op->path) || (!raw && !live_rules_is_foreign(op->path)))
        return "Kafka may have acted on it";
    if (old && (old == &bytes_denied || path_has(op->path, PATH_SECRET)))
        return "the old value may hold secrets";
    if (has_password(old) || has_password(op->data))
        return "the value holds a password";
    if (old && old->len > MAX_SHOWN)
        return "the old value is too long to record";
    if (strstr(op->path, "/%") || strstr(op->path, "/.data") || strstr(op->path, "/.state"))
        return "the mount may show this name encoded";
    return NULL;
}

static const char *shown_value(const char *path, const struct bytes *data)
{
    if (!data || data->len == 0)
        return "nothing";
    return may_show(path, data) ? text_clip(data->data) : "(secret)";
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
            op->type != OP_DELETE, old.directory || !op->data || path_has(op->path, PATH_DIRECTORY), op->data};
    if (data || op->data)
        record_detail(plan, "%s -> %s", shown_value(op->path, data), shown_value(op->path, op->data));
    const char *impossible = why_undo_is_impossible(op, data, ephemeral, raw);
    if (impossible) {
        bool shown = may_show(op->path, data) && data->len <= MAX_SHOWN;
        undo_comment(plan, NULL, "%s%s%s", impossible, shown ? "; old value: " : "", shown ? data->data : "");
        return;
    }
    g_autofree char *name = g_strconcat(g_ascii_isalnum(op->path[1]) ? "" : "./", op->path + 1, NULL);
    g_autofree char *command = restore_command(op->path, name, old, now, raw);
    if (!live_rules_is_foreign(op->path) || (op->data && op->data->len > MAX_SHOWN)) {
        undo_comment(plan, command, "this script cannot tell whether it is safe");
        return;
    }
    g_autofree char *condition = unchanged_condition(op->path, name, old, now, raw);
    undo_step(plan, condition, command);
}

static void undo(const struct admin *a, void *raw, struct plan *plan)
{
    for (size_t i = plan->txn->n_ops; i-- > 0;)
        if (plan->txn->ops[i].type != OP_CHECK)
            undo_op(a->mirror, &plan->txn->ops[i], *(bool *)raw, plan);
}

static void review_op(const struct admin *a, const struct op *op)
{
    static const char *const verbs[] = {[OP_CREATE] = "creates", [OP_SET] = "changes", [OP_DELETE] = "removes"};
    g_autoptr(Bytes) old = lookup_data(a->mirror, op->path);
    const struct bytes *sides[] = {old, op->data};
    for (size_t i = 0; i < G_N_ELEMENTS(sides); i++) {
        g_autofree char *digest =
                sides[i] ? g_compute_checksum_for_data(G_CHECKSUM_SHA256, (const guchar *)sides[i]->data, sides[i]->len)
                         : NULL;
        review_bind(a->write->review, op->path + 1, "%d %s", op->type, digest ? digest : "null");
    }
    if (!(op->flags & CREATE_SEQUENTIAL))
        review_claim(a->write->review, op->path, NULL);
    if (op->type == OP_SET && bytes_equal(old, op->data))
        return;
    bool shown = may_show(op->path, op->data);
    review_change(a->write->review, "%s %s%s%s", verbs[op->type], op->path + 1, shown ? ": " : "",
            shown ? text_clip(op->data->data) : "");
    if (op->type == OP_CREATE && path_matches(op->path, "/brokers/topics/*/partitions")) {
        g_autofree char *topic = path_component(op->path, 2), *series = review_partition_series(topic);
        review_series(a->write->review, series, NULL);
    }
    if (op->type == OP_DELETE && strcmp(op->path, "/controller") == 0)
        review_result(a->write->review, "the brokers then elect a controller again");
    if (live_rules_need_noguard(a, op))
        review_loss(a->write->review, "its effect on Kafka is unknown");
}

static void review(const struct admin *a, void *raw, struct plan *plan)
{
    for (size_t i = 0; !plan->carried_out && i < plan->txn->n_ops; i++)
        if (plan->txn->ops[i].type != OP_CHECK)
            review_op(a, &plan->txn->ops[i]);
}

static void check_for_znodes(const struct admin *a, void *raw, struct plan *plan)
{
    if (!*(bool *)raw)
        live_rules_apply(a, plan);
}

/* Makes each set and delete conditional on the znode's present version. If that changes, the write is planned again. */
static void expect_current_versions(const struct admin *a, void *raw, struct plan *plan)
{
    for (size_t i = 0; i < plan->txn->n_ops; i++) {
        struct op *op = &plan->txn->ops[i];
        struct zstat stat;
        if ((op->type == OP_SET || op->type == OP_DELETE) && op->version == -1 &&
                mirror_get(a->mirror, op->path, NULL, &stat) == ZOK) {
            op->version = stat.version;
            plan->plan_again = true;
        }
    }
}

/* Forgets what was last read from the edited files, so that this edit is not later reported as another client's. */
static void forget_old_values(const struct admin *a, void *raw, struct plan *plan)
{
    for (size_t i = 0; i < plan->txn->n_ops; i++)
        last_reads_forget(a->last_reads, plan->txn->ops[i].path);
}

static void check_for_requests(const struct admin *a, void *raw, struct plan *plan)
{
    polled_rules_apply(a, plan);
}

/* Drops the undo record, because on kafka:// a plain edit changes at most the mount's own tree. */
static void drop_undo_record(const struct admin *a, void *raw, struct plan *plan)
{
    record_forget_undo(plan->record);
}

void plain_edit_review(const struct admin *a, bool raw, struct plan *plan)
{
    static const struct operation type = {.prepare = expect_current_versions,
            .review = review,
            .znodes = {.validate = check_for_znodes, .execute = forget_old_values},
            .requests = {.validate = check_for_requests, .execute = drop_undo_record},
            .undo = undo};
    if (!raw && !plan->reviewed && !admin_kind(a).polled) /* kafka:// refuses nearly all plain edits. */
        live_rules_refuse_no_effect(a, plan);
    if (a->decisions.applies_live_rules && plan->type == PLAN_TXN && !plan->reviewed)
        admin_run(a, &type, &raw, plan);
}
