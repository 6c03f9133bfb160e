#include "controller/mount/namespace/admin_actions.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/acls/acl_review.h"
#include "controller/admin/executor.h"
#include "controller/admin/write_polls.h"
#include "controller/admin/topics/missing_topic.h"
#include "controller/admin/write.h"
#include "controller/kafka/json.h"
#include "controller/kafka/lookup.h"
#include "controller/mount/namespace/acl_text.h"
#include "controller/mount/namespace/config_text.h"
#include "controller/mount/namespace/notified_topic.h"
#include "controller/mount/namespace/password_text.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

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

/* Kafka itself stores a JSON config before its topic, but lines for a missing topic are a typo. They may still remove
 * the keys of such a config, or go to a temporary file. On kafka://, the operation refuses them, after a new reading.
 */
static bool refuse_lines_without_topic(const struct admin *a, const char *path, const GArray *edits, struct plan *ret)
{
    const char *topic = path_child_of(path, "/config/topics");
    g_autofree char *original = write_original_path(a);
    if (!topic || admin_kind(a).polled || (original && lookup_topic_exists(a->mirror, path_name(original))))
        return false;
    return (config_edits_set_keys(edits) || !mirror_exists(a->mirror, path)) && missing_topic_refuse(a, topic, ret);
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
    bool maybe_cut = !g_str_has_suffix(r->value->data, "\n") && !r->is_lone_line;
    if (err == 0 && !document && path_child_of(r->path, "/config/users"))
        err = password_derive(edits, maybe_cut, &why);
    if (err != 0) {
        plan_refuse_with(ret, err, why);
        return;
    }
    if (!document && refuse_lines_without_topic(&a->admin, r->path, edits, ret))
        return;
    /* A document or a rename is refused if it drops a protected key, such as the retention. For lines that a shell
     * writes with `>`, SCOPE_LINES keeps such a key instead, because the shell would not see an error at the close. */
    enum config_scope whole = document || r->replace ? SCOPE_DOCUMENT : SCOPE_LINES;
    const struct alter_config op = {.path = r->path,
            .scope = r->type == REQ_APPEND ? SCOPE_KEYS : whole,
            .edits = edits,
            .document = document,
            .seen = r->seen,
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
    /* Discard unconfirmed earlier writes of the same entries, even if this write is refused or changes nothing. */
    for (guint i = 0; a->write->review && i < edits.add->len; i++)
        acl_review_claim(a->write->review, r->path, &g_array_index(edits.add, struct acl, i));
    for (guint i = 0; a->write->review && i < edits.remove->len; i++)
        acl_review_claim(a->write->review, r->path, &g_array_index(edits.remove, struct acl, i));
    if (err != 0)
        plan_refuse_with(ret, err, why);
    else
        admin_alter_acls(a,
                &(struct alter_acls){*resource, .add = edits.add, .remove = edits.remove, .expected = edits.expected},
                ret);
}

static bool refuse_log_dirs(const struct admin *a, const cJSON *doc, struct plan *ret)
{
    g_autofree char *why = admin_why_log_dirs_change(a, doc);
    g_autofree char *bootstrap = why ? lookup_bootstrap_option(a->mirror) : NULL;
    if (why)
        plan_refuse(ret, EINVAL,
                "log_dirs other than \"any\" are ignored, and these may change something: %s. To leave them out: jq -c "
                "'del(.partitions[].log_dirs)'. To apply them, use: kafka-reassign-partitions.sh %s --execute "
                "--reassignment-json-file FILE",
                why, bootstrap);
    return why != NULL;
}

bool plan_reassignment(
        const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret)
{
    g_autoptr(GArray) entries = reassignment_entries(stored);
    if (!refuse_log_dirs(&a->admin, doc, ret))
        admin_reassign(&a->admin, entries, ret);
    return true;
}

bool plan_cancellation(const struct actions *a, const struct request *r, struct plan *ret)
{
    if (r->type == REQ_SET)
        return false;
    admin_reassign(&a->admin, NULL, ret);
    return true;
}

/* A plan that has been carried out can serve as an election. Any other replicas ask for a move, which would not happen.
 */
static bool refuse_other_replicas(const struct admin *a, const cJSON *doc, struct plan *ret)
{
    for (const cJSON *e = cJSON_GetObjectItemCaseSensitive(doc, "partitions")->child; e; e = e->next) {
        const cJSON *replicas = cJSON_GetObjectItemCaseSensitive(e, "replicas");
        const char *topic = cJSON_GetObjectItemCaseSensitive(e, "topic")->valuestring;
        int32_t partition = cJSON_GetObjectItemCaseSensitive(e, "partition")->valueint;
        if (replicas && !admin_reread(a, PREFERRED_ELECTION, ret))
            return true;
        g_autoptr(TopicAssignment) t = replicas ? topic_assignment_read(a->mirror, topic, NULL) : NULL;
        const struct partition_assignment *p = t ? topic_assignment_find(t, partition) : NULL;
        g_autoptr(BrokerIds) given = NULL;
        if (p && !(json_broker_ids(replicas, "", &given, NULL) && broker_ids_equal(given, p->replicas))) {
            plan_refuse(ret, EINVAL,
                    "the field \"replicas\" differs from the replicas of %s-%d, and an election moves none. Leave it "
                    "out, or write the plan to admin/reassign_partitions first",
                    topic, partition);
            return true;
        }
    }
    return false;
}

bool plan_election(const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret)
{
    g_autoptr(GArray) partitions = NULL;
    if (!partition_list_decode(stored, &partitions, NULL))
        return false;
    if (!refuse_other_replicas(&a->admin, doc, ret) && !refuse_log_dirs(&a->admin, doc, ret))
        admin_elect_preferred_leaders(&a->admin, partitions, ret);
    return true;
}

/* Refuses a config change notification whose entity name is not percent-encoded. Brokers would forget the credentials
 * of a user who is named in that way. Returns false to store the notification as it is. */
bool plan_notification(
        const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret)
{
    g_autofree char *entity = NULL;
    if (notified_topic_refuse(&a->admin, stored, ret))
        return true;
    if (!config_change_decode(stored, &entity, NULL))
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
    if (!a->admin.decisions.writes_like_kafka)
        return admin_refuse_new_acls(&a->admin, &resource, acls, ret);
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
    return plan_entity_removal(&a->admin, r, ret);
}

/* Removes a user's config only if its name lacks Kafka's percent-encoding. Otherwise the rules in paths.c decide. */
bool plan_user_removal(const struct actions *a, const struct request *r, struct plan *ret)
{
    g_autofree char *encoded = config_encoded_path(&a->admin.dialect, r->path);
    return encoded && plan_config_removal(a, r, ret);
}
