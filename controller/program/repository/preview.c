#include "controller/program/repository/preview.h"

#include <string.h>
#include "controller/admin/acls/acl_states.h"
#include "controller/admin/topics/partition_limits.h"
#include "controller/admin/topics/topic_parts.h"
#include "controller/config/node_name.h"
#include "controller/program/repository/deletions.h"
#include "controller/program/repository/permissions.h"
#include "fs/base/clock.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

struct preview {
    struct changes *changes;
    const struct admin *admin;
    struct complaints *complaints;
    GHashTable *reviews; /* the name of a topic -> the struct review that describes all changes of that topic */
};

/* Returns a review (admin/confirm/review.h) that always asks for confirmation, so that an operation describes its
 * change but stops before making it. */
static struct review *review_new(void)
{
    struct review *r = g_new(struct review, 1);
    review_init(r, CONFIRM_ALL);
    r->changes = true;
    return r;
}

static void review_free(void *review)
{
    review_clear(review);
    g_free(review);
}

static void take_review(struct difference *d, struct review *r)
{
    review_tell_warnings(r);
    d->effect = g_strdup(r->text->str);
    if (r->takes || r->is_risky)
        d->kind = KIND_RISKY;
}

static void report_refusal(const struct preview *p, const struct difference *d, int err, const char *why)
{
    const char *subject = d->subject->origin ? d->subject->origin : d->subject->label;
    if (err == EACCES && !p->changes->will_be_applied)
        complaints_warn(
                p->complaints, subject, "Kafka could not validate the change, because this user may not make it");
    else if (err == EACCES)
        complain(p->complaints, subject, "this user may not make the change: %s", why);
    else
        complain(p->complaints, subject, "%s", why ? why : g_strerror(err));
}

static void review_quota_edits(const GArray *edits, struct review *r)
{
    for (guint i = 0; i < edits->len; i++) {
        const struct config_edit *edit = &g_array_index(edits, struct config_edit, i);
        if (edit->op == CONFIG_DELETE || g_ascii_strtod(edit->value, NULL) <= 0) /* A rate of 0 stops clients. */
            r->is_risky = true;
    }
}

static void take_review_of_file(struct difference *d, struct review *r)
{
    /* Warn of a new file such as orders.json. Its resource is "orders.json", so its Deny does not protect "orders". */
    if (!d->old && g_str_has_suffix(d->subject->path, ".json"))
        review_keep_warnings(r, "the ending .json counts as part of Kafka's name; if it is not, rename the file");
    take_review(d, r);
}

static void preview_quotas(const struct preview *p, struct difference *const *quotas, guint n)
{
    g_autofree struct alter_config *ops = g_new(struct alter_config, n);
    g_autofree struct review *reviews = g_new(struct review, n);
    g_autofree struct plan *plans = g_new0(struct plan, n);
    for (guint i = 0; i < n; i++) {
        ops[i] = difference_quota_change(&p->admin->dialect, quotas[i]);
        review_init(&reviews[i], CONFIRM_ALL);
        reviews[i].changes = true;
        review_quota_edits(ops[i].edits, &reviews[i]);
    }
    admin_alter_quotas(p->admin, ops, reviews, n, plans);
    for (guint i = 0; i < n; i++) {
        if (plans[i].type == PLAN_REFUSE)
            report_refusal(p, quotas[i], plans[i].err, plans[i].reason);
        take_review_of_file(quotas[i], &reviews[i]);
        review_clear(&reviews[i]);
        plan_clear(&plans[i]);
        g_array_unref((GArray *)ops[i].edits);
    }
}

static void preview_acls(const struct preview *p, struct difference *d)
{
    __attribute__((cleanup(plan_clear))) struct plan plan = {0};
    struct alter_acls acls = {.add = d->wanted ? d->wanted->acls : NULL, .replace = true};
    struct review *r = p->admin->write->review = review_new();
    acl_resource_of(d->subject->path, &acls.resource);
    admin_alter_acls(p->admin, &acls, &plan);
    if (!r->stopped)
        report_refusal(p, d, plan.err, plan.reason);
    take_review_of_file(d, r);
    g_clear_pointer(&p->admin->write->review, review_free);
}

static void check_acl_permission(const struct preview *p)
{
    const struct difference *any = NULL;
    for (guint i = 0; i < p->changes->differences->len; i++) {
        const struct difference *d = p->changes->differences->pdata[i];
        if (d->subject->type == DEFINES_ACLS && d->kind != KIND_MANUAL)
            any = d;
    }
    if (any && permissions_lack(permissions_on_cluster(p->admin), OPERATION_ALTER))
        report_refusal(p, any, EACCES, "ACLs need the Alter permission on the cluster");
}

