#include "controller/program/repository/current.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/acls/acl_numbers.h"
#include "controller/remote/bootstrap/poller.h"
#include "controller/admin/readers/hidden_topics.h"
#include "controller/admin/readers/fresh_tree.h"
#include "controller/program/repository/differences.h"
#include "fs/base/clock.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

#define IGNORE_IT ". To leave this to others, list it in " IGNORE_FILE

/* Returns the advice for a topic that cannot be read. An ACL of the directory may be the cause, and its repair must not
 * depend on reading the topic. */
static const char *advice_for_topic(const struct comparison_scope *s, int err)
{
    if (err != EACCES || s->saves || !s->repository->has_access)
        return IGNORE_IT;
    return IGNORE_IT ". To repair its ACLs first, apply access/ alone: move " TOPICS_FILE
                     " out of the directory for that run";
}

static bool is_ignored(const struct comparison_scope *s, const char *path)
{
    g_autofree char *label = s->repository->ignored->len > 0 ? definition_label(path) : NULL;
    return label && ignored_paths_match(s->repository->ignored, label);
}

/* Returns whether any definition below the znode `top` is compared or saved. */
static bool needs_subtree(const struct comparison_scope *s, const char *top)
{
    const struct repository *r = s->repository;
    if (strcmp(top, PART_TOPICS) == 0)
        return (s->saves || r->has_topics) && !ignored_paths_have_all(r->ignored, top + 1);
    g_autoptr(GPtrArray) parents = definition_parents();
    for (guint i = 0; (s->saves || r->has_access) && i < parents->len; i++)
        if (path_is_under(parents->pdata[i], top) && !ignored_paths_have_all(r->ignored, (char *)parents->pdata[i] + 1))
            return true;
    return false;
}

/* The topics are always included, because the brokers' addresses come in the same Metadata response. */
unsigned current_parts(const struct comparison_scope *s)
{
    unsigned parts = SCOPE_TOPICS;
    if (needs_subtree(s, PART_TOPICS))
        parts |= SCOPE_TOPIC_CONFIGS;
    if (needs_subtree(s, "/config"))
        parts |= SCOPE_QUOTAS;
    if (needs_subtree(s, "/kafka-acl") || needs_subtree(s, "/kafka-acl-extended"))
        parts |= SCOPE_ACLS;
    return parts;
}

static bool lacks_authorizer(const struct omission *o)
{
    return o->err == EOPNOTSUPP && strstr(o->why, kafka_error_name(KERR_SECURITY_DISABLED));
}

static void complain_if_needed(const struct comparison_scope *s, const struct omission *o, struct complaints *c)
{
    const char *const of_freshness[] = {REASSIGN_PARTITIONS, "/controller", OMITTED_LATEST, NULL};
    const char *topic = path_child_of(o->subject, PART_TOPICS);
    bool is_needed = false;
    if (topic)
        is_needed = needs_subtree(s, PART_TOPICS) && !is_ignored(s, o->subject) && !lookup_is_internal(topic);
    else if (*o->subject == '/')
        is_needed = needs_subtree(s, o->subject) && !lacks_authorizer(o);
    const char *advice = topic ? advice_for_topic(s, o->err) : IGNORE_IT;
    if (is_needed)
        complain(c, o->subject + 1, "cannot be read: %s%s", o->why, o->err == ETIMEDOUT ? "" : advice);
    else if (strcmp(o->subject, OMITTED_QUOTAS) == 0)
        complain(c, NULL, "%s cannot be read: %s. To leave all quotas to others, list config in " IGNORE_FILE,
                o->subject, o->why);
    else if (strcmp(o->subject, OMITTED_ACLS) == 0)
        complain(c, NULL, "%s cannot be read: %s", o->subject, o->why);
    else if (o->err == ETIMEDOUT && g_strv_contains(of_freshness, o->subject))
        complain(c, NULL, "the broker may lack the latest changes, because the controller cannot confirm them: %s",
                o->why);
}

static void check_omissions(const struct comparison_scope *s, struct complaints *c)
{
    g_autoptr(GPtrArray) omissions = poller_omissions(s->admin->readers->config.poller, monotonic_ms() + OPERATION_MS);
    if (!omissions)
        complain(c, NULL, "the cluster does not respond");
    for (guint i = 0; omissions && i < omissions->len; i++)
        complain_if_needed(s, omissions->pdata[i], c);
}

/* Returns the directory's definition, or NULL. --save drops the entries that delete a topic, so it does not see them.
 */
static const struct definition *find_wanted(const struct comparison_scope *s, const char *path)
{
    const struct definition *d = g_hash_table_lookup(s->wanted, path);
    return d && d->deletes && s->saves ? NULL : d;
}

