#include "controller/admin/acls/acl_review.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/confirm/review.h"
#include "controller/admin/reread.h"
#include "controller/config/node_name.h"
#include "controller/kafka/lookup.h"
#include "controller/readers/settings.h"
#include "fs/base/text.h"

#define ALLOW_EVERYONE "allow.everyone.if.no.acl.found"

/* Returns true only if ALLOW_EVERYONE is known to be false on this broker. The key belongs to the authorizer, so a real
 * broker lists it only if its properties file sets it, and hides the value. A missing key therefore means false only
 * with one of Kafka's own authorizers. On a hosted cluster a missing key proves nothing, because it may be a clone of
 * any real cluster. */
static bool broker_denies_by_default(const struct admin *a, int32_t broker)
{
    g_autoptr(GHashTable) effective = config_pairs(NULL), in_file = config_pairs(NULL);
    int err = settings_describe(
            a->write->query, broker, (const char *[]){ALLOW_EVERYONE, NULL}, effective, in_file, NULL);
    g_autofree char *value = g_strdup(g_hash_table_lookup(in_file, ALLOW_EVERYONE));
    if (value)
        return g_ascii_strcasecmp(g_strstrip(value), "false") == 0;
    if (!admin_kind(a).remote_brokers)
        return false;
    g_autofree char *class =
            err == EOPNOTSUPP ? settings_of_broker(a->write->query, broker, "authorizer.class.name") : NULL;
    return class &&
           (!*class || g_str_has_prefix(class, "kafka.security.") || g_str_has_prefix(class, "org.apache.kafka."));
}

static bool cluster_denies_by_default(const struct admin *a)
{
    g_autoptr(GArray) brokers = lookup_brokers(a->mirror);
    settings_ask(a->write->query, brokers);
    for (guint i = 0; i < brokers->len; i++)
        if (!broker_denies_by_default(a, g_array_index(brokers, int32_t, i)))
            return false;
    return brokers->len > 0;
}

static bool has_acls(const struct admin *a, int8_t type, int8_t pattern, const char *name)
{
    g_autofree char *node = a->dialect.escaped_names ? resource_node_name(name) : g_strdup(name);
    g_autofree char *path = acl_path(&(struct acl_resource){type, pattern, node});
    if (!path || !mirror_exists(a->mirror, path) || query_reread(a->write->query, path, NULL) != 0)
        return false;
    g_autoptr(Bytes) data = lookup_data(a->mirror, path);
    g_autoptr(GArray) acls = acls_decode(data);
    return acls->len > 0;
}

static bool has_wildcard_or_prefixed_acls(const struct admin *a, const struct acl_resource *r)
{
    g_autofree char *name = resource_real_name(&a->dialect, r->name);
    bool is_wildcard = r->pattern == PATTERN_LITERAL && strcmp(name, "*") == 0;
    if (has_acls(a, r->type, PATTERN_LITERAL, "*"))
        return true;
    for (size_t len = strlen(name); !is_wildcard && len > 0; len--) {
        name[len] = '\0';
        if (has_acls(a, r->type, PATTERN_PREFIXED, name))
            return true;
    }
    return false;
}

static bool allows_everyone(const GArray *acls)
{
    enum { OPERATION_ALL = 2 };
    return acls_contain(acls, &(struct acl){(char *)"User:*", (char *)"*", OPERATION_ALL, ACL_ALLOW});
}

/* Returns whether the first entries of a resource may lock out users who have had access without any ACL. */
static bool may_lock_out(const struct admin *a, const struct acl_resource *r, const GArray *after)
{
    return !allows_everyone(after) && !has_wildcard_or_prefixed_acls(a, r) && !cluster_denies_by_default(a);
}

static char *entry_text(const struct acl *acl, const char *verb)
{
    return g_strdup_printf("%s %s %s from %s%s", acl->principal, verb, acl_operation_name(acl->operation),
            strcmp(acl->host, "*") == 0 ? "any host" : "host ", strcmp(acl->host, "*") == 0 ? "" : acl->host);
}

/* Adds to the preview the entries of `side` that `other` lacks, and returns their number. The facts that a confirmation
 * compares are noted entry by entry, because brokers list entries in any order. */