/* Returns the ACLs as they are now and after all changes, or NULL if no ACL changes. The ignored files count too. */
static AclStates *read_acl_states(const struct admin *a, const GPtrArray *differences)
{
    g_autoptr(GArray) changes = g_array_new(FALSE, FALSE, sizeof(struct acl_file_change));
    g_autoptr(GPtrArray) names = g_ptr_array_new_with_free_func(g_free);
    for (guint i = 0; i < differences->len; i++) {
        const struct difference *d = differences->pdata[i];
        struct acl_file_change change = {.path = d->subject->path, .after = d->wanted ? d->wanted->acls : NULL};
        if (d->subject->type != DEFINES_ACLS || !acl_resource_of(change.path, &change.resource))
            continue;
        change.resource.name = resource_real_name(&a->dialect, change.resource.name);
        g_ptr_array_add(names, (char *)change.resource.name);
        g_array_append_val(changes, change);
    }
    return changes->len > 0 ? acl_states_of_all(a, changes) : NULL;
}

static void add_edit(void *key, void *value, void *edits)
{
    config_edits_add(edits, CONFIG_SET, key, value);
}

static void add_topic(const struct preview *p, struct difference *d)
{
    GArray *config = config_edits_new();
    struct create_topic topic = {.name = path_name(d->wanted->path),
            .config = config,
            .scope = d->wanted->config ? SCOPE_DOCUMENT : SCOPE_KEYS,
            .partitions = d->wanted->counts.partitions};
    /* If the partitions now differ in their replication factor, none is requested. The user must fix that by hand. */
    if (!d->old || d->old->counts.other_factor == 0)
        topic.replication_factor = d->wanted->counts.replication_factor;
    if (d->wanted->config)
        g_hash_table_foreach(d->wanted->config, add_edit, config);
    g_array_append_val(p->changes->topics, topic);
    g_hash_table_insert(p->changes->by_topic, (char *)topic.name, d);
    g_hash_table_insert(p->reviews, (char *)topic.name, review_new());
}

static void run_step(const struct preview *p, operation_step *step, struct topic_part *part)
{
    __attribute__((cleanup(plan_clear))) struct plan plan = {
            .type = PLAN_TXN, .carried_out = true, .keeps_all_warnings = true};
    struct review *r = p->admin->write->review = g_hash_table_lookup(p->reviews, part->change.topic);
    if (!step || part->err != 0)
        return;
    step(p->admin, part->change.state, &plan);
    topic_part_copy_refusal(&part->change, &plan);
    if (part->err == 0)
        review_keep_warnings(r, plan.reason);
}

/* Runs the steps prepare, guard, validate and review (admin/runner.h) for each topic change in `parts`. All reviews run
 * last, so that they can share their requests (admin/topics/usage_preview.h). */
static void review_parts(const struct preview *p, const GPtrArray *parts)
{
    for (guint i = 0; i < parts->len; i++) {
        struct topic_part *part = parts->pdata[i];
        if (part->change.action != TOPIC_CONFIGURE)
            run_step(p, part->type->prepare, part);
        run_step(p, part->type->guard, part);
        run_step(p, part->type->requests.validate, part);
    }
    topic_parts_expect_review(p->admin, parts);
    for (guint i = 0; i < parts->len; i++)
        run_step(p, ((struct topic_part *)parts->pdata[i])->type->review, parts->pdata[i]);
    p->admin->write->review = NULL;
}

int64_t changes_announce_wait(const struct changes *changes)
{
    enum { NOTICEABLE_MS = 3000 };
    int64_t left_ms = changes->throttled_ms - monotonic_ms();
    if (left_ms >= NOTICEABLE_MS)
        journal_error(changes->scope.admin->errors, 0, "/", "waiting %d s for the controller mutation quota",
                (int)(left_ms / 1000));
    return MAX(left_ms, 0);
}

/* Lets the cluster validate the topic changes. Before each request it waits until the previous request's throttle has
 * ended, because a broker reads nothing from a throttled connection. */
static void validate_parts(const struct preview *p, struct plan *plan)
{
    AUTO_TOPIC_BATCH b = topic_parts_batch(p->changes->parts, TOPIC_GROW);
    p->changes->default_factor = b.default_factor = topic_batch_default_factor(p->admin, &b, plan);
    while (b.waiting.length > 0 && plan->type == PLAN_TXN) {
        g_usleep((gulong)changes_announce_wait(p->changes) * 1000);
        topic_batch_validate_next(p->admin, &b, topic_part_copy_refusal, plan);
        p->changes->throttled_ms = p->admin->write->throttled_ms;
    }
}

/* Returns why the change failed, with TOPIC in place of the topic's name, so that equal causes have equal texts. */
static char *cause_of(const struct topic_part *part)
{
    g_autofree char *name = g_regex_escape_string(part->change.topic, -1);
    g_autofree char *pattern = g_strdup_printf("(?<=[Tt]opic |[Tt]opic '|topics/|replicas/)%s(?![\\w-]|\\.\\w)", name);
    g_autoptr(GRegex) regex = g_regex_new(pattern, G_REGEX_RAW, 0, NULL);
    return g_regex_replace_literal(regex, part->why, -1, 0, "TOPIC", 0, NULL);
}

