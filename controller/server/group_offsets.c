/*
 * OffsetFetch, OffsetCommit and OffsetDelete (KafkaApis.scala, GroupCoordinator.scala), for the stored groups.
 *
 * A commit's leader epoch is dropped. An offset that was written by hand outlasts its topic, and clients then do not
 * see it.
 */
#include <errno.h>
#include <string.h>
#include "controller/admin/readers/stored_groups.h"
#include "controller/server/apis.h"
#include "controller/server/coordinators.h"
#include "controller/server/gate.h"
#include "controller/server/operation.h"
#include "fs/base/text.h"

enum {
    /* In Kafka this version uses ZooKeeper, so every broker answers it. */
    ZOOKEEPER_VERSION = 0,
    /* Versions of OffsetFetch. */
    GROUP_ERROR_VERSION = 2,
    BATCH_VERSION = 8,
    /* The default of offset.metadata.max.bytes. */
    MAX_METADATA = 4096,
};

/* `topics`: topic_cache_new(). */
static bool partition_exists(struct mirror *tree, GHashTable *topics, const char *topic, int32_t partition)
{
    return topic_cache_partition(topics, tree, topic, partition, NULL) && !lookup_topic_is_marked(tree, topic);
}

/* ---- OffsetFetch ---- */

struct fetch {
    struct call *call;
    struct mirror *tree;
    GHashTable *topics; /* topic_cache_new() */
    struct coordinators coordinators;
};

static bool may_describe(const struct fetch *f, const char *topic)
{
    return gate_allows(f->call, OPERATION_DESCRIBE, ACL_RESOURCE_TOPIC, topic);
}

static struct OffsetFetchResponsePartitions *add_partition(
        const struct fetch *f, struct OffsetFetchResponseTopics *topic, const struct group_partition *stored)
{
    struct OffsetFetchResponsePartitions *p = wire_add(f->call->memory, topic->Partitions);
    p->PartitionIndex = stored->partition;
    p->CommittedOffset = stored->committed;
    p->Metadata = stored->metadata;
    return p;
}

/* The whole group fails, because Kafka's admin client takes a partition with an error for one without an offset. */
static void refuse_invalid(
        const struct fetch *f, struct OffsetFetchResponseGroup *group, const char *topic, int32_t partition)
{
    g_autofree char *path = stored_offset_path(group->GroupId, topic, partition);
    if (group->ErrorCode == KERR_NONE)
        journal_error(f->call->server->config.errors, EINVAL, path,
                "this is not an offset, so a client's request for the offsets of its group has failed");
    group->ErrorCode = KERR_UNKNOWN_SERVER_ERROR;
}

static void fetch_all(const struct fetch *f, struct OffsetFetchResponseGroup *ret)
{
    struct group g = {.id = ret->GroupId};
    struct OffsetFetchResponseTopics *topic = NULL;
    if (stored_group_exists(f->tree, g.id))
        stored_group_read_offsets(f->tree, f->call->memory, &g);
    WIRE_FOREACH (p, g.offsets) {
        if (!partition_exists(f->tree, f->topics, p->topic, p->partition) || !may_describe(f, p->topic))
            continue;
        if (p->committed < 0)
            refuse_invalid(f, ret, p->topic, p->partition);
        if (!topic || topic->Name != p->topic)
            topic = wire_add(f->call->memory, ret->Topics);
        topic->Name = p->topic;
        add_partition(f, topic, p);
    }
}

/* Leaves `p` as it is if there is no offset, or the group has failed. */
static void fetch_one(const struct fetch *f, struct OffsetFetchResponseGroup *group, struct group_partition *p)
{
    if (group->ErrorCode == KERR_NONE && partition_exists(f->tree, f->topics, p->topic, p->partition) &&
            stored_offset_read(f->tree, f->call->memory, group->GroupId, p) && p->committed < 0)
        refuse_invalid(f, group, p->topic, p->partition);
}

