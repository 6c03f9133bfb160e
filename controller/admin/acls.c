/* Altering the ACLs of one resource. */
#include <errno.h>
#include <string.h>
#include "controller/admin/executor.h"
#include "controller/admin/lookup.h"
#include "controller/admin/undo.h"
#include "fs/base/text.h"

/* Adds the entries of `some` that are neither in `to` nor in `except`. Only `to` must not be NULL. */
static void add_except(GArray *to, const GArray *some, const GArray *except)
{
    for (guint i = 0; some && i < some->len; i++) {
        const struct acl *acl = &g_array_index(some, struct acl, i);
        if (!acls_contain(to, acl) && !acls_contain(except, acl))
            acls_add(to, acl);
    }
}

/* Has `some` an entry with this permission that `others` lacks? */
static bool has_extra(const GArray *some, const GArray *others, int8_t permission)
{
    for (guint i = 0; i < some->len; i++) {
        const struct acl *acl = &g_array_index(some, struct acl, i);
        if (acl->permission == permission && !acls_contain(others, acl))
            return true;
    }
    return false;
}

/* How dropping entries could let more clients in; NULL: it cannot. */
static const char *how_dropping_widens(const GArray *from, const GArray *to)
{
    if (has_extra(from, to, ACL_DENY))
        return "drop a Deny entry";
    if (from->len > 0 && to->len == 0)
        return "drop the last entry, which opens the resource if allow.everyone.if.no.acl.found is set";
    return NULL;
}

/* ---- Kafka's own commands ---- */

static char *tool_command(struct mirror *m, const char *action, const struct acl_resource *r)
{
    static const char *const options[N_RESOURCE_TYPES] = {
            NULL, NULL, "topic", "group", NULL, "transactional-id", "delegation-token", "user-principal"};
    g_autofree char *bootstrap = lookup_bootstrap_option(m), *name = text_shell_word(r->name);
    g_autofree char *resource =
            options[r->type] ? g_strdup_printf("--%s=%s", options[r->type], name) : g_strdup("--cluster");
    return g_strdup_printf("kafka-acls.sh %s %s %s%s", bootstrap, action, resource,
            r->pattern == PATTERN_PREFIXED ? " --resource-pattern-type=prefixed" : "");
}

char *admin_acl_removal_command(struct mirror *m, const struct acl_resource *r)
{
    return tool_command(m, "--remove --force", r);
}

static void append_commands(GString *out, const char *command, const GArray *some, const GArray *except)
{
    g_autoptr(GArray) acls = acls_decode(NULL);
    add_except(acls, some, except);
    for (guint i = 0; i < acls->len; i++) {
        const struct acl *acl = &g_array_index(acls, struct acl, i);
        const char *kind = acl->permission == ACL_DENY ? "deny" : "allow";
        g_autofree char *principal = text_shell_word(acl->principal), *host = text_shell_word(acl->host);
        g_string_append_printf(out, "%s%s --%s-principal=%s --%s-host=%s --operation=%s", out->len > 0 ? " && " : "",
                command, kind, principal, kind, host, acl_operation_name(acl->operation));
    }
}

/* Additions come first, so that the resource is never without entries in between. */
static char *tool_commands(struct mirror *m, const struct acl_resource *r, const GArray *from, const GArray *to)
{
    g_autofree char *add = tool_command(m, "--add", r), *remove = admin_acl_removal_command(m, r);
    GString *out = g_string_new(NULL);
    append_commands(out, add, to, from);
    append_commands(out, remove, from, to);
    return g_string_free(out, FALSE);
}

/* ---- the operation ---- */

static void record_undo(const struct admin *a, const struct acl_update *u, struct plan *plan)
{
    const char *widens = how_dropping_widens(u->after, u->before);
    if (widens) { /* the guard would refuse a write */
        g_autofree char *commands = tool_commands(a->mirror, u->resource, u->after, u->before);
        undo_comment(plan, commands, "it would %s", widens);
        return;
    }
    g_autoptr(Bytes) old = acls_encode(&a->dialect, u->before), now = acls_encode(&a->dialect, u->after);
    g_autofree char *line = g_strconcat(old->data, "\n", NULL);
    g_autofree char *command = undo_write_command(line, strlen(line), ">", u->path + 1);
    g_autoptr(GString) condition = g_string_new(NULL);
    undo_require(condition, u->after->len > 0 ? "has" : "lacks", u->path + 1, u->after->len > 0 ? now->data : "acls");
    if (has_extra(u->before, u->after, ACL_ALLOW))
        undo_comment(plan, command, "it would add an Allow entry");
    else
        undo_step(plan, condition->str, command);
}

bool admin_refuse_acl_resource(
        const struct admin *a, const struct acl_resource *r, const GArray *acls, struct plan *plan)
{
    if (!acl_has_wrong_cluster_name(r))
        return false;
    g_autofree char *path = acl_path(r);
    g_autoptr(Bytes) stored = lookup_data(a->mirror, path);
    g_autoptr(GArray) before = acls_decode(stored);
    bool adds = has_extra(acls, before, ACL_ALLOW) || has_extra(acls, before, ACL_DENY);
    if (adds)
        plan_refuse(plan, EINVAL, "invalid name for the cluster resource: use kafka-acl/Cluster/kafka-cluster");
    return adds;
}

void admin_alter_acls(const struct admin *a, const struct alter_acls *op, struct plan *ret)
{
    g_autofree char *path = acl_path(&op->resource);
    g_autoptr(Bytes) stored = NULL, shown = lookup_data(a->mirror, path);
    struct zstat seen;
    char *why = NULL;
    if (!admin_reread(a, path, ret))
        return;
    bool exists = mirror_get(a->mirror, path, &stored, &seen) == ZOK;
    int err = admin_unreadable(a->mirror, path, "ACLs, so entries could be lost", &why);
    if (err != 0) {
        plan_refuse_with(ret, err, why);
        return;
    }
    g_autoptr(GArray) before = acls_decode(stored), after = acls_decode(NULL);
    g_assert(before && after);
    add_except(after, op->replace ? NULL : before, op->remove);
    add_except(after, op->add, NULL);
    if (admin_refuse_acl_resource(a, &op->resource, after, ret))
        return;
    const char *widens = a->guard ? how_dropping_widens(before, after) : NULL;
    if (widens) {
        g_autofree char *commands = tool_commands(a->mirror, &op->resource, before, after);
        plan_refuse(ret, EPERM, "this would %s. Mount with -o noguard, or use: %s", widens, commands);
        return;
    }
    if (a->guard && a->executor->polled && !bytes_equal(shown, stored)) {
        plan_refuse(ret, EBUSY, "another client has changed these ACLs since the last poll: read the file again");
        return;
    }
    if (!exists && after->len == 0) {
        ret->type = PLAN_NOTHING;
        return;
    }
    const struct acl_update u = {path, &op->resource, before, after, exists ? &seen : NULL};
    if (a->live)
        record_undo(a, &u, ret);
    plan_txn(ret, /* plan_again= */ true);
    a->executor->alter_acls(a, &u, ret);
}
