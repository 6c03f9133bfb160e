/* DescribeClientQuotas and AlterClientQuotas (ZkAdminManager): what the tree has below config/users, clients and ips.
 */
#include <errno.h>
#include <math.h>
#include <string.h>
#include "controller/config/entity.h"
#include "controller/kafka/znodes.h"
#include "controller/server/apis.h"
#include "controller/server/entities.h"
#include "controller/server/resources.h"
#include "controller/server/operation.h"

enum match_type { MATCH_EXACT, MATCH_DEFAULT, MATCH_ANY };

static const char user_type[] = "user", client_type[] = "client-id", ip_type[] = "ip";

/* ---- DescribeClientQuotas ---- */

static bool matches(const struct call *call, const char *type, const char *in_tree)
{
    const struct DescribeClientQuotasRequest *q = call->request;
    for (int32_t i = 0; i < q->Components.n; i++) {
        const struct DescribeClientQuotasRequest_ComponentData *c = &q->Components.items[i];
        if (strcmp(c->EntityType, type) != 0)
            continue;
        if (!in_tree || c->MatchType == MATCH_ANY)
            return in_tree != NULL;
        return strcmp(in_tree, entity_in_tree(call, c->MatchType == MATCH_EXACT ? c->Match : NULL)) == 0;
    }
    return !in_tree || !q->Strict;
}

static void add_part(const struct call *call, struct DescribeClientQuotasResponse_EntryData *entry, const char *type,
        const char *in_tree)
{
    if (!in_tree)
        return;
    struct DescribeClientQuotasResponse_EntityData *e = wire_add(call->memory, entry->Entity);
    e->EntityType = type;
    e->EntityName = entity_name(call, in_tree);
}

static void add_entity(const struct call *call, const struct quota_entity *e)
{
    struct DescribeClientQuotasResponse *r = call->response;
    if (!matches(call, user_type, e->user) || !matches(call, client_type, e->client) || !matches(call, ip_type, e->ip))
        return;
    const struct config_table *table = e->ip ? &config_table_quota_ip : &config_table_quota_client;
    g_autoptr(GHashTable) config = resource_config(call, entity_path(call, e));
    struct DescribeClientQuotasResponse_EntryData *entry = NULL;
    for (size_t i = 0; i < table->n; i++) {
        const char *value = g_hash_table_lookup(config, table->defs[i].name);
        if (!value)
            continue;
        if (!entry) {
            entry = wire_add(call->memory, r->Entries);
            add_part(call, entry, user_type, e->user);
            add_part(call, entry, client_type, e->client);
            add_part(call, entry, ip_type, e->ip);
        }
        struct DescribeClientQuotasResponse_ValueData *v = wire_add(call->memory, entry->Values);
        v->Key = table->defs[i].name;
        v->Value = g_ascii_strtod(value, NULL);
    }
}

static GPtrArray *children(const struct call *call, const char *path)
{
    GPtrArray *names = mirror_children(call->server->config.mirror, path);
    return names ? names : g_ptr_array_new();
}

void handle_describe_client_quotas(struct call *call)
{
    struct DescribeClientQuotasResponse *r = call->response;
    g_autoptr(GPtrArray) users = children(call, "/config/users"), clients = children(call, "/config/clients"),
                         ips = children(call, "/config/ips");
    r->Entries.n = 0;
    for (guint i = 0; i < users->len; i++) {
        const char *user = g_ptr_array_index(users, i);
        g_autofree char *below = g_strdup_printf("/config/users/%s/clients", user);
        g_autoptr(GPtrArray) pairs = children(call, below);
        add_entity(call, &(struct quota_entity){.user = user});
        for (guint k = 0; k < pairs->len; k++)
            add_entity(call, &(struct quota_entity){.user = user, .client = g_ptr_array_index(pairs, k)});
    }
    for (guint i = 0; i < clients->len; i++)
        add_entity(call, &(struct quota_entity){.client = g_ptr_array_index(clients, i)});
    for (guint i = 0; i < ips->len; i++)
        add_entity(call, &(struct quota_entity){.ip = g_ptr_array_index(ips, i)});
    call_answer(call);
}

/* ---- AlterClientQuotas ---- */

typedef struct AlterClientQuotasRequest_EntryData asked_entry;
typedef struct AlterClientQuotasResponse_EntryData entry_result;

