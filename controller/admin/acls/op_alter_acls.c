/* Altering the ACLs of one resource. */
#include <errno.h>
#include <string.h>
#include <unistd.h>
#include "controller/admin/acls/acl_advice.h"
#include "controller/admin/acls/acl_batch.h"
#include "controller/admin/acls/acl_checks.h"
#include "controller/admin/acls/acl_commands.h"
#include "controller/admin/acls/acl_numbers.h"
#include "controller/admin/acls/acl_review.h"
#include "controller/admin/last_reads.h"
#include "controller/admin/record.h"
#include "controller/admin/undo.h"
#include "controller/admin/writer.h"
#include "controller/config/node_name.h"
#include "controller/kafka/znode_edits.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"

#define DROP_DENY "drop a Deny entry"
#define DROP_LAST "drop the last entry, which opens the resource if allow.everyone.if.no.acl.found is set"

struct acl_update {
    const struct alter_acls *op;
    const struct acl_resource *resource; /* with the name of its znode */
    char *name, *path;                   /* `name` is the resource's name in Kafka */
    struct tree_node node;
    GArray *before, *after; /* struct acl */
    GArray *listed;         /* the old entries as the cluster lists them; `before` may have names for numbers */
    bool has_numbers;       /* the cluster may list a name under a number (acl_numbers.h) */
    struct acl_step change; /* while requests are sent: all additions and removals; it borrows its arrays */
};

/* Returns whether `some` has an entry with this permission that `others` lacks. */
static bool has_extra(const GArray *some, const GArray *others, int8_t permission)
{
    for (guint i = 0; i < some->len; i++) {
        const struct acl *acl = &g_array_index(some, struct acl, i);
        if (acl->permission == permission && !acls_contain(others, acl))
            return true;
    }
    return false;
}

static bool has_same_entries(const struct acl_update *u)
{
    return u->before->len == u->after->len && !has_extra(u->after, u->before, ACL_ALLOW) &&
           !has_extra(u->after, u->before, ACL_DENY);
}

/* Checks a write that adds or removes single entries, one in each line. Removing an entry that does not exist is an
 * error, because a typo would otherwise leave the access in place unnoticed. */
static void check_single_entry_changes(const struct acl_update *u, struct plan *plan)
{
    if (!acls_are_all(u->listed, u->node.now)) {
        plan_refuse(plan, EINVAL,
                "cannot change one entry, because the stored value is not a valid list of ACLs: replace the whole "
                "value with >");
        return;
    }
    for (guint i = 0; i < u->op->expected->len; i++) {
        const struct acl *acl = &g_array_index(u->op->expected, struct acl, i);
        if (acls_contain(u->before, acl))
            continue;
        g_autofree char *line = acl_line(acl);
        plan_refuse(plan, ENOENT,
                "nothing was changed, because this resource has no entry \"%s\": see .state/tables/acls",
                text_clip(line));
        return;
    }
    if (has_same_entries(u))
        plan->type = PLAN_NOTHING;
}

/* ---- services that accept a principal by name, but list it under a number (acl_numbers.h) ---- */

/* Adds to `before` each entry that the write removes by name and that the cluster may list under a number. Only the
 * attempt to delete such an entry can tell whether it exists. */
static void assume_names(struct acl_update *u, struct plan *plan)
{
    for (guint i = 0; u->op->expected && i < u->op->expected->len; i++) {
        const struct acl *acl = &g_array_index(u->op->expected, struct acl, i);
        guint candidates = acls_count_numbered(u->listed, acl);
        if (candidates == 0 || acls_contain(u->before, acl))
            continue;
        acls_assume_named(u->before, acl);
        if (candidates > 1)
            plan_warn(plan, "the cluster lists %s under a number, so one of the entries with a number goes",
                    text_clip(acl->principal));
    }
}

static GArray *changed_entries(const struct acl_update *u)
{
    GArray *changed = acls_decode(NULL);
    acls_add_except(changed, u->before, u->after);
    acls_add_except(changed, u->after, u->before);
    return changed;
}

