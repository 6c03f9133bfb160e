#include "controller/admin/acls/acl_review.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/confirm/review.h"
#include "controller/admin/write_polls.h"
#include "controller/kafka/acl_host.h"
#include "controller/kafka/lookup.h"
#include "controller/admin/readers/settings.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"

#define ALLOW_EVERYONE "allow.everyone.if.no.acl.found"

/* Returns true only if ALLOW_EVERYONE is known to be false on this broker. The key belongs to the authorizer, so a real
 * broker lists it only if its properties file sets it, and hides the value. A missing key therefore means false only
 * with one of Kafka's own authorizers. */
static bool broker_denies_by_default(const struct admin *a, int32_t broker, bool may_be_copy)
{
    g_autoptr(GHashTable) effective = config_pairs(NULL), in_file = config_pairs(NULL);
    int err = settings_describe(
            a->write->query, broker, (const char *[]){ALLOW_EVERYONE, NULL}, effective, in_file, NULL);
    g_autofree char *value = g_strdup(g_hash_table_lookup(in_file, ALLOW_EVERYONE));
    if (value)
        return g_ascii_strcasecmp(g_strstrip(value), "false") == 0;
    if (!admin_kind(a).remote_brokers)
        return !may_be_copy;
    g_autofree char *class =
            err == EOPNOTSUPP ? settings_of_broker(a->write->query, broker, "authorizer.class.name") : NULL;
    return class &&
           (!*class || g_str_has_prefix(class, "kafka.security.") || g_str_has_prefix(class, "org.apache.kafka."));
}

bool acl_cluster_denies_by_default(const struct admin *a, bool may_be_copy)
{
    g_autoptr(GArray) brokers = lookup_brokers(a->mirror);
    settings_ask(a->write->query, brokers);
    for (guint i = 0; i < brokers->len; i++)
        if (!broker_denies_by_default(a, g_array_index(brokers, int32_t, i), may_be_copy))
            return false;
    return brokers->len > 0;
}

/* Returns whether the entries give this permission for each of the operations. */
static bool decides_all(const AclModel *m, const struct acl_question *q, unsigned operations, int8_t permission)
{
    return (acl_model_decide(m, q).operations[permission] & operations) == operations;
}

/* Returns whether the first entries of a file may lock out users who have had access without any ACL. */
static bool may_lock_out(const struct admin *a, const AclStates *s, const struct acl_resource *r)
{
    g_autoptr(GPtrArray) files = acl_model_files(s->before, r, /* also_narrower= */ false);
    bool had_acls = files->len > 0 && !s->why_incomplete;
    const struct acl_question anybody = {*r, ACL_ANY_PRINCIPAL, ACL_ANY_HOST};
    return !had_acls && !decides_all(s->after, &anybody, acl_operations_of(r->type), ACL_ALLOW) &&
           !acl_cluster_denies_by_default(a, /* may_be_copy= */ true);
}

/* ---- entries that do not have their effect ---- */

struct acl_preview {
    struct review *review;
    const struct acl_file_change *change;
    unsigned operations;     /* The set of the operations that Kafka checks on the resource. */
    const AclStates *states; /* NULL if nobody will see the preview */
    GHashTable *named_files; /* The set of the files (struct acl_file *) that the preview has named so far. */
    struct plan *plan;
    bool by_lines;
};

/* Returns the set of the resource's operations that the entry names, without those that it only implies. */
static unsigned named_operations(const struct acl_preview *p, const struct acl *acl)
{
    return acl->operation == OPERATION_ALL ? p->operations : p->operations & OPERATION_BIT(acl->operation);
}

/* Returns the files (struct acl_file *) whose entries still decide for `permission` where the entry applies. */
static GPtrArray *opposing_files(const struct acl_preview *p, const struct acl *acl, int8_t permission)
{
    const struct acl_question scope = {p->change->resource, acl->principal, acl->host};
    unsigned operations = named_operations(p, acl);
    /* A new Allow is also meant to give what it implies. A client cannot read a topic that it may not describe. */
    if (acl->permission == ACL_ALLOW && permission == ACL_DENY)
        operations = acl_covered_operations(acl->operation, ACL_ALLOW) & p->operations;
    g_autoptr(GArray) overlaps = acl_model_overlaps(p->states->after, &scope, operations, permission);
    GPtrArray *files = g_ptr_array_new();
    const struct acl_file *last = NULL;
    for (guint i = 0; i < overlaps->len; i++) {
        const struct acl_overlap *o = &g_array_index(overlaps, struct acl_overlap, i);
        unsigned decided = acl_model_decide(p->states->after, &o->question).operations[permission];
        if (permission == ACL_DENY) /* A Deny stops a consumer even if ClusterAction allows a follower's fetch. */
            decided |= OPERATION_BIT(OPERATION_READ);
        if (o->file == last || !(decided & o->operations))
            continue;
        last = o->file;
        g_ptr_array_add(files, (void *)last);
    }
    return files;
}

