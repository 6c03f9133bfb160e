#include "controller/mount/namespace/live_rules.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/write.h"
#include "controller/config/likely_name.h"
#include "controller/kafka/staged.h"
#include "controller/mount/namespace/deletion_marks.h"
#include "controller/mount/namespace/schema.h"
#include "controller/mount/namespace/topic_actions.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"
#include "fs/tree/path.h"

bool live_rules_is_foreign(const char *path)
{
    return path_row_of(path)->znodes.create == ZNODE_UNREAD;
}

static bool is_missing_or_invalid(const struct dialect *d, struct mirror *m, const char *path)
{
    g_autoptr(Bytes) data = lookup_data(m, path), stored = NULL;
    g_autofree char *why = NULL;
    if (data == &bytes_denied)
        return false;
    return !data || schema_check_name(path, &why) != 0 || schema_check_value(d, path, data, &stored, NULL, &why) != 0;
}

static bool rule_allows(const struct admin *a, enum znode_rule rule, const struct op *op)
{
    return rule == ZNODE_YES || (rule != ZNODE_RAW && !a->guard) ||
           (rule == ZNODE_PREFIX && op->flags & CREATE_SEQUENTIAL) || (rule == ZNODE_MKDIR && !op->data) ||
           (rule == ZNODE_REPAIR && is_missing_or_invalid(&a->dialect, a->mirror, op->path));
}

/* Returns whether a controller may have seen `marker`, a topic's znode in admin/delete_topics. The root's pzxid changes
 * whenever /controller comes or goes, so it shows whether a controller ran after the marker was created. A version
 * above 0 means that a hosted controller has begun the deletion. */
static bool controller_may_have_seen(struct mirror *m, const char *marker)
{
    struct zstat root, stat;
    return mirror_exists(m, "/controller") || mirror_get(m, "/", NULL, &root) != ZOK ||
           mirror_get(m, marker, NULL, &stat) != ZOK || root.pzxid >= stat.czxid || stat.version > 0;
}

static bool refuse_marker_removal(const struct admin *a, const char *path, struct plan *plan)
{
    const char *topic = marked_topic(path);
    if (!a->guard || !topic || !lookup_topic_exists(a->mirror, topic) || !controller_may_have_seen(a->mirror, path))
        return false;
    g_autofree char *name = name_shell_word(topic);
    plan_refuse(plan, EBUSY,
            "the deletion would continue without its marker (-o noguard removes it anyway). To see what it waits for: "
            "cat .state/topics/%s/deletion",
            name);
    return true;
}

static char *fill_in_name(const char *text, const char *path)
{
    g_autofree char *name = path_component(path, 2), *word = name_shell_word(name ? name : "");
    g_auto(GStrv) pieces = g_strsplit(text, "{}", -1);
    return g_strjoinv(word, pieces);
}

/* Clearing the data counts as a removal, because `rm -r` removes a directory's `.data` first. */
static bool is_removal(const struct op *op)
{
    return op->type == OP_DELETE || (op->type == OP_SET && !op->data);
}

/* Returns why the creation or the new value would have no effect, or NULL. `*ret_err` is the errno of a refusal. */
static char *why_no_effect(const struct admin *a, const struct op *op, int *ret_err)
{
    g_autofree char *encoded = config_encoded_path(&a->dialect, op->path);
    *ret_err = encoded ? EINVAL : EPERM;
    if (encoded)
        return likely_name_encoding_advice(a->mirror, encoded, /* as_file= */ false);
    /* Only hosted brokers report made-up offsets and sizes (kafka/staged.h). A copied topic can bring their znodes. */
    if (staged_is_path(op->path))
        return admin_kind(a).remote_brokers
                       ? g_strdup("staged values have no effect on a live cluster: leave them out of the copy")
                       : NULL;
    const struct znode_rules *rules = &path_row_of(op->path)->znodes;
    g_autofree char *original = write_original_path(a);
    if ((op->type == OP_CREATE ? rules->create : rules->set) != ZNODE_NEVER || (original && path_is_known(original)))
        return NULL;
    g_autofree char *advice = fill_in_name(rules->instead, op->path), *meant = schema_meant_path(op->path);
    return meant ? g_strdup_printf("%s; did you mean %s?", advice, meant + 1) : g_steal_pointer(&advice);
}

void live_rules_refuse_no_effect(const struct admin *a, struct plan *plan)
{
    for (size_t i = 0; plan->type == PLAN_TXN && i < plan->txn->n_ops; i++) {
        const struct op *op = &plan->txn->ops[i];
        int err;
        g_autofree char *why = op->type == OP_CHECK || is_removal(op) ? NULL : why_no_effect(a, op, &err);
        if (why && a->write->is_strict)
            plan_refuse(plan, err, "%s%s", err == EPERM ? "refused without -o raw: " : "", why);
        else if (why)
            plan_warn(plan, "%s", why);
    }
}

static bool refuse_op(const struct admin *a, const struct op *op, struct plan *plan)
{
    bool removes = is_removal(op);
    if (removes && refuse_marker_removal(a, op->path, plan))
        return true;
    g_autofree char *encoded = config_encoded_path(&a->dialect, op->path);
    if (encoded || (!removes && staged_is_path(op->path))) /* live_rules_refuse_no_effect() has judged these. */
        return false;
    const struct znode_rules *rules = &path_row_of(op->path)->znodes;
    enum znode_rule rule = removes ? rules->remove : op->type == OP_CREATE ? rules->create : rules->set;
    if (rule_allows(a, rule, op))
        return false;
    struct acl_resource resource;
    g_autofree char *command =
            removes && acl_resource_of(op->path, &resource) ? admin_acl_removal_command(a->mirror, &resource) : NULL;
    const char *advice = rules->instead;
    if (removes && write_removes_topic(a, op->path))
        advice = "removing its files does not delete a topic. " DELETE_TOPIC_ADVICE "{}";
    g_autofree char *instead = fill_in_name(advice, op->path);
    if (command)
        plan_refuse(plan, EPERM,
                "removing all ACLs of a resource can widen access. To replace the file, use cp, not mv. To remove "
                "them: %s",
                command);
    else
        plan_refuse(plan, EPERM, "refused without -o %s: %s", rule == ZNODE_RAW ? "raw" : "noguard", instead);
    return true;
}

bool live_rules_need_noguard(const struct admin *a, const struct op *op)
{
    __attribute__((cleanup(plan_clear))) struct plan plan = {0};
    struct admin guarded = *a;
    guarded.guard = true;
    return !a->guard && !live_rules_is_foreign(op->path) && refuse_op(&guarded, op, &plan);
}

void live_rules_apply(const struct admin *a, struct plan *plan)
{
    for (size_t i = 0; i < plan->txn->n_ops; i++) {
        const struct op *op = &plan->txn->ops[i];
        if (op->type != OP_CHECK && !live_rules_is_foreign(op->path) && refuse_op(a, op, plan))
            return;
    }
}