static bool changes_named_principal(const struct acl_update *u)
{
    g_autoptr(GArray) changed = changed_entries(u);
    for (guint i = 0; u->has_numbers && i < changed->len; i++)
        if (acl_is_named(&g_array_index(changed, struct acl, i)))
            return true;
    return false;
}

/* ---- other clients' changes ---- */

static bool removes_file(const struct acl_update *u)
{
    return u->op->replace && !u->op->add;
}

static void note_own_write(const struct admin *a, const struct acl_update *u, struct plan *plan)
{
    g_autoptr(GHashTable) before = last_reads_acl_pairs(u->listed), after = last_reads_acl_pairs(u->after);
    last_reads_begin_write(a, &(struct file_write){u->path, before, after, removes_file(u)}, plan);
}

static void warn_of_reverts(const struct admin *a, const struct acl_update *u, struct plan *plan)
{
    /* Skip a cluster that lists principals under numbers, where the mount's own entry looks like another client's. */
    if (!u->op->replace || u->has_numbers)
        return;
    g_autoptr(GHashTable) before = last_reads_acl_pairs(u->listed), after = last_reads_acl_pairs(u->after);
    const struct file_write write = {u->path, before, after, removes_file(u)};
    g_autoptr(GArray) reverts = last_reads_find_reverts(a->last_reads, &write);
    g_autofree char *file = name_shell_word(u->path + 1);
    for (guint i = 0; i < reverts->len; i++) {
        const struct revert *r = &g_array_index(reverts, struct revert, i);
        g_autofree char *line = g_strconcat(r->value ? "" : "-", r->key, NULL), *word = text_shell_word(line);
        g_autofree char *command = g_strdup_printf("printf '%%s\\n' %s >> %s", word, file);
        g_autofree char *what = g_strdup_printf("the entry \"%s\"", text_clip(r->key));
        revert_warn(r, what, r->value ? "added" : "removed", acl_is_plain_line(r->key) ? command : NULL, plan);
    }
}

/* ---- undo ---- */

/* The undo of one write. It takes back each entry on its own, so that a step that stays a comment blocks no other. */
struct entry_undo {
    const struct admin *admin;
    const struct acl_update *update;
    GString *script;
    guint n_entries;        /* how many entries the file has after the steps so far */
    bool denies_by_default; /* it is known that the resource stays closed without entries */
};

static char *script_step(const struct acl_update *u, const struct acl *acl, bool restores)
{
    g_autofree char *json = acl_encode(acl), *line = acl_line(acl), *file = name_encode_path(u->path + 1);
    g_autofree char *document = g_strdup_printf("{\"version\":1,\"acls\":[%s]}", json);
    g_autofree char *word = text_shell_word(restores ? document : line);
    GString *step = g_string_new(NULL);
    undo_require(step, restores ? "restore_acl" : "remove_acl", file, json);
    g_string_append_printf(step, " %s\n", word);
    return g_string_free(step, FALSE);
}

/* Returns whether the write makes it possible that the script removes the last entry. Only then are the brokers asked
 * for their default, because a broker that hangs would delay the write. */
static bool script_may_empty_file(const struct admin *a, const struct acl_update *u)
{
    if (u->after->len == 0 || (u->before->len > 0 && !has_extra(u->before, u->after, ACL_ALLOW)))
        return false;
    for (guint i = 0; i < u->after->len; i++) {
        const struct acl *acl = &g_array_index(u->after, struct acl, i);
        g_autofree char *step = script_step(u, acl, /* restores= */ false);
        if (acl->permission == ACL_DENY || (acls_contain(u->before, acl) && !undo_script_mentions(a->undo, step)))
            return false;
    }
    return true;
}