static void fetch_group(
        const struct fetch *f, const struct OffsetFetchRequestGroup *q, struct OffsetFetchResponseGroup *ret)
{
    const int version = f->call->header.version;
    ret->GroupId = q->GroupId;
    if (!gate_allows(f->call, OPERATION_DESCRIBE, ACL_RESOURCE_GROUP, q->GroupId))
        ret->ErrorCode = KERR_GROUP_AUTHORIZATION_FAILED;
    else if (version != ZOOKEEPER_VERSION && !coordinators_is_local(&f->coordinators, q->GroupId))
        ret->ErrorCode = KERR_NOT_COORDINATOR;
    else if (q->Topics.n < 0)
        fetch_all(f, ret);
    WIRE_FOREACH (asked, q->Topics) {
        struct OffsetFetchResponseTopics *topic = wire_add(f->call->memory, ret->Topics);
        topic->Name = asked->Name;
        bool is_denied = ret->ErrorCode == KERR_NONE && !may_describe(f, asked->Name);
        WIRE_FOREACH (partition, asked->PartitionIndexes) {
            struct group_partition p = {.topic = asked->Name, .partition = *partition, .committed = -1, .metadata = ""};
            if (!is_denied)
                fetch_one(f, ret, &p);
            add_partition(f, topic, &p)->ErrorCode = is_denied ? KERR_TOPIC_AUTHORIZATION_FAILED : KERR_NONE;
        }
    }
    /* Version 1 has no field for the group's error, and Kafka then denies the group by listing nothing. */
    bool is_silent = version != ZOOKEEPER_VERSION && ret->ErrorCode == KERR_GROUP_AUTHORIZATION_FAILED;
    if (is_silent || (ret->ErrorCode != KERR_NONE && version >= GROUP_ERROR_VERSION))
        ret->Topics.n = 0;
}

static void add_unbatched(struct call *call, int16_t group_error, const struct OffsetFetchResponseTopics *from)
{
    struct OffsetFetchResponse *r = call->response;
    struct OffsetFetchResponseTopic *topic = wire_add(call->memory, r->Topics);
    topic->Name = from->Name;
    WIRE_FOREACH (fetched, from->Partitions) {
        struct OffsetFetchResponsePartition *p = wire_add(call->memory, topic->Partitions);
        p->PartitionIndex = fetched->PartitionIndex;
        p->CommittedOffset = fetched->CommittedOffset;
        p->Metadata = fetched->Metadata;
        p->ErrorCode = (int16_t)(group_error != KERR_NONE ? group_error : fetched->ErrorCode);
        if (call->header.version == ZOOKEEPER_VERSION && p->ErrorCode == KERR_NONE && p->CommittedOffset < 0)
            p->ErrorCode = KERR_UNKNOWN_TOPIC_OR_PARTITION;
    }
}

/* The older versions are about one group, and have the same fields in other structs. */
static void fetch_unbatched(const struct fetch *f)
{
    struct call *call = f->call;
    const struct OffsetFetchRequest *q = call->request;
    struct OffsetFetchResponse *r = call->response;
    struct OffsetFetchRequestGroup group = {.GroupId = q->GroupId, .Topics.n = MIN(q->Topics.n, 0)};
    WIRE_FOREACH (asked, q->Topics) {
        struct OffsetFetchRequestTopics *topic = wire_add(call->memory, group.Topics);
        *topic = (struct OffsetFetchRequestTopics){.Name = asked->Name};
        topic->PartitionIndexes.items = asked->PartitionIndexes.items;
        topic->PartitionIndexes.n = asked->PartitionIndexes.n;
    }
    struct OffsetFetchResponseGroup *fetched = wire_add(call->memory, r->Groups);
    fetch_group(f, &group, fetched);
    r->ErrorCode = fetched->ErrorCode;
    WIRE_FOREACH (topic, fetched->Topics)
        add_unbatched(call, fetched->ErrorCode, topic);
}

void handle_offset_fetch(struct call *call)
{
    const struct OffsetFetchRequest *q = call->request;
    struct OffsetFetchResponse *r = call->response;
    g_autoptr(GHashTable) topics = topic_cache_new();
    const struct fetch f = {call, call->server->config.mirror, topics, coordinators_read(call)};
    if (call->header.version < BATCH_VERSION)
        fetch_unbatched(&f);
    WIRE_FOREACH (group, q->Groups)
        if (group->Topics.n >= 0 || call_first_time(call, group->GroupId))
            fetch_group(&f, group, wire_add(call->memory, r->Groups));
    call_answer(call);
}

/* ---- what both changes share ---- */

/* A partition that exists. One that the request repeats has only one edit. */
struct edit {
    const char *topic;
    int32_t partition;
    int64_t offset;       /* negative: none */
    const char *metadata; /* may be NULL */
    int16_t *error;       /* in the response */
};

struct offsets_change {
    struct call *call;
    const char *group;
    GHashTable *topics; /* topic_cache_new() */
    WIRE_ARRAY(struct edit) edits;
};

static struct offsets_change *change_new(struct call *call, const char *group)
{
    struct offsets_change *c = arena_alloc(call->memory, sizeof *c);
    *c = (struct offsets_change){.call = call, .group = group, .topics = topic_cache_new()};
    return c;
}

