#include "controller/mount/namespace/actions.h"
#include <errno.h>
#include <string.h>
#include "controller/admin/topics/bare_topics.h"
#include "controller/admin/write.h"
#include "controller/admin/write_polls.h"
#include "controller/config/notifications.h"
#include "controller/admin/record.h"
#include "controller/admin/runner.h"
#include "controller/admin/reassign/mover/mover.h"
#include "controller/mount/namespace/acl_text.h"
#include "controller/mount/namespace/admin_actions.h"
#include "controller/mount/namespace/copied.h"
#include "controller/mount/namespace/deletion_marks.h"
#include "controller/mount/namespace/notified_topic.h"
#include "controller/mount/namespace/password_text.h"
#include "controller/mount/namespace/plain_edit.h"
#include "controller/mount/namespace/polled_rules.h"
#include "controller/mount/namespace/schema.h"
#include "controller/mount/namespace/written_text.h"
#include "controller/mount/state/advice.h"
#include "fs/tree/path.h"

/* ---- sequential names ---- */

static bool is_sequential_prefix(const char *path)
{
    return path_is_sequential_prefix(path_row_of(path), path);
}

static void plan_sequential(const char *path, struct bytes *data, struct plan *ret)
{
    ret->result_op = txn_create(plan_txn(ret, false), path, bytes_ref(data), CREATE_SEQUENTIAL);
}

/* ---- every mount ---- */

static bool run_always(const struct actions *a, const char *path, const struct request *r, struct plan *ret)
{
    const struct path_operations *operations = path ? &path_row_of(path)->operations : NULL;
    return operations && operations->always && operations->always(a, r, ret);
}

/* The rules that hold in a raw mount, too. False: none applies. */
static bool plan_always(const struct actions *a, const struct request *r, struct plan *ret)
{
    if (run_always(a, r->new_path, r, ret) || run_always(a, r->path, r, ret))
        return true;
    if (r->type == REQ_RENAME)
        return refuse_mark_rename(a, r, ret);
    if (r->type == REQ_TOUCH)
        ret->type = PLAN_NOTHING;
    return r->type == REQ_TOUCH;
}

static void plan_raw(const struct actions *a, const struct request *r, struct plan *ret)
{
    bool creates = r->type == REQ_CREATE || r->type == REQ_MKDIR;
    if (creates && is_sequential_prefix(r->path))
        plan_sequential(r->path, r->type == REQ_CREATE ? (struct bytes *)r->value : NULL, ret);
    else if (r->type == REQ_RENAME && !r->path && is_sequential_prefix(r->new_path))
        plan_sequential(r->new_path, (struct bytes *)r->value, ret);
    else
        plan_default(a->admin.mirror, r, ret);
    if (ret->type == PLAN_TXN)
        ret->txn->is_raw = true;
}

/* ---- what is refused outside raw ---- */

/* Refuses changes that only the cluster itself may make. */
static bool refuse_protected(const struct path_row *row, const struct request *r, struct plan *ret)
{
    bool is_operation = r->type == REQ_SET && r->value && row->operations.write;
    bool makes_again = r->type == REQ_MKDIR && (row->flags & PATH_MADE_NULL);
    if ((row->flags & PATH_PERMANENT) && !makes_again && !is_operation) {
        plan_refuse(ret, EPERM, "the cluster depends on this node; mount with `-o raw` to change or remove it");
        return true;
    }
    if (r->type == REQ_CREATE && row->format == FORMAT_OPAQUE && (row->flags & PATH_DIRECTORY)) {
        plan_refuse(ret, EISDIR, "this is a directory in Kafka's tree: use mkdir");
        return true;
    }
    return row->operations.guard && row->operations.guard(r, ret);
}

