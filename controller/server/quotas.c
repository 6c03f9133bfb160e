/* DescribeClientQuotas and AlterClientQuotas (ZkAdminManager): what the tree has below config/users, clients and ips.
 */
#include <errno.h>
#include <math.h>
#include <string.h>
#include "controller/config/entity.h"
#include "controller/kafka/znodes.h"
#include "controller/server/apis.h"
#include "controller/server/entities.h"
#include "controller/server/new_topic.h"
#include "controller/server/resources.h"
#include "controller/server/operation.h"

#define EPSILON 1e-6

enum match_type { MATCH_EXACT, MATCH_DEFAULT, MATCH_ANY };

static const char user_type[] = "user", client_type[] = "client-id", ip_type[] = "ip";

static const char *node_of(const struct call *call, const char *type, const char *name)
{
    return strcmp(type, ip_type) == 0 ? entity_ip_in_tree(call, name) : entity_in_tree(call, name);
}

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
        return strcmp(in_tree, node_of(call, type, c->MatchType == MATCH_EXACT ? c->Match : NULL)) == 0;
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
    bool is_address = type == ip_type && strchr(in_tree, ':'); /* a `%` in it begins the scope */
    e->EntityName = is_address ? call_text(call, in_tree) : entity_name(call, in_tree);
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

/* ZkAdminManager.describeClientQuotas */
static struct fault fault_of_filter(struct call *call)
{
    const struct DescribeClientQuotasRequest *q = call->request;
    WIRE_FOREACH (c, q->Components) {
        const char *type = c->EntityType;
        if (c->MatchType < MATCH_EXACT || c->MatchType > MATCH_ANY || (c->MatchType == MATCH_EXACT && !c->Match))
            return (struct fault){KERR_INVALID_REQUEST, "Invalid match type, or exact match without a name"};
        if (!g_strv_contains((const char *[]){user_type, client_type, ip_type, NULL}, type))
            return (struct fault){*type ? KERR_UNSUPPORTED_VERSION : KERR_INVALID_REQUEST,
                    call_format(call, "Custom entity type '%s' not supported", type)};
        if (!call_first_time(call, type))
            return (struct fault){
                    KERR_INVALID_REQUEST, call_format(call, "Duplicate %s filter component entity type", type)};
    }
    if (call_counted(call, ip_type) && q->Components.n > 1)
        return (struct fault){
                KERR_INVALID_REQUEST, "IP filter component should not be used with user or clientId filter component."};
    return (struct fault){0};
}

