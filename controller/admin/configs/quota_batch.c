/* Changing the quotas of many entities in one request. Each goes through the steps of op_alter_config.c. */
#include <string.h>
#include "controller/admin/configs/config_requests.h"
#include "controller/admin/configs/configs.h"
#include "controller/admin/writer.h"

/* Adds one part of an entity to `key`, which may be NULL and is freed. The order of the two parts does not matter. */
static char *extend_key(char *key, const char *type, const char *name)
{
    g_autofree char *before = key ? key : g_strdup("");
    g_autofree char *part = g_strdup_printf("%s %zd %s,", type, name ? (ssize_t)strlen(name) : -1, name ? name : "");
    return strcmp(before, part) < 0 ? g_strconcat(before, part, NULL) : g_strconcat(part, before, NULL);
}

/* Kafka returns the results in the order of a hash table, so they are found by their entities. */
static GHashTable *results_by_entity(const GArray *results)
{
    GHashTable *by_entity = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    for (guint i = 0; i < results->len; i++) {
        struct result *result = &g_array_index(results, struct result, i);
        char *key = NULL;
        WIRE_FOREACH (part, ((const struct AlterClientQuotasResponse_EntryData *)result->item)->Entity)
            key = extend_key(key, part->EntityType, part->EntityName);
        if (key)
            g_hash_table_replace(by_entity, key, result);
    }
    return by_entity;
}

static Request *request_for(const struct batch_item *items, size_t n, bool apply)
{
    Request *r = request_new(&AlterClientQuotasRequest_message, 0);
    for (size_t i = 0; i < n; i++) {
        const struct entity_update *u = items[i].op;
        g_autoptr(GPtrArray) keys = config_changed_keys(u->before, u->after);
        proposal_add_quotas(r, &(struct proposal){&u->entity, keys, u->after, apply});
    }
    return r;
}

static const struct result *result_of(const Request *r, size_t index, GHashTable *by_entity)
{
    g_autofree char *key = NULL;
    WIRE_FOREACH (part, ((const struct AlterClientQuotasRequest *)r->body)->Entries.items[index].Entity)
        key = extend_key(key, part->EntityType, part->EntityName);
    return g_hash_table_lookup(by_entity, key);
}

static void send_quotas(const struct admin *a, const struct batch_item *items, size_t n)
{
    g_autoptr(Request) r = request_for(items, n, /* apply= */ true);
    g_autofree struct plan **plans = g_new(struct plan *, n);
    for (size_t i = 0; i < n; i++)
        plans[i] = items[i].plan;
    g_autoptr(GArray) results = writer_call_each(a, TO_CONTROLLER, r, n, NULL, plans);
    g_autoptr(GHashTable) by_entity = results_by_entity(results);
    for (size_t i = 0; results->len > 0 && i < n; i++)
        writer_result(a, r, result_of(r, i, by_entity), NULL, plans[i]);
}

/* Replaces each plan with a refusal, or with an empty PLAN_TXN if the cluster accepts its change. */
static void validate_quotas(const struct admin *a, const struct batch_item *items, size_t n)
{
    g_autoptr(Request) r = request_for(items, n, /* apply= */ false);
    const struct route route = writer_validation_route(a, TO_CONTROLLER);
    g_autoptr(GArray) results = request_call(r, &route) ? request_results(r) : NULL;
    g_autoptr(GHashTable) by_entity = results ? results_by_entity(results) : NULL;
    for (size_t i = 0; i < n; i++) {
        plan_clear(items[i].plan);
        items[i].plan->type = PLAN_TXN;
        if (results)
            writer_judge_validation(a, r, result_of(r, i, by_entity), items[i].plan);
        else
            writer_refuse_unvalidated(a, r, items[i].plan);
    }
}

void admin_alter_quotas(
        const struct admin *a, const struct alter_config *ops, struct review *reviews, size_t n, struct plan *ret)
{
    g_autofree struct entity_update *updates = g_new0(struct entity_update, n);
    g_autofree struct batch_item *items = g_new(struct batch_item, n);
    for (size_t i = 0; i < n; i++) {
        updates[i].op = &ops[i];
        items[i] = (struct batch_item){&updates[i], reviews ? &reviews[i] : NULL, &ret[i]};
    }
    struct operation type = config_alteration;
    type.requests.rehearse = NULL; /* The changes that their reviews have stopped are validated together. */
    admin_run_batch(a, &type, send_quotas, items, n);
    size_t stopped = 0;
    for (size_t i = 0; reviews && i < n; i++)
        if (reviews[i].stopped)
            items[stopped++] = (struct batch_item){.op = &updates[i], .plan = &ret[i]};
    if (stopped > 0)
        validate_quotas(a, items, stopped);
    for (size_t i = 0; i < n; i++)
        entity_update_clear(&updates[i]);
}