/* Refuses to make a node of an impossible name. */
static bool refuse_name(const char *path, struct plan *ret)
{
    char *why;
    int err = schema_check_name(path, &why);
    if (err != 0)
        plan_refuse_with(ret, err, why);
    if (strcmp(path, "/config/topics/<default>") == 0)
        plan_refuse(ret, err, "%s. The defaults of topics are broker keys, in config/brokers/<default>", ret->reason);
    return err != 0;
}

int actions_may_write(const char *path, bool creates, char **ret_why)
{
    const struct request r = {.type = creates ? REQ_CREATE : REQ_SET, .path = path};
    struct plan plan = {0};
    const struct path_row *row = path_row_of(path);
    bool is_operation = (row->flags & PATH_PERMANENT) && row->operations.write;
    if (!is_operation && !refuse_protected(row, &r, &plan) && creates)
        refuse_name(path, &plan);
    *ret_why = g_steal_pointer(&plan.reason);
    return plan.err;
}

/* ---- values ---- */

/* Returns whether a node in the directory of `path` stores this document, so that the write is a copy of a znode. */
static bool copies_sibling(struct mirror *m, const char *path, const struct bytes *value)
{
    g_autofree char *text = g_strchomp(g_strdup(value->data));
    g_autofree char *parent = path_parent(path);
    g_autoptr(GPtrArray) names = path_has(path, PATH_REQUEST) ? NULL : mirror_children(m, parent);
    for (guint i = 0; names && i < names->len; i++) {
        g_autofree char *sibling = path_join(parent, names->pdata[i]);
        g_autoptr(Bytes) data = lookup_data(m, sibling);
        if (data && g_str_has_prefix(data->data, text))
            return true;
    }
    return false;
}

/* Refuses a document with a field that would not be carried out. The value of a saved tree only gets a warning. */
static bool refuse_unsupported_field(const struct admin *a, const struct request *r, struct plan *ret)
{
    g_autofree char *why = NULL, *original = write_original_path(a);
    g_autoptr(cJSON) doc = json_parse_with_nul(r->value->data, r->value->len, NULL);
    g_autoptr(Bytes) stored = doc ? lookup_data(a->mirror, original ? original : r->path) : NULL;
    if (!doc || !schema_find_unsupported(r->path, doc, stored, &why) || copies_sibling(a->mirror, r->path, r->value))
        return false;
    if (a->write->is_strict)
        plan_refuse(ret, EINVAL, "%s", why);
    else
        plan_warn(ret, "%s", why);
    return a->write->is_strict;
}

static void plan_clean_write(const struct actions *a, const struct request *r, struct plan *ret)
{
    const struct path_row *row = path_row_of(r->path);
    bool is_blank = strspn(r->value->data, " \t\r\n\v\f") == r->value->len;
    if (row->format != FORMAT_OPAQUE && is_blank && r->type != REQ_APPEND) {
        g_autoptr(Bytes) old = lookup_data(a->admin.mirror, r->path);
        if (r->type == REQ_SET && old)
            plan_refuse(ret, EINVAL, "an empty value changes nothing: the old value stays%s",
                    row->flags & PATH_ENTITY ? ". To remove a key, append -KEY with >>" : "");
        else
            plan_refuse_with(ret, EINVAL, schema_why_needed(r->path, r->type == REQ_SET));
        return;
    }
    if (row->fields && refuse_unsupported_field(&a->admin, r, ret))
        return;
    if (row->format == FORMAT_CONFIG) {
        plan_config_write(a, r, ret);
        return;
    }
    g_autoptr(Bytes) stored = NULL;
    g_autoptr(cJSON) doc = NULL;
    char *why;
    int err = schema_check_value(&a->admin.dialect, r->path, r->value, &stored, &doc, &why);
    if (err != 0) {
        plan_refuse_with(ret, err, why);
        return;
    }
    const cJSON *list = row->flags & PATH_REQUEST ? cJSON_GetObjectItemCaseSensitive(doc, "partitions") : NULL;
    if (cJSON_IsArray(list) && !list->child) { /* This is the plan or the election of a balanced cluster. */
        ret->type = PLAN_NOTHING;
        if (strcmp(r->path, REASSIGN_PARTITIONS) != 0 && strcmp(r->path, PREFERRED_ELECTION) != 0)
            plan_refuse(ret, EINVAL, "partitions: the list is empty");
        return;
    }
    if (row->operations.write && row->operations.write(a, r, doc, stored, ret))
        return;
    if (r->type == REQ_CREATE && path_is_sequential_prefix(row, r->path))
        plan_sequential(r->path, stored, ret);
    else
        plan_stored_value(a->admin.mirror, r, stored, ret);
}