struct quota_change {
    struct call *call;
    const asked_entry *asked;
    entry_result *result;
    const char *path;
};

static void fail(entry_result *r, enum kafka_error error, const char *message)
{
    r->ErrorCode = (int16_t)error;
    r->ErrorMessage = message;
}

static bool read_entity(const struct call *call, const asked_entry *asked, struct quota_entity *ret)
{
    for (int32_t i = 0; i < asked->Entity.n; i++) {
        const struct AlterClientQuotasRequest_EntityData *e = &asked->Entity.items[i];
        const char **part = strcmp(e->EntityType, user_type) == 0     ? &ret->user
                            : strcmp(e->EntityType, client_type) == 0 ? &ret->client
                            : strcmp(e->EntityType, ip_type) == 0     ? &ret->ip
                                                                      : NULL;
        if (!part || *part)
            return false;
        *part = entity_in_tree(call, e->EntityName);
    }
    return true;
}

static void plan(const struct admin *admin, void *about, struct plan *ret)
{
    const struct quota_change *c = about;
    g_autoptr(GArray) edits = config_edits_new();
    for (int32_t i = 0; i < c->asked->Ops.n; i++) {
        const struct AlterClientQuotasRequest_OpData *op = &c->asked->Ops.items[i];
        char text[G_ASCII_DTOSTR_BUF_SIZE];
        config_edits_add(edits, op->Remove ? CONFIG_DELETE : CONFIG_SET, op->Key,
                g_ascii_formatd(text, sizeof text, "%.17g", op->Value));
    }
    admin_alter_config(admin, &(struct alter_config){.path = c->path, .scope = SCOPE_KEYS, .edits = edits}, ret);
}

static void changed(struct call *call, void *about, int err, const char *why)
{
    const struct quota_change *c = about;
    if (err != 0)
        fail(c->result, KERR_INVALID_REQUEST, call_text(call, why ? why : strerror(err)));
    call_part_done(call);
}

/* False: an error is in the result. */
static bool check_ops(const struct quota_change *c, bool ip)
{
    const struct config_table *table = ip ? &config_table_quota_ip : &config_table_quota_client;
    for (int32_t i = 0; i < c->asked->Ops.n; i++) {
        const struct AlterClientQuotasRequest_OpData *op = &c->asked->Ops.items[i];
        const struct config_def *def = config_def_find(table, op->Key);
        if (!def)
            fail(c->result, KERR_INVALID_REQUEST, call_format(c->call, "Invalid configuration key %s", op->Key));
        else if (!op->Remove && def->type != TYPE_DOUBLE && op->Value != floor(op->Value))
            fail(c->result, KERR_INVALID_REQUEST,
                    call_format(c->call, "Configuration %s must be a Long value", op->Key));
    }
    return c->result->ErrorCode == KERR_NONE;
}

static void change(struct quota_change *c)
{
    const struct AlterClientQuotasRequest *q = c->call->request;
    struct quota_entity e = {0};
    const char *path = read_entity(c->call, c->asked, &e) ? entity_path(c->call, &e) : NULL;
    if (!path)
        fail(c->result, KERR_INVALID_REQUEST, "Invalid client quota entity");
    if (!path || !check_ops(c, e.ip)) {
        call_part_done(c->call);
        return;
    }
    c->path = call_format(c->call, "/config/%s", path);
    operation_run(c->call, c, plan, q->ValidateOnly, changed);
}

void handle_alter_client_quotas(struct call *call)
{
    const struct AlterClientQuotasRequest *q = call->request;
    struct AlterClientQuotasResponse *r = call->response;
    for (int32_t i = 0; i < q->Entries.n; i++)
        wire_add(call->memory, r->Entries);
    call->pending = (unsigned)r->Entries.n + 1;
    for (int32_t i = 0; i < r->Entries.n; i++) {
        struct quota_change *c = arena_alloc(call->memory, sizeof *c);
        *c = (struct quota_change){call, &q->Entries.items[i], &r->Entries.items[i], NULL};
        c->result->ErrorMessage = NULL;
        for (int32_t k = 0; k < c->asked->Entity.n; k++) {
            struct AlterClientQuotasResponse_EntityData *e = wire_add(call->memory, c->result->Entity);
            e->EntityType = c->asked->Entity.items[k].EntityType;
            e->EntityName = c->asked->Entity.items[k].EntityName;
        }
        change(c);
    }
    call_part_done(call);
}