/* Returns why the script must not restore or remove the entry, or NULL. The caller frees the text. */
static char *why_left_out(const struct entry_undo *e, const struct acl *acl, bool restores)
{
    __attribute__((cleanup(plan_clear))) struct plan plan = {.type = PLAN_TXN};
    if (restores == (acl->permission == ACL_ALLOW))
        return g_strdup(restores ? "it would add an Allow entry" : "it would " DROP_DENY);
    const bool is_cluster = e->update->resource->type == ACL_RESOURCE_CLUSTER;
    const char *how = is_cluster ? acl_how_locks_out(e->admin, acl, restores, e->n_entries == 0) : NULL;
    if (how)
        return g_strconcat(how, ACL_LOCKOUT, NULL);
    if (!restores && e->n_entries == 1 && !e->denies_by_default)
        return g_strdup("it would " DROP_LAST);
    if (restores && acl_refuse_new_entry(e->admin, acl, &plan))
        return g_steal_pointer(&plan.reason);
    return restores || acl_fits_line(acl) ? NULL : g_strdup("the entry cannot be written as a line");
}

/* Returns the command that changes the entries `from` into `to`. It uses Kafka's tool if lines cannot do that. */
static char *undo_command(const struct admin *a, const struct acl_update *u, const GArray *from, const GArray *to)
{
    g_autofree char *lines = acl_line_command(u->path, from, to);
    g_autofree char *parent = acl_parent(u->resource->type, u->resource->pattern);
    if (!lines)
        return acl_tool_commands(a->mirror, u->resource, from, to);
    /* On kafka://, a directory disappears with its last file. */
    bool may_lack_parent = a->dialect.admin_api && u->after->len == 0 && u->resource->type != ACL_RESOURCE_TOPIC;
    return may_lack_parent ? g_strdup_printf("mkdir -p %s && %s", parent + 1, lines) : g_steal_pointer(&lines);
}

/* Returns whether the script leaves out this change, so that taking back its reversal would give a state that existed
 * neither before nor after this mount. --apply never reverses its own steps. */
static bool script_leaves_out(const struct admin *a, const char *path, const GArray *from, const GArray *to)
{
    g_autofree char *command = a->write->is_step ? NULL : acl_line_command(path, from, to);
    g_autofree char *comment = command ? undo_comment_line(command) : NULL;
    return comment && undo_script_mentions(a->undo, comment + strlen("# "));
}

static void undo_entries(struct entry_undo *e, const GArray *acls, bool restores)
{
    for (guint i = 0; i < acls->len; i++) {
        const struct acl *acl = &g_array_index(acls, struct acl, i);
        g_autoptr(GArray) from = acls_decode(NULL), to = acls_decode(NULL);
        acls_add(restores ? to : from, acl);
        g_autofree char *why = why_left_out(e, acl, restores), *command = undo_command(e->admin, e->update, from, to);
        if (!why && script_leaves_out(e->admin, e->update->path, to, from))
            why = g_strdup("this write has itself taken back an earlier one, whose step is left out");
        g_autofree char *lines = why ? undo_left_out(command, why) : script_step(e->update, acl, restores);
        g_string_append(e->script, lines);
        if (!why)
            e->n_entries += restores ? 1 : -1;
    }
}

static void record_entries(const struct acl_update *u, struct plan *plan)
{
    g_autoptr(GArray) changed = changed_entries(u);
    for (guint i = 0; i < changed->len; i++) {
        const struct acl *acl = &g_array_index(changed, struct acl, i);
        g_autofree char *line = acl_line(acl);
        record_detail(plan, "%s %s", acls_contain(u->after, acl) ? "added" : "dropped", line);
    }
}