/* The first document of a resource is stored as it is written, where nothing else needs to happen. */
static void plan_appended_acls(const struct actions *a, const struct request *r, const struct request *clean,
        const struct acl_resource *resource, struct plan *ret)
{
    g_autoptr(Bytes) stored = lookup_data(a->admin.mirror, r->path);
    bool is_first = !a->admin.decisions.writes_like_kafka && (!stored || stored->len == 0);
    g_autoptr(cJSON) doc = is_first ? json_parse_with_nul(clean->value->data, clean->value->len, NULL) : NULL;
    if (!doc) {
        plan_acl_append(&a->admin, r, resource, ret);
        return;
    }
    struct request whole = *clean;
    whole.type = mirror_exists(a->admin.mirror, r->path) ? REQ_SET : REQ_CREATE;
    plan_clean_write(a, &whole, ret);
    ret->plan_again = true;
}

static void plan_text(const struct actions *a, const struct request *r, struct plan *ret)
{
    if (path_row_of(r->path)->format == FORMAT_OPAQUE) {
        plan_clean_write(a, r, ret);
        return;
    }
    g_autoptr(Bytes) text = written_text_clean(r->value);
    struct request clean = *r;
    struct acl_resource resource;
    clean.value = text;
    bool appends_acls = r->type == REQ_APPEND && acl_resource_of(r->path, &resource);
    if (appends_acls)
        plan_appended_acls(a, r, &clean, &resource, ret);
    else
        plan_clean_write(a, &clean, ret);
    bool invalid = ret->type == PLAN_REFUSE && ret->err == EINVAL &&
                   !(appends_acls && acl_text_is_line(r->value->data, r->value->len));
    char *better = invalid ? written_text_why_refused(r->value->data, r->value->len) : NULL;
    if (better) {
        g_free(ret->reason);
        ret->reason = better;
    }
}

/* A password can be written to the wrong file. config_text.h judges configs. */
static void plan_write(const struct actions *a, const struct request *r, struct plan *ret)
{
    plan_text(a, r, ret);
    if (path_row_of(r->path)->format == FORMAT_CONFIG || path_has(r->path, PATH_NOT_KAFKAS) ||
            !password_is_in(r->value->data, r->value->len))
        return;
    if (ret->type == PLAN_TXN) {
        plan_warn(ret,
                "this looks like a password, and is stored in clear text. A user's file is config/users/NAME/.data");
    } else if (ret->type == PLAN_REFUSE && ret->err == EINVAL) { /* the reason could quote it */
        g_clear_pointer(&ret->reason, g_free);
        password_refuse(&ret->reason);
    }
}

/* ---- renames ---- */

