#include "controller/namespace/admin_actions.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/configs/config_warnings.h"
#include "controller/admin/executor.h"
#include "controller/admin/topics/missing_topic.h"
#include "controller/admin/write.h"
#include "controller/kafka/lookup.h"
#include "controller/config/log_level.h"
#include "controller/admin/reassign/mover/mover.h"
#include "controller/kafka/staged.h"
#include "controller/namespace/acl_text.h"
#include "controller/namespace/config_text.h"
#include "controller/namespace/notified_topic.h"
#include "controller/namespace/password_text.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

/* Refuses a config key that is outside the "config" object, as in the result of `jq '."retention.ms" = "-1"'`. */
static int check_misplaced_keys(const struct dialect *d, const struct bytes *document, char **ret_why)
{
    g_autoptr(cJSON) doc = json_parse(document->data, document->len, NULL);
    for (const cJSON *item = doc->child; item; item = item->next)
        if (config_def_find(config_release(d)->topic, item->string) || config_def_broker(d, item->string) ||
                config_def_find(&config_table_quota_user, item->string))
            return explain(EINVAL, ret_why, "%s has no effect at the top level: move it into \"config\"", item->string);
    return 0;
}

/* Warns of each new or changed log level in a broker's config document, where it has no effect. A `key=value` line
 * with a log level is refused elsewhere, but a document is accepted because it may be a backup. */
static void warn_of_log_levels(
        const struct dialect *d, const char *path, const struct bytes *stored, const GArray *edits, struct plan *ret)
{
    __attribute__((cleanup(config_entity_clear))) struct config_entity e = {0};
    if (!path_is_under(path, "/config/brokers") || config_entity_parse(d, path + strlen("/config/"), &e, NULL) != 0)
        return;
    g_autoptr(GHashTable) old = config_pairs(stored);
    for (guint i = 0; i < edits->len; i++) {
        const struct config_edit *edit = &g_array_index(edits, struct config_edit, i);
        g_autofree char *advice = log_level_advice(&e, edit->key, edit->value);
        if (advice && g_strcmp0(g_hash_table_lookup(old, edit->key), edit->value) != 0)
            plan_warn(ret, "%s", advice);
    }
}

/* Says that a new user's file has become a directory. The kernel refuses the next write to that name without asking
 * kafkafs, so only the first write can give this advice. */
static void hint_at_data_file(struct mirror *tree, const char *user, struct plan *ret)
{
    g_autofree char *directory = mirror_offer_path(tree, user + 1);
    g_autofree char *text =
            g_strdup_printf("%s is now a directory; write further keys to %s/.data", directory, directory);
    GString *hint = g_string_new(NULL);
    text_append_printable(hint, text, strlen(text));
    ret->hint = g_string_free(hint, FALSE);
}

void plan_config_write(const struct actions *a, const struct request *r, struct plan *ret)
{
    g_autoptr(Bytes) stored = lookup_data(a->admin.mirror, r->path), document = NULL;
    g_autoptr(GArray) edits = config_edits_new();
    char *why = NULL;
    int err = r->type == REQ_APPEND ? config_text_appended(&a->admin.dialect, r->path, stored,
                                              admin_kind(&a->admin).polled, r->value, edits, &why)
                                    : config_text_whole(&a->admin.dialect, r->path, stored,
                                              admin_kind(&a->admin).polled, r->value, edits, &document, &why);
    /* Discard unconfirmed earlier writes of the same keys, even if this write is refused as mistyped. */
    for (guint i = 0; a->admin.write->review && r->type == REQ_APPEND && i < edits->len; i++)
        review_claim(a->admin.write->review, r->path, g_array_index(edits, struct config_edit, i).key);
    bool maybe_cut = !g_str_has_suffix(r->value->data, "\n");
    if (err == 0 && !document && path_child_of(r->path, "/config/users"))
        err = password_derive(edits, maybe_cut, &why);
    bool misplaced = err == 0 && document && !bytes_equal(document, stored) &&
                     check_misplaced_keys(&a->admin.dialect, document, &why) != 0;
    if (err != 0 || (misplaced && a->admin.checks_writes)) {
        plan_refuse_with(ret, misplaced ? EINVAL : err, why);
        return;
    }
    if (misplaced)
        plan_warn(ret, "%s", why);
    g_free(why);
    if (document)
        warn_of_log_levels(&a->admin.dialect, r->path, stored, edits, ret);
    /* A document or a rename is refused if it drops a protected key, such as the retention. For lines that a shell
     * writes with `>`, SCOPE_LINES keeps such a key instead, because the shell would not see an error at the close. */
    enum config_scope whole = document || r->replace ? SCOPE_DOCUMENT : SCOPE_LINES;
    const struct alter_config op = {.path = r->path,
            .scope = r->type == REQ_APPEND ? SCOPE_KEYS : whole,
            .edits = edits,
            .document = document,
            .seen = r->seen,
            .maybe_cut = maybe_cut,
            .validate_only = r->dry_run};
    bool is_new_user = path_child_of(r->path, "/config/users") && !mirror_exists(a->admin.mirror, r->path);
    admin_alter_config(&a->admin, &op, ret);
    if (is_new_user && ret->type == PLAN_TXN && r->context == CONTEXT_TREE)
        hint_at_data_file(a->admin.mirror, r->path, ret);
}

