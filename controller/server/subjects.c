#include "controller/server/subjects.h"

#include <string.h>
#include "controller/server/new_topic.h"
#include "controller/server/resources.h"

const char *subjects_kind(const struct call *call, const struct wire_struct *s, const void *body, enum wire_role role)
{
    static const char *const of_acls[N_RESOURCE_TYPES] = {
            "resource", "resource", KIND_TOPIC, KIND_GROUP, "cluster", "transactional-id", "delegation-token", "user"};
    const char *entity = "";
    int8_t type = 0;
    switch (role) {
    case ROLE_TOPIC:
        return KIND_TOPIC;
    case ROLE_GROUP:
        return KIND_GROUP;
    case ROLE_USER:
        return "user";
    case ROLE_ENTITY:
        wire_get(s, body, "EntityType", WIRE_STRING, (void *)&entity);
        return g_strv_contains((const char *[]){"user", "client-id", "ip", NULL}, entity) ? entity : "entity";
    case ROLE_CONFIG_RESOURCE:
        wire_get(s, body, "ResourceType", WIRE_INT8, &type);
        return type == RESOURCE_TOPIC ? KIND_TOPIC : type == RESOURCE_BROKER ? "broker" : "resource";
    case ROLE_ACL_RESOURCE:
        if (!wire_get(s, body, "ResourceType", WIRE_INT8, &type))
            wire_get(s, body, "ResourceTypeFilter", WIRE_INT8, &type);
        return of_acls[type >= 0 && type < N_RESOURCE_TYPES ? type : 0];
    case ROLE_COORDINATOR_KEY:
        return ((const struct FindCoordinatorRequest *)call->request)->KeyType == 0 ? KIND_GROUP : "transactional-id";
    default:
        return "transactional-id";
    }
}

bool subjects_can_name(const struct wire_struct *s, int version, const char *kind)
{
    bool is_topic = strcmp(kind, KIND_TOPIC) == 0;
    for (const struct wire_field *f = s->fields; f < s->fields + s->n_fields; f++) {
        if (version >= 0 && !wire_has(f->versions, version))
            continue;
        if (f->role == ROLE_ACL_RESOURCE || f->role == ROLE_IN_REQUEST_ORDER ||
                f->role == (is_topic ? ROLE_TOPIC : ROLE_GROUP) ||
                f->role == (is_topic ? ROLE_CONFIG_RESOURCE : ROLE_COORDINATOR_KEY) ||
                (f->of && subjects_can_name(f->of, version, kind)))
            return true;
    }
    return false;
}

static void collect(struct call *call, const struct wire_struct *s, const void *body)
{
    struct subjects *found = &call->subjects;
    const int32_t own = found->all.n;
    for (const struct wire_field *f = s->fields; f < s->fields + s->n_fields; f++) {
        char *value = NULL;
        int32_t n = f->of || f->role != ROLE_NONE ? wire_values(f, call->header.version, body, &value) : 0;
        for (; n-- > 0; value += wire_item_size(f)) {
            bool is_named_by_id = found->all.n > own && found->all.items[own].id;
            if (f->of) {
                collect(call, f->of, value);
            } else if (f->role == ROLE_VALIDATE_ONLY) {
                found->is_validation = *value;
            } else if (f->role == ROLE_TOPIC_ID && topic_id_is_set((void *)value)) {
                found->all.n = own; /* The id replaces a name beside it. */
                *wire_add(call->memory, found->all) = (struct subject){KIND_TOPIC, .id = (void *)value};
                found->has_ids = true;
            } else if (f->role >= ROLE_TOPIC && !is_named_by_id) {
                *wire_add(call->memory, found->all) = (struct subject){
                        .kind = subjects_kind(call, s, body, f->role), .name = *(const char **)(void *)value};
            }
        }
    }
}

void subjects_collect(struct call *call)
{
    collect(call, call->header.request->body, call->request);
}

void subjects_resolve(struct call *call)
{
    if (!call->subjects.has_ids || !call->metadata)
        return;
    g_autoptr(GHashTable) names = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; i < call->metadata->topics->len; i++) {
        const struct topic_metadata *t = &g_array_index(call->metadata->topics, struct topic_metadata, i);
        g_hash_table_insert(names, t->topic->id, t->topic->name);
    }
    WIRE_FOREACH (subject, call->subjects.all) {
        char id[23];
        if (!subject->id)
            continue;
        uuid_to_text(subject->id->bytes, id);
        subject->name = call_text(call, g_hash_table_lookup(names, id));
    }
}

bool subjects_are_all_topics(const struct call *call)
{
    const struct MetadataRequest *q = call->request;
    return q->Topics.n < 0 || (q->Topics.n == 0 && call->header.version == 0);
}

GPtrArray *subjects_names(const struct call *call, const char *kind)
{
    GPtrArray *names = g_ptr_array_new();
    WIRE_FOREACH (subject, call->subjects.all)
        if (subject->name && strcmp(subject->kind, kind) == 0)
            g_ptr_array_add(names, (void *)subject->name);
    return names;
}