/* Reads the source of a rename. Refuses it, and returns false, unless it is a plain file that may go. */
static bool take_source(
        const struct actions *a, const char *path, struct bytes **ret_data, struct zstat *ret_stat, struct plan *ret)
{
    mirror_rdlock(a->admin.mirror);
    struct znode *n = mirror_find(a->admin.mirror, path);
    bool directory = n && znode_is_directory(n);
    if (n && !directory) {
        *ret_data = bytes_ref(znode_data(n));
        *ret_stat = *znode_stat(n);
    }
    mirror_unlock(a->admin.mirror);

    if (!n)
        plan_refuse(ret, ENOENT, "the node does not exist");
    else if (directory)
        plan_refuse(ret, EPERM, "a directory cannot be moved");
    else if (path_has(path, PATH_PERMANENT))
        plan_refuse(ret, EPERM, "the cluster depends on this node; mount with `-o raw` to change or remove it");
    else if (ret_stat->ephemeral_owner != 0)
        plan_refuse(ret, EPERM, "an ephemeral entry cannot be moved%s",
                strcmp(path, "/controller") == 0 ? ". To start an election: rm controller" : "");
    else if (strcmp(path, REASSIGN_PARTITIONS) == 0)
        plan_refuse(ret, EPERM, "a reassignment plan cannot be renamed; to cancel it, remove it with `rm`");
    else
        return true;
    ret->of_source = true;
    if (n && !directory)
        *ret_data = bytes_unref(*ret_data);
    return false;
}

static void plan_judged(const struct actions *a, const struct request *r, struct plan *ret);

static bool plan_source_removal(const struct actions *a, const char *path, const struct zstat *seen, struct plan *ret)
{
    plan_judged(a, &(struct request){.type = REQ_UNLINK, .path = path}, ret);
    plain_edit_review(&a->admin, /* raw= */ false, ret);
    if (ret->type == PLAN_TXN)
        txn_expect(ret->txn, 0, seen);
    ret->of_source = true;
    return ret->type == PLAN_TXN;
}

/* The source is judged as if it were removed, and the target as if it were written. Both are one transaction. */
static void plan_rename(const struct actions *a, const struct request *r, struct plan *ret)
{
    g_autoptr(Bytes) data = NULL;
    struct zstat source = {0};
    if (r->path && (!take_source(a, r->path, &data, &source, ret) || !plan_source_removal(a, r->path, &source, ret)))
        return;
    __attribute__((cleanup(plan_clear))) struct plan removal = *ret;
    *ret = (struct plan){0};

    bool exists = !is_sequential_prefix(r->new_path) && mirror_exists(a->admin.mirror, r->new_path);
    struct request write = *r;
    write.type = exists ? REQ_SET : REQ_CREATE;
    write.path = r->new_path;
    write.new_path = NULL;
    write.value = r->path ? data : r->value;
    if (exists && !r->replace)
        plan_refuse(ret, EEXIST, "%s already exists", r->new_path);
    else
        plan_judged(a, &write, ret);
    plain_edit_review(&a->admin, /* raw= */ false, ret);

    if (r->path && ret->type == PLAN_TXN)
        admin_merge_plans(ret, &removal);
    else if (ret->type == PLAN_NOTHING && ret->reason)
        plan_refuse_with(ret, EINVAL, g_steal_pointer(&ret->reason));
    else if (ret->type == PLAN_NOTHING)
        plan_refuse(ret, EINVAL, "%s cannot be empty", r->new_path);
}

/* ---- the whole ---- */

static void plan_create(const struct actions *a, const struct path_row *row, const struct request *r, struct plan *ret)
{
    if (refuse_name(r->path, ret))
        return;
    if (row->operations.mkdir && (r->type == REQ_MKDIR || (row->flags & PATH_MARKER)))
        row->operations.mkdir(a, r, ret);
    else if (r->type == REQ_CREATE)
        plan_write(a, r, ret);
    else if (schema_needs_value(r->path))
        plan_refuse_with(ret, EINVAL, schema_why_needed(r->path, false));
    else if (is_sequential_prefix(r->path))
        plan_sequential(r->path, NULL, ret);
    else
        plan_default(a->admin.mirror, r, ret);
    g_autofree char *meant =
            ret->type == PLAN_TXN && (row->flags & PATH_NOT_KAFKAS) ? schema_meant_path(r->path) : NULL;
    if (meant)
        plan_warn(ret, "Kafka ignores this node; did you mean %s?", meant + 1);
}