/* Appends the names of the files. The whole preview names at most five different files, and counts the others. */
static void append_files(const struct acl_preview *p, const GPtrArray *files, GString *out)
{
    enum { MAX_FILES = 5 };
    guint named = 0;
    for (guint i = 0; i < files->len; i++) {
        const struct acl_file *file = files->pdata[i];
        if (g_hash_table_size(p->named_files) >= MAX_FILES && !g_hash_table_contains(p->named_files, file))
            continue;
        g_hash_table_add(p->named_files, (void *)file);
        g_autofree char *name = name_encode_path(file->path + 1);
        g_string_append_printf(out, "%s%s", named++ > 0 ? ", " : "", name);
    }
    guint rest = files->len - named;
    if (rest > 0)
        g_string_append_printf(out, "%s%u more file%s", named > 0 ? " and " : "", rest, rest == 1 ? "" : "s");
}

/* Appends to `clause` which files still decide for `permission`, although the change of the entry aims at the opposite.
 * If they are gone when the write is confirmed, it gets a warning, but is not discarded. Otherwise it would be
 * impossible to confirm two removals that each name the other's file. */
static void append_opposition(const struct acl_preview *p, const struct acl *acl, int8_t permission, GString *clause)
{
    const char *state = permission == ACL_ALLOW ? "allowed" : "denied";
    g_autoptr(GPtrArray) files = opposing_files(p, acl, permission);
    const struct acl_question all = {p->change->resource, acl->principal, acl->host};
    bool is_whole = files->len > 0 && decides_all(p->states->after, &all, named_operations(p, acl), permission);
    g_autofree char *term =
            g_strdup_printf("whether other entries cancel that %s in %s", clause->str, p->change->path + 1);
    bool was_whole = review_has_term(p->review->confirmed, term);
    if (is_whole && (was_whole || !p->review->confirmed))
        review_bind(p->review, term, "they do");
    if (was_whole && !is_whole)
        plan_warn(p->plan, "%s, and other entries have changed since the preview, which said \"still %s\"", clause->str,
                state);
    if (files->len == 0)
        return;
    g_string_append_printf(clause, ", but is %sstill %s by ", is_whole ? "" : "in part ", state);
    append_files(p, files, clause);
}

/* ---- the text ---- */

static char *entry_text(const struct acl *acl, const char *verb)
{
    return g_strdup_printf("%s %s %s from %s%s", acl->principal, verb, acl_operation_name(acl->operation),
            strcmp(acl->host, "*") == 0 ? "any host" : "host ", strcmp(acl->host, "*") == 0 ? "" : acl->host);
}

void acl_review_claim(struct review *review, const char *path, const struct acl *acl)
{
    g_autofree char *line = acl_line(acl);
    review_claim(review, path, line);
}

/* Returns whether the entry is a Deny of Describe on something that clients look up before they read or write. */
static bool stops_clients(const struct acl_preview *p, const struct acl *acl)
{
    const bool is_used_by_clients = p->operations & (OPERATION_BIT(OPERATION_READ) | OPERATION_BIT(OPERATION_WRITE));
    return acl->permission == ACL_DENY && acl->operation == OPERATION_DESCRIBE && is_used_by_clients &&
           acl_model_host_matches(p->states->after, acl->host);
}

/* Adds to the preview the entries of `side` that `other` lacks, and returns their number. The facts that a confirmation
 * compares are noted entry by entry, because brokers list entries in any order. */
static guint describe_entries(const struct acl_preview *p, const GArray *side, const GArray *other, bool is_old)
{
    guint changed = 0;
    for (guint i = 0; i < side->len; i++) {
        const struct acl *acl = &g_array_index(side, struct acl, i);
        bool denies = acl->permission == ACL_DENY, stays = acls_contain(other, acl);
        if (stays && (!is_old || p->by_lines))
            continue;
        g_autofree char *entry = entry_text(acl, denies ? "is denied" : "is allowed");
        g_autofree char *term = g_strdup_printf("whether %s in %s", entry, p->change->path + 1);
        review_bind(p->review, term, "%d %d", is_old, stays);
        if (stays)
            continue;
        acl_review_claim(p->review, p->change->path, acl);
        g_autofree char *gone = entry_text(acl, denies ? "is no longer denied" : "loses");
        g_autoptr(GString) clause = g_string_new(is_old ? gone : entry);
        bool takes_access = is_old != denies;
        if (p->states)
            append_opposition(p, acl, takes_access ? ACL_ALLOW : ACL_DENY, clause);
        if (p->states && !is_old && stops_clients(p, acl))
            g_string_append(clause, ", which stops its clients even if they may read or write");
        (is_old || denies ? review_loss : review_change)(p->review, "%s", clause->str);
        changed++;
    }
    return changed;
}