static void change_answer(struct offsets_change *c)
{
    g_hash_table_unref(c->topics);
    call_answer(c->call);
}

/* The topic must have all its partitions in the response, because the edit points into their array. */
static void add_edit(struct offsets_change *c, const struct edit *e)
{
    *e->error = (int16_t)gate_topic(c->call, OPERATION_READ, e->topic);
    if (*e->error == KERR_NONE && !partition_exists(c->call->server->config.mirror, c->topics, e->topic, e->partition))
        *e->error = KERR_UNKNOWN_TOPIC_OR_PARTITION;
    if (*e->error == KERR_NONE)
        *wire_add(c->call->memory, c->edits) = *e;
}

static void set_errors(const struct offsets_change *c, enum kafka_error error)
{
    WIRE_FOREACH (e, c->edits)
        *e->error = (int16_t)error;
}

static bool is_local(const struct offsets_change *c)
{
    const struct coordinators coordinators = coordinators_read(c->call);
    return coordinators_is_local(&coordinators, c->group);
}

/* Plans the edits that have no error. A deletion creates no parents. */
static void plan_edits(const struct offsets_change *c, bool only_existing, struct plan *ret)
{
    struct mirror *tree = c->call->server->config.mirror;
    struct txn *txn = plan_txn(ret, /* plan_again= */ true);
    AUTO_TREE_EDIT edit = tree_edit_begin(tree, txn);
    WIRE_FOREACH (e, c->edits) {
        const struct group_partition commit = {
                .topic = e->topic, .partition = e->partition, .committed = e->offset, .metadata = e->metadata};
        g_autofree char *path = stored_offset_path(c->group, e->topic, e->partition);
        if (*e->error == KERR_NONE && (!only_existing || mirror_exists(tree, path)))
            stored_offset_commit(&edit, c->group, &commit);
    }
    if (txn->n_ops == 0)
        ret->type = PLAN_NOTHING;
}

/* ---- OffsetCommit ---- */

/* Nobody can join a group here, so no commit is a member's. */
static enum kafka_error why_no_commit(const struct offsets_change *c)
{
    struct mirror *tree = c->call->server->config.mirror;
    const struct OffsetCommitRequest *q = c->call->request;
    bool claims_membership = q->GenerationIdOrMemberEpoch >= 0;
    struct group g = {.id = c->group};
    if (strlen(g.id) > INT16_MAX) /* No list of groups could be sent with it. */
        return KERR_INVALID_GROUP_ID;
    if (!stored_group_exists(tree, g.id))
        return claims_membership ? KERR_ILLEGAL_GENERATION : KERR_NONE;
    stored_group_read_members(tree, c->call->memory, &g);
    return claims_membership || g.members.n > 0 ? KERR_UNKNOWN_MEMBER_ID : KERR_NONE;
}

/* The limit counts as Java's String.length() does. */
static bool is_too_long(const char *metadata)
{
    g_autoptr(GArray) units = metadata ? text_utf16(metadata) : NULL;
    return units && units->len > MAX_METADATA;
}

static void plan_commit(const struct admin *admin, void *about, struct plan *ret)
{
    const struct offsets_change *c = about;
    enum kafka_error refusal = why_no_commit(c);
    set_errors(c, refusal);
    WIRE_FOREACH (e, c->edits)
        if (refusal == KERR_NONE && is_too_long(e->metadata))
            *e->error = KERR_OFFSET_METADATA_TOO_LARGE;
    plan_edits(c, /* only_existing= */ false, ret);
}

static void committed(struct call *call, void *about, int err, const char *why)
{
    if (err != 0)
        set_errors(about, KERR_UNKNOWN_SERVER_ERROR);
    change_answer(about);
}

static void add_commits(struct offsets_change *c, const struct OffsetCommitRequestTopic *asked)
{
    struct call *call = c->call;
    struct OffsetCommitResponse *r = call->response;
    struct OffsetCommitResponseTopic *topic = wire_add(call->memory, r->Topics);
    g_autoptr(GPtrArray) last = g_ptr_array_new();
    topic->Name = asked->Name;
    WIRE_FOREACH (p, asked->Partitions) {
        if (!call_last_time(call, call_partition_key(call, asked->Name, p->PartitionIndex)))
            continue;
        wire_add(call->memory, topic->Partitions)->PartitionIndex = p->PartitionIndex;
        g_ptr_array_add(last, p);
    }
    for (guint k = 0; k < last->len; k++) {
        const struct OffsetCommitRequestPartition *p = last->pdata[k];
        add_edit(c, &(struct edit){asked->Name, p->PartitionIndex, p->CommittedOffset, p->CommittedMetadata,
                            &topic->Partitions.items[k].ErrorCode});
    }
}

