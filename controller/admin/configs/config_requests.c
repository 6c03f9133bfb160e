#include "controller/admin/configs/config_requests.h"

#include <string.h>
#include "controller/config/config_edit.h"
#include "controller/config/node_name.h"

void proposal_add_configs(Request *r, const struct proposal *p)
{
    struct IncrementalAlterConfigsRequest *body = r->body;
    struct IncrementalAlterConfigsRequest_AlterConfigsResource *resource = wire_add(r->memory, body->Resources);
    body->ValidateOnly = !p->apply;
    resource->ResourceType = p->entity->kind == ENTITY_TOPIC ? RESOURCE_TOPIC : RESOURCE_BROKER;
    resource->ResourceName = strcmp(p->entity->name, ENTITY_DEFAULT) == 0 ? "" : p->entity->name;
    for (guint i = 0; i < p->changed->len; i++) {
        struct IncrementalAlterConfigsRequest_AlterableConfig *c = wire_add(r->memory, resource->Configs);
        c->Name = request_text(r, p->changed->pdata[i]);
        c->Value = g_hash_table_lookup(p->config, c->Name);
        c->ConfigOperation = c->Value ? CONFIG_SET : CONFIG_DELETE;
    }
}

const char *quota_entity_name(struct arena *memory, const char *in_tree)
{
    g_autofree char *name = quota_real_name(in_tree);
    return name ? arena_text(memory, name, strlen(name)) : NULL;
}

static void add_entity(
        struct AlterClientQuotasRequest_EntryData *entry, struct arena *memory, const char *type, const char *in_tree)
{
    /* In an IPv6 address, `%` begins the scope id, so the address is not percent-decoded. */
    bool is_address = strchr(in_tree, ':') && strcmp(type, "ip") == 0;
    *wire_add(memory, entry->Entity) = (struct AlterClientQuotasRequest_EntityData){
            type, is_address ? in_tree : quota_entity_name(memory, in_tree)};
}

void proposal_add_quotas(Request *r, const struct proposal *p)
{
    struct arena *memory = r->memory;
    struct AlterClientQuotasRequest *body = r->body;
    struct AlterClientQuotasRequest_EntryData *entry = wire_add(memory, body->Entries);
    const struct config_entity *e = p->entity;
    body->ValidateOnly = !p->apply;
    add_entity(entry, memory, e->kind == ENTITY_IP ? "ip" : e->kind == ENTITY_CLIENT ? "client-id" : "user", e->name);
    if (e->client)
        add_entity(entry, memory, "client-id", e->client);
    for (guint i = 0; i < p->changed->len; i++) {
        const char *key = request_text(r, p->changed->pdata[i]), *value = g_hash_table_lookup(p->config, key);
        if (value || p->apply)
            *wire_add(memory, entry->Ops) = (struct AlterClientQuotasRequest_OpData){
                    .Key = key, .Value = value ? g_ascii_strtod(value, NULL) : 0, .Remove = !value};
    }
}

Request *proposal_request(const struct proposal *p)
{
    bool is_quota = !config_cluster_judges(p->entity);
    Request *r = request_new(is_quota ? &AlterClientQuotasRequest_message : &IncrementalAlterConfigsRequest_message, 0);
    if (is_quota)
        proposal_add_quotas(r, p);
    else
        proposal_add_configs(r, p);
    return r;
}

Request *credential_request(const struct config_entity *user, int8_t mechanism, const struct credential *c)
{
    Request *r = request_new(&AlterUserScramCredentialsRequest_message, 0);
    struct AlterUserScramCredentialsRequest *body = r->body;
    const char *name = quota_entity_name(r->memory, user->name);
    if (c)
        *wire_add(r->memory, body->Upsertions) =
                (struct AlterUserScramCredentialsRequest_ScramCredentialUpsertion){.Name = name,
                        .Mechanism = mechanism,
                        .Iterations = c->iterations,
                        .Salt = {.items = (void *)c->salt, .n = sizeof c->salt},
                        .SaltedPassword = {.items = (void *)c->salted, .n = c->salted_len}};
    else
        *wire_add(r->memory, body->Deletions) =
                (struct AlterUserScramCredentialsRequest_ScramCredentialDeletion){name, mechanism};
    return r;
}