static void undo(const struct admin *a, void *state, struct plan *plan)
{
    const struct acl_update *u = state;
    if (u->op->temporary) {
        undo_nothing(plan, "it was a temporary file");
        return;
    }
    if (!acls_are_all(u->listed, u->node.now))
        undo_comment(plan, NULL, "the old value was not a valid list of ACLs");
    if (has_same_entries(u))
        return;
    record_entries(u, plan);
    if (changes_named_principal(u)) {
        g_autofree char *commands = acl_line_command(u->path, u->after, u->before);
        undo_comment(plan, commands, "the cluster lists principals under numbers, so the old entries are not certain");
        return;
    }
    const bool denies = script_may_empty_file(a, u) && acl_cluster_denies_by_default(a, /* may_be_copy= */ true);
    g_autoptr(GString) script = g_string_new(denies ? "denies_by_default=1\n" : "");
    struct entry_undo e = {a, u, script, u->after->len, denies};
    g_autoptr(GArray) removed = acls_difference(u->before, u->after, ACL_DENY);
    g_autoptr(GArray) added = acls_difference(u->after, u->before, ACL_ALLOW);
    undo_entries(&e, removed, /* restores= */ true);
    undo_entries(&e, added, /* restores= */ false);
    g_autofree char *command = undo_command(a, u, u->after, u->before);
    undo_add(plan, command, script->str);
}

void acl_add_undo(const struct admin *a, const struct acl_step *step, struct plan *plan)
{
    g_autofree char *path = acl_path(&step->resource);
    struct acl_update u = {.op = &(struct alter_acls){.expected = step->before},
            .resource = &step->resource,
            .path = path,
            .before = step->before,
            .listed = step->before,
            .after = step->after};
    undo(a, &u, plan);
}

/* ---- the operation ---- */

static struct acl_file_change change_of(const struct acl_update *u)
{
    return (struct acl_file_change){{u->resource->type, u->resource->pattern, u->name}, u->path, u->before, u->after};
}

static void prepare(const struct admin *a, void *state, struct plan *plan)
{
    struct acl_update *u = state;
    char *why = NULL;
    if (!tree_node_reread(a, u->path, &u->node, plan))
        return;
    int err = tree_unreadable(a->mirror, u->path, "ACLs, so entries could be lost", &why);
    if (err != 0) {
        plan_refuse_with(plan, err, why);
        return;
    }
    u->before = acls_decode(u->node.now);
    u->listed = acls_decode(u->node.now);
    u->has_numbers = a->readers->service.numbers_principals;
    if (u->has_numbers)
        assume_names(u, plan);
    u->after = acls_decode(NULL);
    acls_add_except(u->after, u->op->replace ? NULL : u->before, u->op->remove);
    acls_add_except(u->after, u->op->add, NULL);
    if (admin_refuse_new_acls(a, u->resource, u->after, plan))
        return;
    if (u->op->expected)
        check_single_entry_changes(u, plan);
    else if (!u->node.exists && u->after->len == 0)
        plan->type = PLAN_NOTHING;
    if (!(a->decisions.warns || u->op->expected) || u->op->temporary || plan->type != PLAN_TXN)
        return;
    const struct acl_file_change change = change_of(u);
    if (u->op->expected || a->write->review)
        acl_warn_of_last_entry(a, &change, plan);
    acl_warn_of_unmatched(&a->dialect, &change.resource, u->before, u->after, plan);
    acl_warn_of_own_loss(a, &change, plan);
    warn_of_reverts(a, u, plan);
    if (!u->op->expected && !review_is_preview(a->write->review)) /* A preview already lists dropped entries. */
        acl_warn_of_dropped(u->before, u->after, plan);
    if (a->write->is_guarded) /* This guard also applies to --diff and --apply, which skip guard(). */
        acl_refuse_lockout(a, &change, plan);
}