static void add_topic(
        const struct comparison_scope *s, const char *name, GHashTable *targets, GHashTable *all, struct complaints *c)
{
    struct mirror *tree = s->admin->mirror;
    g_autofree char *path = path_join(PART_TOPICS, name), *why = NULL;
    bool is_named = find_wanted(s, path) != NULL;
    if (is_ignored(s, path) || (lookup_is_internal(name) && !is_named))
        return;
    struct definition *d = definitions_add(all, path);
    GHashTable *config = NULL;
    int err = topic_definition_counts(tree, name, targets, &d->counts, &why);
    d->topic_id = g_strdup(d->counts.topic_id);
    bool is_needed = is_named || s->saves;
    if (err == 0 && is_needed)
        err = topic_definition_config(tree, name, &config, &why);
    else if (err == 0) /* Only --expect compares the overrides of other topics, if they can be read. */
        topic_definition_config(tree, name, &config, NULL);
    if (err != 0)
        complain(c, d->label, "%s%s", why ? why : g_strerror(err), err == EACCES ? advice_for_topic(s, err) : "");
    if (config)
        definition_set_config(d, config);
    if (config && is_needed && topic_definition_is_doubtful(tree, name, &d->counts))
        complaints_warn(c, d->label, "the moves are unknown, so the replication factor may count old and new replicas");
}

/* Checks that the topics in `missing` (name -> origin) do not exist. Metadata for all topics omits those that ACLs
 * hide, so only a request by name proves absence. */
static void check_absence(const struct comparison_scope *s, GHashTable *missing, struct complaints *c)
{
    AUTO_QUERY q;
    query_init(&q, s->admin->readers, "/");
    g_autoptr(GPtrArray) names = text_sorted_keys(missing);
    if (names->len == 0)
        return;
    /* Do not ask by name if this cluster is known to create the topics that a request names. */
    if (client_names_no_topics(q.readers->config.client)) {
        const char *origin = g_hash_table_lookup(missing, names->pdata[0]);
        if (s->saves && check_topic_access(&q) == TOPICS_MAY_BE_HIDDEN)
            complain(c, g_str_has_suffix(origin, THROUGH_A_LINK) ? origin : NULL,
                    "it is unknown whether topic %s still exists: %s", (char *)names->pdata[0], q.failure.why);
        return;
    }
    Request *r = metadata_request();
    for (guint i = 0; i < names->len; i++)
        metadata_add_topic(r, q.tree, names->pdata[i]);
    const struct MetadataResponse *m = query_ask_any(&q, r, -1);
    for (int32_t i = 0; m && i < m->Topics.n; i++) {
        const struct MetadataResponseTopic *t = &m->Topics.items[i];
        const char *origin = t->Name ? g_hash_table_lookup(missing, t->Name) : NULL;
        if (!origin)
            continue;
        g_hash_table_remove(missing, t->Name);
        if (t->ErrorCode == KERR_TOPIC_AUTHORIZATION_FAILED)
            complain(c, origin, "it is unknown whether it exists, because this user may not describe it%s",
                    advice_for_topic(s, EACCES));
        else if (t->ErrorCode != KERR_UNKNOWN_TOPIC_OR_PARTITION)
            complain(c, origin, "it is being created or deleted; try again");
    }
    if (g_hash_table_size(missing) > 0)
        complain(c, NULL, "it is unknown which topics exist: %s", m ? "the response lacks some" : q.failure.why);
}

bool current_warn_of_hidden(const struct comparison_scope *s, struct complaints *c)
{
    AUTO_QUERY q;
    query_init(&q, s->admin->readers, "/");
    if (!needs_subtree(s, PART_TOPICS) || check_topic_access(&q) != TOPICS_MAY_BE_HIDDEN)
        return false;
    complaints_warn(c, NULL, "%s%s", q.failure.err == EACCES ? "" : "topics may be hidden: ", q.failure.why);
    return true;
}

static void add_quotas_or_acls(const struct comparison_scope *s, const char *parent, GHashTable *all)
{
    g_autoptr(GPtrArray) names = mirror_children(s->admin->mirror, parent);
    for (guint i = 0; names && i < names->len; i++) {
        g_autofree char *path = path_join(parent, names->pdata[i]);
        g_autoptr(Bytes) data = lookup_data(s->admin->mirror, path);
        add_quotas_or_acls(s, path, all);
        if (!data || is_ignored(s, path))
            continue;
        struct definition *d = definitions_add(all, path);
        if (d->type == DEFINES_ACLS)
            definition_set_acls(d, acls_decode(data));
        else
            definition_set_config(d, config_pairs(data));
        if (d->config && g_hash_table_size(d->config) == 0) /* Skip a user who has a password but no quota. */
            g_hash_table_remove(all, path);
    }
}

