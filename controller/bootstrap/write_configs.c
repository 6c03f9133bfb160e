/* IncrementalAlterConfigs, AlterClientQuotas and AlterUserScramCredentials. Keys that are not named are never sent. */
#include <errno.h>
#include <string.h>
#include "controller/bootstrap/writer.h"
#include "controller/admin/config_requests.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

/* 0: it is not a credential. */
static int8_t scram_mechanism(const struct entity_update *u, const char *key)
{
    if (u->entity.kind != ENTITY_USER)
        return 0;
    return (int8_t)(strcmp(key, "SCRAM-SHA-256") == 0 ? 1 : strcmp(key, "SCRAM-SHA-512") == 0 ? 2 : 0);
}

static GPtrArray *keys_to_send(const struct entity_update *u)
{
    if (!u->appended)
        return config_changed_keys(u->before, u->after);
    GPtrArray *keys = g_ptr_array_new();
    for (guint i = 0; i < u->appended->len; i++)
        g_ptr_array_add(keys, g_array_index(u->appended, struct config_edit, i).key);
    return keys;
}

static void check_key(const struct admin *a, const struct entity_update *u, const char *key, struct plan *plan)
{
    const char *value = g_hash_table_lookup(u->after, key);
    if (g_strcmp0(value, HIDDEN_VALUE) == 0) {
        plan_refuse(plan, EINVAL, "%s: " HIDDEN_VALUE " is a placeholder for a secret; write the real value",
                text_clip(key));
    } else if (value && scram_mechanism(u, key)) {
        g_autofree char *bootstrap = lookup_bootstrap_option(a->mirror);
        plan_refuse(plan, EPERM,
                "a SCRAM credential must be derived from its password. Use: kafka-configs.sh %s --alter --user NAME "
                "--add-config \"%s=[password=${PASSWORD:?}]\"",
                bootstrap, key);
    } else if (value && u->entity.kind == ENTITY_BROKER && !config_entity_def(&u->entity, key)) {
        plan_warn(plan, "unknown broker key %s (Kafka accepts any key): check its spelling", text_clip(key));
    }
}

static void alter_configs(
        const struct admin *a, const struct entity_update *u, const GPtrArray *keys, struct plan *plan)
{
    int32_t broker;
    if (u->entity.kind != ENTITY_BROKER || !path_number(u->entity.name, &broker)) {
        broker = TO_CONTROLLER;
    } else if (!lookup_is_registered(a->mirror, broker)) {
        plan_refuse(
                plan, ENOENT, "broker %d is not running, and its settings can be changed only while it runs", broker);
        return;
    }
    g_autoptr(Request) r = proposal_request(&(struct proposal){&u->entity, keys, u->after, !u->validate_only});
    const struct IncrementalAlterConfigsResponse *response =
            (u->validate_only ? writer_validate : writer_send)(a, broker, r, plan);
    if (response && writer_has_results(a, r, response->Responses.n, 1, plan))
        writer_result(a, r, response->Responses.items->ErrorCode, response->Responses.items->ErrorMessage, NULL, plan);
}

static void alter_quotas(const struct admin *a, const struct entity_update *u, const GPtrArray *keys, struct plan *plan)
{
    g_autoptr(Request) r = proposal_request(&(struct proposal){&u->entity, keys, u->after, !u->validate_only});
    const struct AlterClientQuotasResponse *response =
            (u->validate_only ? writer_validate : writer_send)(a, TO_CONTROLLER, r, plan);
    if (response && writer_has_results(a, r, response->Entries.n, 1, plan))
        writer_result(a, r, response->Entries.items->ErrorCode, response->Entries.items->ErrorMessage, NULL, plan);
}

/* Kafka takes one change for each user in a request. */
static void delete_credential(const struct admin *a, const struct entity_update *u, int8_t mechanism, struct plan *plan)
{
    g_autoptr(Request) r = request_new(&AlterUserScramCredentialsRequest_message, 0);
    struct AlterUserScramCredentialsRequest *body = r->body;
    *wire_add(r->memory, body->Deletions) = (struct AlterUserScramCredentialsRequest_ScramCredentialDeletion){
            quota_entity_name(r->memory, u->entity.name), mechanism};
    const struct AlterUserScramCredentialsResponse *response = writer_send(a, TO_CONTROLLER, r, plan);
    if (response && writer_has_results(a, r, response->Results.n, 1, plan))
        writer_result(a, r, response->Results.items->ErrorCode, response->Results.items->ErrorMessage, NULL, plan);
}

/* A broker may print a value in another form, so any new value counts. A secret that is replaced looks the same. */
static bool shows_update(struct mirror *m, const void *arg)
{
    const struct entity_update *u = arg;
    g_autoptr(Bytes) data = lookup_data(m, u->path);
    g_autoptr(GHashTable) now = config_pairs(data);
    g_autoptr(GPtrArray) keys = config_changed_keys(u->before, u->after);
    for (guint i = 0; i < keys->len; i++) {
        const char *key = keys->pdata[i], *old = g_hash_table_lookup(u->before, key);
        bool replaces_secret = g_strcmp0(old, HIDDEN_VALUE) == 0 && g_hash_table_contains(u->after, key);
        if (!replaces_secret && g_strcmp0(g_hash_table_lookup(now, key), old) == 0)
            return false;
    }
    return true;
}

void write_config(const struct admin *a, const struct entity_update *u, struct plan *plan)
{
    g_autoptr(GPtrArray) keys = keys_to_send(u), settings = g_ptr_array_new();
    bool is_quota = u->entity.kind != ENTITY_TOPIC && u->entity.kind != ENTITY_BROKER;
    for (guint i = 0; i < keys->len && plan->type != PLAN_REFUSE; i++) {
        check_key(a, u, keys->pdata[i], plan);
        if (!scram_mechanism(u, keys->pdata[i]))
            g_ptr_array_add(settings, keys->pdata[i]);
    }
    if (settings->len > 0 && plan->type != PLAN_REFUSE)
        (is_quota ? alter_quotas : alter_configs)(a, u, settings, plan);
    for (guint i = 0; i < keys->len && plan->type != PLAN_REFUSE && !u->validate_only; i++)
        if (scram_mechanism(u, keys->pdata[i]) && g_hash_table_contains(u->before, keys->pdata[i]))
            delete_credential(a, u, scram_mechanism(u, keys->pdata[i]), plan);
    writer_finish(a, u->path, shows_update, u, plan);
    /* mv, install and tar remove a file and then create it exclusively. The next poll brings an empty one back. */
    if (!u->value && u->entity.kind == ENTITY_TOPIC)
        txn_delete(plan->txn, u->path, -1);
}