static void guard(const struct admin *a, void *state, struct plan *plan)
{
    const struct acl_update *u = state;
    if (u->op->expected) /* Skip a write of single entries, which drops none by accident or from a stale read. */
        return;
    const bool drops_deny = has_extra(u->before, u->after, ACL_DENY);
    if (!u->op->temporary && (drops_deny || (u->before->len > 0 && u->after->len == 0))) {
        g_autofree char *commands = acl_tool_commands(a->mirror, u->resource, u->before, u->after);
        g_autofree char *advice = acl_lines_or_tool_command(u->path, u->node.now, u->after, commands);
        plan_refuse(plan, EPERM, "this would %s. If you mean that: %s", drops_deny ? DROP_DENY : DROP_LAST, advice);
    } else if (!bytes_equal(u->node.shown, u->node.now)) {
        plan_refuse(plan, EBUSY, "another client has changed these ACLs since the last poll: read the file again");
    }
    /* After a stale read, fail later writes to the open file too. They would pass now that the tree is fresh. */
    plan->refusal = bytes_equal(u->node.shown, u->node.now) ? REFUSAL_PLAIN : REFUSAL_FINAL;
}

static void review(const struct admin *a, void *state, struct plan *plan)
{
    const struct acl_update *u = state;
    const struct acl_file_change change = change_of(u);
    acl_review(a, &change, /* by_lines= */ u->op->expected != NULL, plan);
}

/* ---- as znodes ---- */

/* Hosted brokers read ACLs from the tree, and so do not create the parent of the notifications when they start. */
static bool hosts_authorizer(const struct admin *a)
{
    g_autoptr(GArray) ids = lookup_brokers(a->mirror);
    g_autofree char *class =
            admin_kind(a).hosted_brokers && ids->len > 0
                    ? a->brokers.file_value(a->brokers.ctx, g_array_index(ids, int32_t, 0), "authorizer.class.name")
                    : NULL;
    return class && *class;
}

static void put_znodes(const struct admin *a, void *state, struct plan *plan)
{
    const struct acl_update *u = state;
    const struct zstat *seen = u->node.exists ? &u->node.seen : NULL;
    const char *prefix;
    struct bytes *notification = acl_notification(u->resource, &prefix);
    note_own_write(a, u, plan);
    znode_create_parents(a->mirror, u->path, plan);
    if (u->after->len > 0)
        plan->result_op = znode_put(plan->txn, u->path, acls_encode(&a->dialect, u->after), seen);
    else
        txn_expect(plan->txn, txn_delete(plan->txn, u->path, -1), seen);
    if (znode_create_parents(a->mirror, prefix, plan) && a->decisions.warns && !hosts_authorizer(a))
        plan_warn(plan, "no broker watches for ACL changes; they apply when brokers start with an authorizer");
    txn_create(plan->txn, prefix, notification, CREATE_SEQUENTIAL);
}

/* ---- as CreateAcls and then DeleteAcls, so that the resource is never without entries in between ---- */

/* Sends the entries as a batch of one step, unless there are none or an earlier request has failed. Returns what
 * acl_batch_send() returns. */
static bool send_step(const struct admin *a, struct acl_step step, GArray *entries, bool removes, struct plan *plan)
{
    g_autoptr(GPtrArray) batch = g_ptr_array_new();
    step.entries = entries;
    step.removes = removes;
    g_ptr_array_add(batch, &step);
    uid_t user = a->write->request ? a->write->request->user : getuid();
    return entries->len > 0 && plan->type != PLAN_REFUSE && acl_batch_send(a, batch, user, plan);
}

/* Deletes the entries that `after` lacks. One that the cluster may list under a number gets its own request, so that a
 * mistyped name stops the write. */
static void delete_acls(const struct admin *a, const struct acl_update *u, GArray *added, struct plan *plan)
{
    g_autoptr(GArray) removed = acls_decode(NULL);
    bool may_delete_added = false;
    for (guint i = 0; i < u->before->len; i++) {
        const struct acl *acl = &g_array_index(u->before, struct acl, i);
        if (acls_contain(u->after, acl))
            continue;
        may_delete_added |= u->has_numbers && acl_step_adds_by_name(&u->change, acl);
        g_autoptr(GArray) by_name = acls_decode(NULL);
        acls_add(acls_contain(u->listed, acl) ? removed : by_name, acl);
        send_step(a, u->change, by_name, /* removes= */ true, plan);
    }
    send_step(a, u->change, removed, /* removes= */ true, plan);
    if (!may_delete_added)
        return;
    struct acl_step again = u->change;
    again.before = added; /* The first request has stored these entries, so a failure must not take them back. */
    send_step(a, again, added, /* removes= */ false, plan);
    if (plan->type != PLAN_REFUSE)
        plan_warn(plan, "the cluster lists principals under numbers, so an entry that was written by name in place of "
                        "its number was absent for a moment");
}