static guint describe_entries(
        struct review *review, const char *path, const GArray *side, const GArray *other, bool is_old)
{
    guint changed = 0;
    for (guint i = 0; i < side->len; i++) {
        const struct acl *acl = &g_array_index(side, struct acl, i);
        bool denies = acl->permission == ACL_DENY, stays = acls_contain(other, acl);
        if (stays && !is_old)
            continue;
        g_autofree char *entry = entry_text(acl, denies ? "is denied" : "is allowed");
        g_autofree char *term = g_strdup_printf("whether %s in %s", entry, path + 1);
        g_autofree char *gone = entry_text(acl, denies ? "is no longer denied" : "loses");
        review_bind(review, term, "%d %d", is_old, stays);
        if (!stays)
            (is_old || denies ? review_loss : review_change)(review, "%s", is_old ? gone : entry);
        changed += !stays;
    }
    return changed;
}

/* Returns whether an Allow entry covers the operation. In Kafka, Read, Write, Delete and Alter imply Describe, and
 * AlterConfigs implies DescribeConfigs. */
static bool allows_operation(const GArray *acls, const char *operation)
{
    static const char *const with_describe[] = {"Read", "Write", "Delete", "Alter", NULL};
    for (guint i = 0; i < acls->len; i++) {
        const struct acl *acl = &g_array_index(acls, struct acl, i);
        const char *name = acl_operation_name(acl->operation);
        if (acl->permission != ACL_ALLOW || !name)
            continue;
        if (strcmp(name, operation) == 0 || strcmp(name, "All") == 0 ||
                (strcmp(operation, "Describe") == 0 && g_strv_contains(with_describe, name)) ||
                (strcmp(operation, "DescribeConfigs") == 0 && strcmp(name, "AlterConfigs") == 0))
            return true;
    }
    return false;
}

/* Returns the operations that lose their last Allow entry, joined by "or". The caller frees the text. */
static char *operations_lost(const GArray *before, const GArray *after)
{
    g_autoptr(GHashTable) lost = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; i < before->len; i++) {
        const struct acl *acl = &g_array_index(before, struct acl, i);
        const char *name = acl_operation_name(acl->operation);
        if (acl->permission == ACL_ALLOW && name && !allows_operation(after, name))
            g_hash_table_add(lost, (char *)name);
    }
    if (after->len == 0 && g_hash_table_contains(lost, "All"))
        return g_strdup("anything");
    g_autoptr(GPtrArray) names = text_sorted_keys(lost);
    g_ptr_array_add(names, NULL);
    return g_strjoinv(" or ", (char **)names->pdata);
}

/* Adds all resulting entries to the preview. A program that writes line by line may have stopped when this write was
 * held, before a later line that would have replaced a removed entry. */
static void describe_result(struct review *review, const GArray *before, const GArray *after)
{
    g_autoptr(GPtrArray) lines = g_ptr_array_new_with_free_func(g_free);
    for (guint i = 0; i < after->len; i++)
        g_ptr_array_add(lines, acl_line(&g_array_index(after, struct acl, i)));
    g_ptr_array_sort(lines, text_compare);
    g_ptr_array_add(lines, NULL);
    g_autofree char *lost = operations_lost(before, after), *list = g_strjoinv(", ", (char **)lines->pdata);
    g_autoptr(GString) text = g_string_new("afterwards ");
    if (*lost)
        g_string_append_printf(text, "no entry allows %s, and ", lost);
    if (after->len == 0)
        g_string_append(text, "the file has no entries");
    else
        g_string_append_printf(text, "the file has %u entr%s: %s", after->len, after->len == 1 ? "y" : "ies", list);
    review_result(review, "%s", text->str);
}

void acl_review(const struct admin *a, const struct acl_resource *r, const GArray *before, const GArray *after)
{
    g_autofree char *path = acl_path(r), *term = g_strconcat("the number of entries in ", path + 1, NULL);
    review_claim(a->write->review, path, NULL);
    review_bind(a->write->review, term, "%u", before->len);
    guint removed = describe_entries(a->write->review, path, before, after, /* is_old= */ true);
    guint added = describe_entries(a->write->review, path, after, before, /* is_old= */ false);
    if (removed + added > 2)
        review_lead(a->write->review, "removes %u and adds %u entries", removed, added);
    if (before->len == 0 && after->len > 0 && may_lock_out(a, r, after)) {
        review_loss(a->write->review,
                "as the first ACL of this resource, it locks all other users out if " ALLOW_EVERYONE
                " is true, which it may be");
        review_bind(a->write->review, "whether it locks other users out", "it may");
    }
    describe_result(a->write->review, before, after);
}