static void report_refused_parts(const struct preview *p, const GPtrArray *parts)
{
    g_autoptr(GHashTable) seen = text_set_new(), shared = text_set_new();
    for (guint i = 0; i < parts->len; i++) {
        const struct topic_part *part = parts->pdata[i];
        if (part->err != 0 && !g_hash_table_add(seen, cause_of(part)))
            g_hash_table_add(shared, cause_of(part));
    }
    for (guint i = 0; i < parts->len; i++) {
        const struct topic_part *part = parts->pdata[i];
        g_autofree char *cause = part->err != 0 ? cause_of(part) : NULL;
        if (cause)
            report_refusal(p, g_hash_table_lookup(p->changes->by_topic, part->change.topic), part->err,
                    g_hash_table_contains(shared, cause) ? cause : part->why);
    }
}

static void preview_topics(const struct preview *p)
{
    __attribute__((cleanup(plan_clear))) struct plan plan = {.type = PLAN_TXN};
    struct changes *changes = p->changes;
    const struct create_topic *topics = &g_array_index(changes->topics, struct create_topic, 0);
    if (partitions_refuse_excess(p->admin, topics, changes->topics->len, &plan)) {
        complain(p->complaints, NULL, "%s", plan.reason);
        return;
    }
    changes->parts = topic_parts_find(p->admin, topics, changes->topics->len, &plan);
    review_parts(p, changes->parts);
    validate_parts(p, &plan);
    report_refused_parts(p, changes->parts);
    if (plan.type == PLAN_REFUSE)
        complain(p->complaints, NULL, "%s", plan.reason);
    for (guint i = 0; i < changes->topics->len; i++)
        take_review(g_hash_table_lookup(changes->by_topic, topics[i].name),
                g_hash_table_lookup(p->reviews, topics[i].name));
}

static void preview_deletions(const struct preview *p)
{
    __attribute__((cleanup(write_end))) struct write_context write;
    const struct admin a = write_begin_step(p->changes->scope.admin, &write);
    p->changes->deletions = deletions_preview(&a, p->changes->differences);
    for (guint i = 0; i < p->changes->deletions->len; i++) {
        struct topic_deletion *d = p->changes->deletions->pdata[i];
        if (d->err != 0)
            report_refusal(p, d->difference, d->err, d->why);
        take_review(d->difference, &d->preview);
    }
}

static void clear_topic(void *topic)
{
    g_array_unref((GArray *)((struct create_topic *)topic)->config);
}

/* The topics are validated last, because their validation can trigger the mutation quota and delay later requests. */
void changes_preview(struct changes *changes, struct complaints *c)
{
    __attribute__((cleanup(write_end))) struct write_context write;
    const struct admin a = write_begin_step(changes->scope.admin, &write);
    g_autoptr(GHashTable) reviews = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, review_free);
    const struct preview p = {changes, &a, c, reviews};
    changes->topics = g_array_new(FALSE, FALSE, sizeof(struct create_topic));
    g_array_set_clear_func(changes->topics, clear_topic);
    changes->quotas = g_ptr_array_new();
    changes->by_topic = g_hash_table_new(g_str_hash, g_str_equal);
    acl_order_init(&changes->acls, changes->differences);
    g_autoptr(AclStates) acl_states = write.acl_states = read_acl_states(&a, changes->differences);
    for (guint i = 0; i < changes->differences->len; i++) {
        struct difference *d = changes->differences->pdata[i];
        if (d->kind == KIND_MANUAL)
            continue;
        /* Only the previews need the brokers' configs, and each reports if they are unknown. They are polled once. */
        query_reread(write.query, "/config/brokers", NULL);
        if (d->subject->type == DEFINES_QUOTA)
            g_ptr_array_add(changes->quotas, d);
        else if (d->subject->type == DEFINES_ACLS)
            preview_acls(&p, d);
        else if (!difference_deletes(d))
            add_topic(&p, d);
    }
    for (guint i = 0; i < changes->quotas->len; i += MAX_BATCH)
        preview_quotas(&p, (struct difference **)changes->quotas->pdata + i, MIN(changes->quotas->len - i, MAX_BATCH));
    preview_deletions(&p);
    check_acl_permission(&p);
    if (changes->topics->len > 0)
        preview_topics(&p);
    differences_sort_by_kind(changes->differences);
    differences_sort_by_kind(changes->quotas);
}

void changes_clear(struct changes *changes)
{
    acl_order_clear(&changes->acls);
    g_clear_pointer(&changes->deletions, g_ptr_array_unref);
    g_clear_pointer(&changes->quotas, g_ptr_array_unref);
    g_clear_pointer(&changes->parts, g_ptr_array_unref);
    g_clear_pointer(&changes->topics, g_array_unref);
    g_clear_pointer(&changes->by_topic, g_hash_table_unref);
    g_clear_pointer(&changes->differences, g_ptr_array_unref);
}