static bool shows_acls(struct mirror *m, const void *arg)
{
    const struct acl_update *u = arg;
    g_autoptr(Bytes) data = lookup_data(m, u->path);
    g_autoptr(GArray) now = acls_decode(data);
    return acl_step_is_shown(&u->change, now, u->has_numbers);
}

static void check_for_requests(const struct admin *a, void *state, struct plan *plan)
{
    const struct acl_update *u = state;
    g_autofree char *meant = u->before->len == 0 ? resource_meant_node(u->resource->name) : NULL;
    g_autofree char *file = meant ? mirror_offer_path(a->mirror, meant) : NULL;
    if (file && a->write->is_step) /* --save writes such a file if Kafka's name has the %, so --apply must take it. */
        review_risk(a->write->review, "the %% counts as part of Kafka's name; if it is not, use %s", file);
    else if (file) /* Refuse instead of warning, because a Deny for the wrong resource would protect nothing. */
        plan_refuse(plan, EPERM,
                "this name is only partly percent-encoded: use %s, or kafka-acls.sh if the %% is part of the name",
                file);
}

static void send_requests(const struct admin *a, void *state, struct plan *plan)
{
    struct acl_update *u = state;
    struct record *record = plan->record;
    g_autoptr(GArray) added = acls_decode(NULL), changed = changed_entries(u);
    acls_add_except(added, u->after, u->before);
    u->change = (struct acl_step){.resource = *u->resource, .before = u->listed, .after = u->after, .entries = changed};
    note_own_write(a, u, plan);
    bool lacks_deny = send_step(a, u->change, added, /* removes= */ false, plan);
    if (plan->type == PLAN_REFUSE) /* The old entries stay. */
        acls_add_except(u->after, u->before, NULL);
    else
        delete_acls(a, u, added, plan);
    /* Wait even if everything was taken back, because a poll may have seen the entries in the meantime. */
    bool is_applied = record->applied;
    record->applied |= lacks_deny;
    admin_await_shown(a, u->path, shows_acls, u, plan);
    last_reads_end_requests(a, u->path, plan);
    record->applied = is_applied;
    if (lacks_deny) { /* Take the undo from the results, because the entries that remain can forbid reading the ACLs. */
        plan->refusal = REFUSAL_FINAL;
        record_forget_undo(record);
        undo(a, u, plan);
    } else if (plan->type == PLAN_REFUSE) {
        /* Set `after` to the current entries, so the undo covers only what was applied. */
        g_autoptr(Bytes) now = lookup_data(a->mirror, u->path);
        g_array_unref(u->after);
        u->after = acls_decode(now);
    }
}

void admin_alter_acls(const struct admin *a, const struct alter_acls *op, struct plan *ret)
{
    static const struct operation type = {.prepare = prepare,
            .guard = guard,
            .review = review,
            .znodes.execute = put_znodes,
            .requests = {.validate = check_for_requests, .execute = send_requests},
            .undo = undo};
    struct acl_update u = {.op = op, .resource = &op->resource, .path = acl_path(&op->resource)};
    u.name = resource_real_name(&a->dialect, op->resource.name);
    admin_run(a, &type, &u, ret);
    g_clear_pointer(&u.before, g_array_unref);
    g_clear_pointer(&u.listed, g_array_unref);
    g_clear_pointer(&u.after, g_array_unref);
    tree_node_clear(&u.node);
    g_free(u.name);
    g_free(u.path);
}