void handle_offset_commit(struct call *call)
{
    const struct OffsetCommitRequest *q = call->request;
    struct offsets_change *c = change_new(call, q->GroupId);
    call->error = gate_group(call, OPERATION_READ, q->GroupId);
    WIRE_FOREACH (topic, q->Topics)
        WIRE_FOREACH (p, topic->Partitions)
            call_count(call, call_partition_key(call, topic->Name, p->PartitionIndex));
    WIRE_FOREACH (topic, q->Topics)
        add_commits(c, topic);
    if (call->header.version == ZOOKEEPER_VERSION || is_local(c)) {
        operation_run(call, c, plan_commit, /* validate_only= */ false, committed);
        return;
    }
    set_errors(c, KERR_NOT_COORDINATOR);
    change_answer(c);
}

/* ---- OffsetDelete ---- */

static bool keeps_an_offset(const struct offsets_change *c, struct group *g)
{
    struct call *call = c->call;
    struct mirror *tree = call->server->config.mirror;
    stored_group_read_offsets(tree, call->memory, g);
    WIRE_FOREACH (p, g->offsets) {
        bool is_named = call_counted(call, call_partition_key(call, p->topic, p->partition)) > 0 &&
                        gate_topic(call, OPERATION_READ, p->topic) == KERR_NONE;
        if (!is_named && partition_exists(tree, c->topics, p->topic, p->partition))
            return true;
    }
    return false;
}

static void plan_deletion(const struct admin *admin, void *about, struct plan *ret)
{
    const struct offsets_change *c = about;
    struct OffsetDeleteResponse *r = c->call->response;
    struct group g = {.id = c->group};
    if (!stored_group_exists(admin->mirror, g.id)) {
        r->ErrorCode = KERR_GROUP_ID_NOT_FOUND;
        ret->type = PLAN_NOTHING;
        return;
    }
    stored_group_read_members(admin->mirror, c->call->memory, &g);
    g_autoptr(GHashTable) in_use = group_subscribed_topics(&g);
    WIRE_FOREACH (e, c->edits)
        *e->error = g_hash_table_contains(in_use, e->topic) ? KERR_GROUP_SUBSCRIBED_TO_TOPIC : KERR_NONE;
    if (g.members.n > 0 || keeps_an_offset(c, &g))
        plan_edits(c, /* only_existing= */ true, ret);
    else /* Before Kafka 4, a group goes with its last offset. */
        stored_group_delete(admin->mirror, g.id, plan_txn(ret, /* plan_again= */ true));
}

static void deleted(struct call *call, void *about, int err, const char *why)
{
    struct OffsetDeleteResponse *r = call->response;
    if (err != 0)
        r->ErrorCode = KERR_UNKNOWN_SERVER_ERROR;
    if (r->ErrorCode != KERR_NONE)
        r->Topics.n = 0;
    change_answer(about);
}

static void add_deletions(struct offsets_change *c, const struct OffsetDeleteRequestTopic *asked)
{
    struct call *call = c->call;
    struct OffsetDeleteResponse *r = call->response;
    struct OffsetDeleteResponseTopic *topic = wire_add(call->memory, r->Topics);
    topic->Name = asked->Name;
    WIRE_FOREACH (p, asked->Partitions)
        if (call_first_time(call, call_partition_key(call, asked->Name, p->PartitionIndex)))
            wire_add(call->memory, topic->Partitions)->PartitionIndex = p->PartitionIndex;
    WIRE_FOREACH (p, topic->Partitions)
        add_edit(c, &(struct edit){asked->Name, p->PartitionIndex, .offset = -1, .error = &p->ErrorCode});
}

void handle_delete_offsets(struct call *call)
{
    const struct OffsetDeleteRequest *q = call->request;
    struct OffsetDeleteResponse *r = call->response;
    struct offsets_change *c = change_new(call, q->GroupId);
    call->error = gate_group(call, OPERATION_DELETE, q->GroupId);
    if (!*q->GroupId)
        r->ErrorCode = KERR_INVALID_GROUP_ID;
    else if (!is_local(c))
        r->ErrorCode = KERR_NOT_COORDINATOR;
    if (r->ErrorCode != KERR_NONE) {
        change_answer(c);
        return;
    }
    WIRE_FOREACH (topic, q->Topics)
        add_deletions(c, topic);
    operation_run(call, c, plan_deletion, /* validate_only= */ false, deleted);
}
