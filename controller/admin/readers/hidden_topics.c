#include "controller/admin/readers/hidden_topics.h"

#include <errno.h>
#include <string.h>
#include "controller/remote/bootstrap/scope.h"
#include "controller/kafka/acl.h"
#include "controller/admin/readers/live.h"
#include "controller/admin/readers/fresh_tree.h"
#include "fs/base/text.h"

#define NEEDS_DESCRIBE "topics may be hidden: this user needs the Describe permission on all topics"

bool live_hides_topics(struct query *q)
{
    const struct MetadataResponse *m = query_ask_any(q, access_probe_request(q->tree), -1);
    return !m || access_probe_refused(m);
}

/* Returns one name for each resource of the ACLs, without the topics that the tree shows. Every topic is judged like
 * one of these names, or like the made-up one. A prefix gets an ending, because a literal ACL may match the prefix
 * itself. */
static GPtrArray *names_to_try(struct query *q, const struct DescribeAclsResponse *acls)
{
    g_autoptr(GHashTable) names = text_set_new();
    WIRE_FOREACH (resource, acls->Resources) {
        const char *name = resource->ResourceName;
        const char *longer = query_format(q, "%s" ACCESS_PROBE, name);
        if (resource->PatternType == PATTERN_PREFIXED && !topic_name_why_bad(longer))
            name = longer;
        bool would_be_created = lookup_is_internal(name) && !q->kraft; /* See metadata_add_topic(). */
        if (!topic_name_why_bad(name) && !would_be_created && !lookup_topic_exists(q->tree, name))
            g_hash_table_add(names, g_strdup(name));
    }
    return text_sorted_keys(names);
}

static void try_names(struct query *q, const GPtrArray *names)
{
    Request *r = metadata_request();
    for (guint k = 0; k < names->len; k++)
        metadata_add_topic(r, q->tree, names->pdata[k]);
    const struct MetadataResponse *m = query_ask_any(q, r, -1);
    for (int32_t k = 0; m && k < m->Topics.n; k++)
        if (m->Topics.items[k].ErrorCode == KERR_TOPIC_AUTHORIZATION_FAILED)
            query_fail(q, EACCES, NEEDS_DESCRIBE ", and an ACL denies it for the name %s", m->Topics.items[k].Name);
}

enum topic_access check_topic_access(struct query *q)
{
    if (live_hides_topics(q))
        query_fail(q, EACCES, NEEDS_DESCRIBE);
    if (q->failure.err != 0)
        return TOPICS_MAY_BE_HIDDEN;
    query_read_unread(q, &(struct scope){.parts = SCOPE_ACLS}, NULL);
    /* Brokers log each DescribeAcls that they refuse, so it is not repeated if the poller has met a refusal. */
    g_autoptr(Bytes) polled = lookup_data(q->tree, "/kafka-acl");
    if (bytes_error(polled) == EACCES)
        return TOPICS_NONE_DENIED;
    if (bytes_error(polled) == EOPNOTSUPP)
        return TOPICS_ALL_SHOWN;
    Request *r = describe_acls_request((struct acl_resource){ACL_RESOURCE_TOPIC, ACL_ANY, NULL}, 0);
    r->question.timeout_ms = CLIENT_LARGE_RESPONSE;
    const struct DescribeAclsResponse *acls = request_wait(query_send(q, q->responder, r));
    if (!acls && r->err != EOPNOTSUPP) {
        query_fail(q, ETIMEDOUT, "topics may be hidden, and their ACLs could not be read: %s", r->why);
        return TOPICS_MAY_BE_HIDDEN;
    }
    if (acls && acls->ErrorCode == KERR_SECURITY_DISABLED)
        return TOPICS_ALL_SHOWN;
    g_autoptr(GPtrArray) names = acls && acls->ErrorCode == KERR_NONE ? names_to_try(q, acls) : NULL;
    if (names && names->len > 0 && client_names_no_topics(q->readers->config.client))
        query_fail(q, EOPNOTSUPP, "ACLs may hide topics, and trying their names could create them on this server");
    else if (names && names->len > 0)
        try_names(q, names);
    return q->failure.err == 0 ? TOPICS_NONE_DENIED : TOPICS_MAY_BE_HIDDEN;
}

enum topic_access check_none_hidden(struct query *q)
{
    struct inventory v;
    enum topic_access access = check_topic_access(q);
    if (access == TOPICS_NONE_DENIED && live_topics(q, &v, NULL)) {
        live_logs(q, &v);
        WIRE_FOREACH (t, v.topics)
            if (t->unknown.err == EACCES)
                query_fail(q, EACCES, "topics may be hidden: this user may not describe topic %s", t->name);
    }
    return q->failure.err == 0 ? access : TOPICS_MAY_BE_HIDDEN;
}

const char *topic_access_words(enum topic_access access)
{
    return access == TOPICS_ALL_SHOWN ? "" : " of the topics that you may describe";
}

/* Only a polled tree can lack a topic. A broker that reports no log at all is empty, or is a service that refuses
 * DescribeLogDirs in this way. */
void live_check_complete(struct query *q, const struct inventory *v)
{
    bool all_searched = true, all_respond = true;
    WIRE_FOREACH (t, v->topics)
        query_fail_with(q, t->unknown);
    WIRE_FOREACH (b, v->brokers) {
        all_searched &= b->no_logs.err == 0 && b->has_logs;
        all_respond &= b->responds;
    }
    /* Without a request by name, a hidden topic's logs look like those of a deleted one. */
    bool names_none = q->kind.polled && client_names_no_topics(q->readers->config.client);
    if (q->failure.err != 0 || (all_searched && !names_none))
        return;
    if (names_none || (!all_respond && q->kind.polled))
        check_topic_access(q);
    else if (live_hides_topics(q))
        query_fail(q, EACCES, NEEDS_DESCRIBE);
}