/* Returns the set of the operations that some entry allows on any name of the resource. */
static unsigned allowed_operations(const AclModel *m, const struct acl_resource *r)
{
    g_autoptr(GPtrArray) files = acl_model_files(m, r, /* also_narrower= */ true);
    unsigned operations = 0;
    for (guint i = 0; i < files->len; i++)
        operations |= ((const struct acl_file *)files->pdata[i])->operations[ACL_ALLOW];
    g_autoptr(GPtrArray) of_cluster = acl_model_cluster_files(m, r->type);
    for (guint i = 0; i < of_cluster->len; i++)
        operations |= acl_model_on_topics(m, ((const struct acl_file *)of_cluster->pdata[i])->operations[ACL_ALLOW]);
    return operations;
}

/* Returns the operations that lose their last Allow entry in all files, joined by "or". The caller frees the text. */
static char *operations_lost(const struct acl_preview *p)
{
    if (!p->states || p->states->why_incomplete)
        return g_strdup("");
    const unsigned allowed = allowed_operations(p->states->after, &p->change->resource);
    unsigned lost = 0;
    for (guint i = 0; i < p->change->before->len; i++) {
        const struct acl *acl = &g_array_index(p->change->before, struct acl, i);
        if (acl->permission == ACL_ALLOW)
            lost |= OPERATION_BIT(acl->operation);
    }
    if (allowed == 0 && (lost & OPERATION_BIT(OPERATION_ALL)))
        return g_strdup("anything");
    return acl_operation_names(lost & ~allowed, " or ");
}

/* Adds all resulting entries to the preview. A program that writes line by line may have stopped when this write was
 * held, before a later line that would have replaced a removed entry. */
static void describe_result(const struct acl_preview *p)
{
    const GArray *after = p->change->after;
    g_autoptr(GPtrArray) lines = g_ptr_array_new_with_free_func(g_free);
    for (guint i = 0; i < after->len; i++)
        g_ptr_array_add(lines, acl_line(&g_array_index(after, struct acl, i)));
    g_ptr_array_sort(lines, text_compare);
    g_ptr_array_add(lines, NULL);
    g_autofree char *lost = operations_lost(p), *list = g_strjoinv(", ", (char **)lines->pdata);
    g_autoptr(GString) text = g_string_new("afterwards ");
    if (*lost)
        g_string_append_printf(text, "no entry allows %s, and ", lost);
    if (after->len == 0)
        g_string_append(text, "the file has no entries");
    else
        g_string_append_printf(text, "the file has %u entr%s: %s", after->len, after->len == 1 ? "y" : "ies", list);
    review_result(p->review, "%s", text->str);
}

/* Returns whether the write only adds Allow entries to a file that has entries. Plain -o confirm never holds that. */
static bool only_adds_allows(const struct acl_file_change *change)
{
    guint kept = 0;
    for (guint i = 0; i < change->after->len; i++) {
        const struct acl *acl = &g_array_index(change->after, struct acl, i);
        bool is_old = acls_contain(change->before, acl);
        if (!is_old && acl->permission == ACL_DENY)
            return false;
        kept += is_old;
    }
    return kept > 0 && kept == change->before->len;
}

void acl_review(const struct admin *a, const struct acl_file_change *change, bool by_lines, struct plan *plan)
{
    struct review *review = a->write->review;
    bool may_be_shown = review->mode == CONFIRM_ALL || !only_adds_allows(change);
    g_autoptr(AclStates) states = may_be_shown ? acl_states_of_change(a, change) : NULL;
    g_autoptr(GHashTable) named_files = g_hash_table_new(NULL, NULL);
    const struct acl_preview p = {
            review, change, acl_operations_in(&a->dialect, change->resource.type), states, named_files, plan, by_lines};
    g_autofree char *term = g_strconcat("the number of entries in ", change->path + 1, NULL);
    if (!by_lines)
        review_bind(review, term, "%u", change->before->len);
    else if (change->after->len == 0 && !acl_cluster_denies_by_default(a, /* may_be_copy= */ true))
        review_bind(review, "whether it removes the last entry, which may open the resource to everyone", "it does");
    guint removed = describe_entries(&p, change->before, change->after, /* is_old= */ true);
    guint added = describe_entries(&p, change->after, change->before, /* is_old= */ false);
    if (removed + added == 0 && !by_lines) /* Writing the file back unchanged withdraws all of its held writes. */
        review_claim(review, change->path, NULL);
    if (removed + added > 2)
        review_lead(review, "removes %u and adds %u entries", removed, added);
    if (states && change->before->len == 0 && added > 0 && may_lock_out(a, states, &change->resource)) {
        review_loss(review, "as the first ACL of this resource, it locks all other users out if " ALLOW_EVERYONE
                            " is true, which it may be");
        review_bind(review, "whether it locks other users out", "it may");
    }
    if (states && states->why_incomplete && removed + added > 0) {
        review_doubt(review, states->why_incomplete);
        review_result(
                review, "it is unknown whether other entries still allow or deny this: %s", states->why_incomplete);
    }
    describe_result(&p);
}