void handle_describe_client_quotas(struct call *call)
{
    struct DescribeClientQuotasResponse *r = call->response;
    struct fault fault = fault_of_filter(call);
    if (fault.error != KERR_NONE) {
        r->ErrorCode = (int16_t)fault.error;
        r->ErrorMessage = fault.message;
        r->Entries.n = -1;
        call_answer(call);
        return;
    }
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

/* An entity may have several entries. The valid ones are applied in order, and the last one gives the result. */
struct quota_change {
    int32_t result; /* index */
    const char *path;
    GArray *edits; /* NULL: no entry is valid */
};

static void fail(entry_result *r, const char *message)
{
    r->ErrorCode = message ? KERR_INVALID_REQUEST : KERR_NONE;
    r->ErrorMessage = message;
}

static entry_result *result_of(const struct call *call, const struct quota_change *c)
{
    return &((struct AlterClientQuotasResponse *)call->response)->Entries.items[c->result];
}

/* The entity is a map, in which the last name of a type counts. Removes the others from the request. */
static void keep_last_names(struct call *call, asked_entry *asked)
{
    int32_t n = 0;
    WIRE_FOREACH (e, asked->Entity)
        call_count(call, e->EntityType);
    WIRE_FOREACH (e, asked->Entity)
        if (call_last_time(call, e->EntityType))
            asked->Entity.items[n++] = *e;
    asked->Entity.n = n;
}

/* NULL: there is no such entity. */
static const char *read_entity(const struct call *call, const asked_entry *asked, struct quota_entity *ret)
{
    WIRE_FOREACH (e, asked->Entity) {
        const char **part = strcmp(e->EntityType, user_type) == 0     ? &ret->user
                            : strcmp(e->EntityType, client_type) == 0 ? &ret->client
                            : strcmp(e->EntityType, ip_type) == 0     ? &ret->ip
                                                                      : NULL;
        if (!part)
            return NULL;
        *part = node_of(call, e->EntityType, e->EntityName);
        if (!**part)
            return NULL;
    }
    return entity_path(call, ret);
}

/* The text to store, or NULL. Kafka rounds up by a millionth and then toward zero, so no negative integer passes. */
static const char *format_value(const struct call *call, const struct config_def *def, double value)
{
    char text[G_ASCII_DTOSTR_BUF_SIZE];
    if (!isfinite(value))
        return NULL;
    if (def->type == TYPE_DOUBLE)
        return call_text(call, g_ascii_formatd(text, sizeof text, "%.17g", value));
    int64_t max = def->type == TYPE_INT ? INT32_MAX : INT64_MAX;
    int64_t n = value + EPSILON >= (double)max ? max : (int64_t)MAX(value + EPSILON, 0);
    return fabs((double)n - value) > EPSILON ? NULL : call_format(call, "%" G_GINT64_FORMAT, n);
}

/* Adds all operations of the entry to the change, or returns why it adds none. */
static const char *add_ops(const struct call *call, const asked_entry *asked, bool ip, struct quota_change *c)
{
    const struct config_table *table = ip ? &config_table_quota_ip : &config_table_quota_client;
    WIRE_FOREACH (op, asked->Ops) {
        const struct config_def *def = config_def_find(table, op->Key);
        if (!op->Remove && !def)
            return call_format(call, "Invalid configuration key %s", op->Key);
        if (!op->Remove && !format_value(call, def, op->Value))
            return call_format(call,
                    def->type == TYPE_DOUBLE ? "Configuration %s must be a finite number"
                                             : "Configuration %s must be a Long value, and not negative",
                    op->Key);
    }
    c->edits = c->edits ? c->edits : config_edits_new();
    WIRE_FOREACH (op, asked->Ops)
        config_edits_add(c->edits, op->Remove ? CONFIG_DELETE : CONFIG_SET, op->Key,
                op->Remove ? NULL : format_value(call, config_def_find(table, op->Key), op->Value));
    return NULL;
}

static void plan(const struct admin *admin, void *about, struct plan *ret)
{
    const struct quota_change *c = about;
    admin_alter_config(admin, &(struct alter_config){.path = c->path, .scope = SCOPE_KEYS, .edits = c->edits}, ret);
}

static void changed(struct call *call, void *about, int err, const char *why)
{
    const struct quota_change *c = about;
    if (err != 0)
        fail(result_of(call, c), call_text(call, why ? why : strerror(err)));
    g_array_unref(c->edits);
    call_part_done(call);
}

static struct quota_change *new_change(struct call *call, const asked_entry *asked, const char *path)
{
    struct AlterClientQuotasResponse *r = call->response;
    entry_result *result = wire_add(call->memory, r->Entries);
    WIRE_FOREACH (part, asked->Entity) {
        struct AlterClientQuotasResponse_EntityData *e = wire_add(call->memory, result->Entity);
        e->EntityType = part->EntityType;
        e->EntityName = part->EntityName;
    }
    struct quota_change *c = arena_alloc(call->memory, sizeof *c);
    *c = (struct quota_change){r->Entries.n - 1, path ? call_format(call, "/config/%s", path) : NULL, NULL};
    return c;
}

void handle_alter_client_quotas(struct call *call)
{
    const struct AlterClientQuotasRequest *q = call->request;
    g_autoptr(GHashTable) by_path = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GPtrArray) changes = g_ptr_array_new();
    WIRE_FOREACH (asked, q->Entries) {
        struct quota_entity e = {0};
        if (call->error != KERR_NONE) { /* The response repeats each entity as it was sent. */
            new_change(call, asked, NULL);
            continue;
        }
        keep_last_names(call, asked);
        const char *path = read_entity(call, asked, &e);
        struct quota_change *c = path ? g_hash_table_lookup(by_path, path) : NULL;
        if (!c) {
            c = new_change(call, asked, path);
            g_ptr_array_add(changes, c);
        }
        if (path)
            g_hash_table_insert(by_path, (void *)path, c);
        fail(result_of(call, c), path ? add_ops(call, asked, e.ip != NULL, c) : "Invalid client quota entity");
    }
    call->pending = 1;
    for (guint i = 0; i < changes->len; i++) {
        struct quota_change *c = changes->pdata[i];
        if (!c->edits)
            continue;
        call->pending++;
        operation_run(call, c, plan, q->ValidateOnly, changed);
    }
    call_part_done(call);
}