void plan_acl_append(
        const struct admin *a, const struct request *r, const struct acl_resource *resource, struct plan *ret)
{
    __attribute__((cleanup(acl_edits_clear))) struct acl_edits edits;
    char *why = NULL;
    int err = acl_text_parse(&a->dialect, r->value->data, r->value->len, &edits, &why);
    if (err == 0 && edits.add->len + edits.remove->len == 0) {
        ret->type = PLAN_NOTHING;
        return;
    }
    if (a->write->review) /* Discard unconfirmed earlier writes of this file, even if this one is refused. */
        review_claim(a->write->review, r->path, NULL);
    if (err != 0)
        plan_refuse_with(ret, err, why);
    else
        admin_alter_acls(a,
                &(struct alter_acls){*resource, .add = edits.add, .remove = edits.remove, .expected = edits.expected},
                ret);
}

static const char *unknown_field(const cJSON *object, const char *const *known)
{
    for (const cJSON *item = object->child; item; item = item->next)
        if (!g_strv_contains(known, item->string))
            return item->string;
    return NULL;
}

static void warn_of_unknown_field(const cJSON *doc, struct plan *ret)
{
    static const char *const of_plan[] = {"version", "partitions", NULL};
    static const char *const of_entry[] = {"topic", "partition", "replicas", "log_dirs", NULL};
    const char *field = unknown_field(doc, of_plan);
    for (const cJSON *e = cJSON_GetObjectItemCaseSensitive(doc, "partitions")->child; e && !field; e = e->next)
        field = unknown_field(e, of_entry);
    if (field)
        plan_warn(ret, "the field \"%s\" is not part of a plan and has no effect", text_clip(field));
}

/* Stores the plan as it was written, without an admin operation. The hosted controller then reads it. */
static void store_reassignment(
        const struct admin *a, const struct request *r, struct bytes *stored, GArray *entries, struct plan *ret)
{
    plan_stored_value(a->mirror, r, stored, ret);
    if (ret->type != PLAN_TXN)
        return;
    staged_follow_moves(a->mirror, entries, ret);
    if (a->mover && r->context != CONTEXT_COPY) { /* A copied backup takes over no throttle. */
        mover_begin_write(a->mover, ret);
        mover_take_over(a, entries, /* is_trial= */ false, ret);
    }
}

bool plan_reassignment(
        const struct actions *actions, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret)
{
    const struct admin *a = &actions->admin;
    warn_of_unknown_field(doc, ret);
    g_autofree char *why = admin_why_log_dirs_change(a, doc);
    if (why) {
        g_autofree char *bootstrap = lookup_bootstrap_option(a->mirror);
        plan_warn(ret,
                "log_dirs other than \"any\" are ignored, and these may change something: %s. To leave them out: jq -c "
                "'del(.partitions[].log_dirs)'. To apply them, use: kafka-reassign-partitions.sh %s --execute "
                "--reassignment-json-file FILE",
                why, bootstrap);
    }
    g_autoptr(GArray) entries = reassignment_entries(stored);
    /* With --wait=strict, refuse missing partitions. On kafka://, admin_reassign() always does so, after a reread. */
    if (!admin_kind(a).polled && strict_refuse_partitions(a, entries, EINVAL, ret))
        return true;
    bool is_operation = a->checks_writes || mover_is_pacing(a->mover);
    if (why && a->checks_writes)
        plan_refuse_with(ret, EINVAL, g_steal_pointer(&ret->reason));
    else if (is_operation)
        admin_reassign(a, entries, ret);
    else if (r->context == CONTEXT_COPY || !admin_refuse_cordoned(a, entries, NULL, ret))
        store_reassignment(a, r, stored, entries, ret);
    return true;
}