static void plan_removal(const struct actions *a, const struct path_row *row, const struct request *r, struct plan *ret)
{
    bool is_temporary = r->context == CONTEXT_TEMPORARY && (row->flags & PATH_ENTITY);
    if (is_temporary && plan_entity_removal(&a->admin, r, ret))
        return;
    if (!row->operations.remove || !row->operations.remove(a, r, ret))
        plan_default(a->admin.mirror, r, ret);
}

static void plan_judged(const struct actions *a, const struct request *r, struct plan *ret)
{
    if (r->type == REQ_RENAME) {
        plan_rename(a, r, ret);
        return;
    }
    const struct path_row *row = path_row_of(r->path);
    if (refuse_protected(row, r, ret))
        return;
    if (r->type == REQ_MKDIR || r->type == REQ_CREATE) {
        plan_create(a, row, r, ret);
    } else if (r->type == REQ_APPEND) {
        if (mirror_exists(a->admin.mirror, r->path) || !refuse_name(r->path, ret))
            plan_write(a, r, ret);
    } else if (r->value) {
        plan_write(a, r, ret);
    } else {
        plan_removal(a, row, r, ret);
    }
}

static void plan_request(const struct actions *a, const struct request *request, struct plan *ret)
{
    if ((request->context == CONTEXT_COPY && plan_copied(a, request, ret)) || plan_always(a, request, ret))
        return;
    if (request->raw)
        plan_raw(a, request, ret);
    else
        plan_judged(a, request, ret);
    if (ret->type == PLAN_TXN && marked_topic(request->path))
        ret->txn->makes_room = true;
}

static bool refuse_during_migration(const struct actions *a, struct plan *ret)
{
    bool is_migrating = admin_kind(&a->admin).live && lookup_is_migrating(a->admin.mirror);
    if (is_migrating)
        plan_refuse(ret, EROFS,
                "the cluster is migrating to KRaft, so ZooKeeper is read-only: the KRaft controller ignores changes to "
                "it");
    return is_migrating;
}

bool actions_has_settings(struct mirror *mirror, const char *path)
{
    g_autoptr(Bytes) data = lookup_data(mirror, path);
    if (!data || data->len == 0)
        return false;
    if (!path_is_under(path, "/config")) {
        g_autoptr(GArray) acls = acls_decode(data);
        return acls->len > 0 || !acls_are_all(acls, data);
    }
    g_autoptr(GHashTable) pairs = config_pairs(data);
    return g_hash_table_size(pairs) > 0 || !config_is_well_formed(data);
}

/* The values would be gone before the new file is judged, and would stay gone if that is refused. */
static bool refuse_replacement(const struct admin *a, const struct request *r, struct plan *ret)
{
    if (!r->begins_replacement)
        return false;
    if (admin_kind(a).polled && !admin_reread(a, r->path, ret))
        return true;
    if (!actions_has_settings(a->mirror, r->path))
        return false;
    plan_refuse(ret, EPERM,
            "this program removes the file in order to replace or move it, which would drop its values first. Write it "
            "with > or plain cp, or use kafkafs --apply");
    return true;
}

static void plan_for_source(const struct actions *a, const struct request *request, struct plan *ret)
{
    if (!polled_rules_read_needs(&a->admin, request, ret) || refuse_replacement(&a->admin, request, ret))
        return;
    if (polled_rules_begin(a, request, ret) || refuse_during_migration(a, ret))
        return;
    if (admin_kind(&a->admin).live &&
            path_has(request->new_path ? request->new_path : request->path, PATH_NOT_KAFKAS)) {
        plan_refuse(ret, EINVAL, "only Kafka's own top-level nodes are mounted: use zookeeper-shell.sh for others");
        return;
    }
    plan_request(a, request, ret);
    if (admin_kind(&a->admin).live && ret->type == PLAN_COMMAND)
        plan_refuse(ret, EPERM, "%s",
                marked_topic(request->path) ? "the topic is already marked for deletion. To make the cluster's "
                                              "controller retry: rm controller"
                                            : "kafkafs cannot start or stop the brokers of a live cluster: use "
                                              "kafka-server-start.sh or kafka-server-stop.sh");
    plain_edit_review(&a->admin, request->raw, ret);
}