/* Complains of ACLs that this cluster cannot apply. `old` is the cluster's definition, and may be NULL. */
static void check_acl_file(
        const struct admin *a, const struct definition *wanted, const struct definition *old, struct complaints *c)
{
    if (tree_unreadable(a->mirror, wanted->path, "ACLs", NULL) == EOPNOTSUPP)
        complain(c, wanted->origin, "the cluster has no authorizer, so it cannot have ACLs");
    for (guint i = 0; a->readers->service.numbers_principals && i < wanted->acls->len; i++) {
        const struct acl *acl = &g_array_index(wanted->acls, struct acl, i);
        if (acl_is_named(acl) && !(old && acls_contain(old->acls, acl)))
            complain(c, wanted->origin,
                    "the cluster lists %s under a number, so adding the name and removing the number would delete the "
                    "entry: write the number",
                    text_clip(acl->principal));
    }
}

static void check_wanted(const struct comparison_scope *s, GHashTable *all, struct complaints *c)
{
    g_autoptr(GHashTable) missing = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GPtrArray) paths = text_sorted_keys(s->wanted);
    for (guint i = 0; i < paths->len; i++) {
        const struct definition *d = find_wanted(s, paths->pdata[i]), *old = g_hash_table_lookup(all, paths->pdata[i]);
        if (!d)
            continue;
        if (d->type == DEFINES_ACLS)
            check_acl_file(s->admin, d, old, c);
        else if (d->type == DEFINES_TOPIC && !old && !is_ignored(s, d->path))
            g_hash_table_insert(missing, (char *)path_name(d->path), d->origin);
    }
    check_absence(s, missing, c);
}

GHashTable *current_read(const struct comparison_scope *s, struct complaints *c)
{
    GHashTable *all = definitions_new();
    g_autoptr(GHashTable) targets = admin_move_targets(s->admin);
    g_autoptr(GPtrArray) parents = definition_parents();
    g_autoptr(GPtrArray) topics = needs_subtree(s, PART_TOPICS) ? mirror_children(s->admin->mirror, PART_TOPICS) : NULL;
    check_omissions(s, c);
    for (guint i = 0; topics && i < topics->len; i++)
        add_topic(s, topics->pdata[i], targets, all, c);
    for (guint i = 0; i < parents->len; i++)
        if (needs_subtree(s, parents->pdata[i]))
            add_quotas_or_acls(s, parents->pdata[i], all);
    if (c->errors == 0)
        check_wanted(s, all, c);
    return all;
}

/* Returns the parts (enum scope_part) that can look different after the changes. ACLs can hide a topic. */
static unsigned parts_affected_by(const GPtrArray *changes)
{
    unsigned parts = 0;
    for (guint i = 0; i < changes->len; i++) {
        const struct difference *d = changes->pdata[i];
        if (d->subject->type != DEFINES_TOPIC)
            parts |= d->subject->type == DEFINES_QUOTA ? SCOPE_QUOTAS : SCOPE_ACLS | SCOPE_TOPICS;
        else if (d->wanted &&
                 (!d->old || d->wanted->deletes || d->wanted->counts.partitions > d->old->counts.partitions))
            parts |= SCOPE_TOPICS;
    }
    return parts;
}

GHashTable *current_reread(const struct comparison_scope *s, const GPtrArray *changes, struct complaints *c)
{
    AUTO_QUERY q;
    query_init(&q, s->admin->readers, "/");
    unsigned parts = current_parts(s) & (changes ? parts_affected_by(changes) : SCOPE_ALL);
    g_autofree char *why = NULL;
    g_autoptr(GPtrArray) paths = changes ? g_ptr_array_new() : text_sorted_keys(s->wanted);
    for (guint i = 0; changes && i < changes->len; i++)
        if (((const struct difference *)changes->pdata[i])->kind != KIND_MANUAL)
            g_ptr_array_add(paths, ((const struct difference *)changes->pdata[i])->subject->path);
    /* Collect the topics that the tree already has. Their configs must be read separately, because a poll of the topics
     * reads only the configs of new ones. */
    g_autoptr(GPtrArray) known = g_ptr_array_new_with_free_func(g_free);
    for (guint i = 0; i < paths->len; i++)
        if (path_is_under(paths->pdata[i], PART_TOPICS) && mirror_exists(q.tree, paths->pdata[i]))
            g_ptr_array_add(known, g_strdup(path_name(paths->pdata[i])));
    int err = (parts & SCOPE_TOPICS) && needs_subtree(s, PART_TOPICS) ? query_reread(&q, PART_TOPICS, &why) : 0;
    for (guint i = known->len; i-- > 0;)
        if (!lookup_topic_exists(q.tree, known->pdata[i])) /* It has been deleted. */
            g_ptr_array_remove_index_fast(known, i);
    if (err == 0 && known->len > 0)
        err = query_reread_topic_configs(&q, known, &why);
    if (err == 0 && (parts & SCOPE_QUOTAS))
        err = query_reread(&q, "/config/users", &why);
    if (err == 0 && (parts & SCOPE_ACLS))
        err = query_reread(&q, "/kafka-acl", &why);
    if (err == 0)
        return current_read(s, c);
    complain(c, NULL, "cannot read the cluster again: %s", why);
    return definitions_new();
}