bool plan_cancellation(const struct actions *a, const struct request *r, struct plan *ret)
{
    if (r->type == REQ_SET)
        return false;
    admin_reassign(&a->admin, NULL, ret);
    return true;
}

bool plan_election(const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret)
{
    g_autoptr(GArray) partitions = NULL;
    bool is_operation = a->admin.checks_writes || a->admin.strict;
    if (!is_operation || !partition_list_decode(stored, &partitions, NULL))
        return false;
    admin_elect_preferred_leaders(&a->admin, partitions, ret);
    return true;
}

/* Refuses a config change notification whose entity name is not percent-encoded. Brokers would forget the credentials
 * of a user who is named in that way. Returns false to store the notification as it is. */
bool plan_notification(
        const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret)
{
    g_autofree char *entity = NULL;
    if (strict_refuse_notification(&a->admin, stored, ret))
        return true;
    if (!a->admin.checks_writes || !config_change_decode(stored, &entity, NULL))
        return false;
    g_autofree char *path = g_strconcat("/config/", entity, NULL);
    g_autofree char *encoded = config_encoded_path(&a->admin.dialect, path);
    if (encoded)
        plan_refuse(ret, EINVAL, "Kafka percent-encodes this name; use %s", encoded + strlen("/config/"));
    return encoded != NULL;
}

bool plan_acls(const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret)
{
    struct acl_resource resource;
    acl_resource_of(r->path, &resource);
    g_autoptr(GArray) acls = acls_decode(stored);
    if (!a->admin.checks_writes)
        return admin_refuse_acl_resource(&a->admin, &resource, acls, ret);
    admin_alter_acls(&a->admin, &(struct alter_acls){resource, .add = acls, .replace = true}, ret);
    return true;
}

bool plan_entity_removal(const struct admin *a, const struct request *r, struct plan *ret)
{
    __attribute__((cleanup(config_entity_clear))) struct config_entity e = {0};
    bool temporary = r->context == CONTEXT_TEMPORARY;
    const struct alter_config op = {
            .path = r->path, .scope = r->type == REQ_SET ? SCOPE_DOCUMENT : SCOPE_NODE, .temporary = temporary};
    struct acl_resource resource;
    if (acl_resource_of(r->path, &resource))
        admin_alter_acls(a, &(struct alter_acls){resource, .replace = true, .temporary = temporary}, ret);
    else if (config_entity_parse(&a->dialect, r->path + strlen("/config/"), &e, NULL) == 0)
        admin_alter_config(a, &op, ret);
    else
        return false;
    return true;
}

bool plan_config_removal(const struct actions *a, const struct request *r, struct plan *ret)
{
    if (a->admin.checks_writes)
        return plan_entity_removal(&a->admin, r, ret);
    /* Without checks, just remove the znode. `u` is prepared only to warn of the throttles that go with it. */
    const struct alter_config op = {.path = r->path, .scope = SCOPE_NODE};
    __attribute__((cleanup(entity_update_clear))) struct entity_update u = {.op = &op};
    __attribute__((cleanup(plan_clear))) struct plan trial = {0};
    config_prepare(&a->admin, &u, &trial);
    plan_default(a->admin.mirror, r, ret);
    if (u.after && ret->type == PLAN_TXN)
        config_warn_of_throttles(&a->admin, &u, ret);
    return true;
}

/* Removes a user's config only if its name lacks Kafka's percent-encoding. Otherwise the rules in paths.c decide. */
bool plan_user_removal(const struct actions *a, const struct request *r, struct plan *ret)
{
    g_autofree char *encoded = config_encoded_path(&a->admin.dialect, r->path);
    return encoded && plan_config_removal(a, r, ret);
}