/* The requests of a saved tree are old: a delete marker would delete today's topic of that name, and a plan may be for
 * a topic that is gone. Its values were stored once, so a hosted cluster stores them again even if they have no effect.
 */
static void plan_saved_tree(const struct actions *a, const struct request *r, struct plan *ret)
{
    const char *path = r->new_path ? r->new_path : r->path;
    bool is_marker = marked_topic(path) || (r->value && strcmp(path, "/admin/delete_topics") == 0);
    bool is_request = path_has(path, PATH_REQUEST);
    a->admin.write->is_strict = is_request || a->admin.decisions.applies_live_rules;
    if (is_marker)
        plan_refuse(ret, EPERM, "a saved delete marker starts no deletion; to start one, use mkdir");
    else
        plan_for_source(a, r, ret);
    if (is_marker || (is_request && !a->admin.decisions.applies_live_rules && ret->type == PLAN_REFUSE)) {
        plan_refuse(ret, 0, "not copied: %s", ret->reason ? ret->reason : g_strerror(ret->err));
        ret->type = PLAN_NOTHING;
    }
}

static void plan_state_write(const struct actions *a, const struct request *r, struct plan *ret)
{
    static const struct state_operations none;
    bool has_brokers = a->admin.readers->reader != NULL;
    const struct state_operations *operations = has_brokers ? &path_row_of(r->path)->state : &none;
    if (!polled_rules_read_needs(&a->admin, r, ret))
        return;
    g_autoptr(Bytes) text = r->value ? written_text_clean(r->value) : NULL;
    if (text && strlen(text->data) != text->len)
        plan_refuse_with(ret, EINVAL,
                written_text_why_refused(r->value->data, r->value->len) ?: g_strdup("the text has a NUL byte"));
    else if (r->type == REQ_MKDIR && operations->mkdir)
        operations->mkdir(a, r, ret);
    else if (text && operations->lines)
        operations->lines(&a->admin, text->data, ret);
    else if (r->type != REQ_RMDIR || !operations->rmdir || !operations->rmdir(a, r, ret))
        plan_refuse_with(ret, EPERM, state_why_fixed(r->path, r->type));
    if (ret->type == PLAN_TXN && !ret->carried_out && txn_changes(ret->txn))
        refuse_during_migration(a, ret);
}

void actions_plan_reviewed(
        const struct actions *shared, const struct request *request, struct review *review, struct plan *ret)
{
    __attribute__((cleanup(write_end))) struct write_context write;
    struct actions writing = *shared;
    const struct actions *a = &writing;
    writing.admin = write_begin(&shared->admin, &write, request, review);
    *ret = (struct plan){0};
    bare_topics_begin_write(a->admin.bare_topics, request);
    if (request->context == CONTEXT_STATE)
        plan_state_write(a, request, ret);
    else if (request->in_saved_tree && !a->admin.guard)
        plan_saved_tree(a, request, ret);
    else
        plan_for_source(a, request, ret);
    record_close(request, ret);
    bool mount_notifies = admin_kind(&a->admin).live ? !request->raw : a->admin.decisions.notifies;
    bool adds_notifications = mount_notifies && ret->type == PLAN_TXN && !ret->carried_out && !write.has_notifications;
    if (adds_notifications) {
        notified_topic_warn(&a->admin, request, ret);
        notifications_add(ret->txn, /* encode= */ a->admin.decisions.writes_like_kafka);
    }
    mover_join(&a->admin, ret);
    bare_topics_follow_plan(a->admin.bare_topics, request, ret);
    if (ret->type == PLAN_COMMAND) /* It runs when `writing` has gone. */
        ret->command_ctx = (void *)shared;
}

void actions_plan(const struct actions *a, const struct request *request, struct plan *ret)
{
    actions_plan_reviewed(a, request, NULL, ret);
}
