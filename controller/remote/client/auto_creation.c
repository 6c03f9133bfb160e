#include "controller/remote/client/auto_creation.h"

#include <string.h>
#include "controller/remote/client/messages.h"
#include "fs/base/log.h"

const void *auto_creation_request(const struct peer_context *c, struct client_question *q)
{
    const struct MetadataRequest *named = q->request == &MetadataRequest_message ? q->body : NULL;
    q->asks_for_all = c->creates_named_topics && named && named->Topics.n > 0;
    if (!q->asks_for_all)
        return q->body;
    struct MetadataRequest *all = arena_alloc(q->memory, sizeof *all);
    *all = *named;
    all->Topics.n = -1;
    return all;
}

/* A topic that is being created has no leader yet. */
static bool shows_probe(const struct MetadataResponse *response)
{
    WIRE_FOREACH (t, response->Topics) {
        bool exists = t->ErrorCode == KERR_NONE || t->ErrorCode == KERR_LEADER_NOT_AVAILABLE;
        if (exists && t->Name && g_str_has_suffix(t->Name, ACCESS_PROBE))
            return true;
    }
    return false;
}

static void report(const struct peer_context *c)
{
    static const char text[] =
            "the topic " ACCESS_PROBE " exists, so this server seems to create every topic that a read names. From now "
            "on, kafkafs names none. Keep that topic, because it tells later mounts the same";
    if (c->errors)
        journal_error(c->errors, 0, "/brokers/topics/" ACCESS_PROBE, "%s", text);
    else
        log_warning("%s", text);
}

static const struct MetadataResponse *select_named(const struct client_question *q, const struct MetadataResponse *all)
{
    const struct MetadataRequest *named = q->body;
    g_autoptr(GHashTable) by_name = g_hash_table_new(g_str_hash, g_str_equal);
    WIRE_FOREACH (t, all->Topics)
        if (t->Name)
            g_hash_table_insert(by_name, (char *)t->Name, t);
    struct MetadataResponse *part = arena_alloc(q->memory, sizeof *part);
    *part = *all;
    memset(&part->Topics, 0, sizeof part->Topics);
    WIRE_FOREACH (wanted, named->Topics) {
        const struct MetadataResponseTopic *listed = g_hash_table_lookup(by_name, wanted->Name);
        const struct MetadataResponseTopic unknown = {
                .Name = wanted->Name, .ErrorCode = KERR_UNKNOWN_TOPIC_OR_PARTITION};
        *wire_add(q->memory, part->Topics) = listed ? *listed : unknown;
    }
    return part;
}

const void *auto_creation_response(struct peer_context *c, const struct client_question *q, const void *response)
{
    if (q->request != &MetadataRequest_message)
        return response;
    if (!c->creates_named_topics && shows_probe(response)) {
        c->creates_named_topics = true;
        report(c);
    }
    return q->asks_for_all ? select_named(q, response) : response;
}
