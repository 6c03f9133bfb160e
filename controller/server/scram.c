/* DescribeUserScramCredentials and AlterUserScramCredentials (ZkAdminManager): keys of config/users/<user>. */
#include <errno.h>
#include <string.h>
#include "controller/config/credential.h"
#include "controller/kafka/znodes.h"
#include "controller/server/apis.h"
#include "controller/server/entities.h"
#include "controller/server/gate.h"
#include "controller/server/resources.h"
#include "controller/server/operation.h"

#define MAX_CHANGES 1000 /* in one request: each is compared with the others */

/* ScramMechanism; by its number in messages, 0 is none. */
static const struct mechanism {
    const char *key;
} mechanisms[] = {{0}, {"SCRAM-SHA-256"}, {"SCRAM-SHA-512"}};

static const struct mechanism *find_mechanism(int8_t number)
{
    return number > 0 && (size_t)number < G_N_ELEMENTS(mechanisms) ? &mechanisms[number] : NULL;
}

/* ---- DescribeUserScramCredentials ---- */

static void describe_user(const struct call *call, const char *in_tree, bool asked_for)
{
    struct DescribeUserScramCredentialsResponse *r = call->response;
    struct DescribeUserScramCredentialsResponse_DescribeUserScramCredentialsResult *u = NULL;
    g_autoptr(GHashTable) config = resource_config(call, call_format(call, "users/%s", in_tree));
    for (int8_t i = 1; (size_t)i < G_N_ELEMENTS(mechanisms); i++) {
        const char *value = g_hash_table_lookup(config, mechanisms[i].key);
        const char *iterations = value ? strstr(value, "iterations=") : NULL;
        if (!iterations)
            continue;
        if (!u)
            u = wire_add(call->memory, r->Results);
        struct DescribeUserScramCredentialsResponse_CredentialInfo *c = wire_add(call->memory, u->CredentialInfos);
        c->Mechanism = i;
        c->Iterations = (int32_t)g_ascii_strtoll(iterations + strlen("iterations="), NULL, 10);
    }
    if (!u && asked_for) {
        u = wire_add(call->memory, r->Results);
        u->ErrorCode = KERR_RESOURCE_NOT_FOUND;
        u->ErrorMessage = call_format(
                call, "Attempt to describe a user credential that does not exist: %s", entity_name(call, in_tree));
    }
    if (u)
        u->User = entity_name(call, in_tree);
}

void handle_describe_user_scram_credentials(struct call *call)
{
    const struct DescribeUserScramCredentialsRequest *q = call->request;
    struct DescribeUserScramCredentialsResponse *r = call->response;
    if (call->error != KERR_NONE) { /* Kafka repeats the error for each user, without the name. */
        for (int32_t i = 0; i < q->Users.n; i++)
            wire_add(call->memory, r->Results);
        call_answer(call);
        return;
    }
    g_autoptr(GPtrArray) all = q->Users.n <= 0 ? mirror_children(call->server->config.mirror, "/config/users") : NULL;
    for (guint i = 0; all && i < all->len; i++)
        if (entity_name(call, g_ptr_array_index(all, i)))
            describe_user(call, g_ptr_array_index(all, i), /* asked_for= */ false);
    WIRE_FOREACH (user, q->Users)
        call_count(call, user->Name);
    WIRE_FOREACH (user, q->Users) {
        if (!*user->Name || call_counted(call, user->Name) == 1) {
            describe_user(call, entity_in_tree(call, user->Name), /* asked_for= */ true);
            continue;
        }
        struct DescribeUserScramCredentialsResponse_DescribeUserScramCredentialsResult *u =
                wire_add(call->memory, r->Results);
        u->User = user->Name;
        u->ErrorCode = KERR_DUPLICATE_RESOURCE;
        u->ErrorMessage = "Cannot describe SCRAM credentials for the same user twice in a single request";
    }
    call_answer(call);
}

/* ---- AlterUserScramCredentials ---- */

typedef struct AlterUserScramCredentialsResponse_AlterUserScramCredentialsResult user_result;

struct user_change {
    struct call *call;
    user_result *result;
};

static char *credential(const struct AlterUserScramCredentialsRequest_ScramCredentialUpsertion *u)
{
    return credential_stored(u->Mechanism, u->Salt.items, (size_t)MAX(u->Salt.n, 0), u->SaltedPassword.items,
            (size_t)u->SaltedPassword.n, u->Iterations);
}

static void plan(const struct admin *admin, void *about, struct plan *ret)
{
    const struct user_change *c = about;
    const struct AlterUserScramCredentialsRequest *q = c->call->request;
    g_autoptr(GArray) edits = config_edits_new();
    for (int32_t i = 0; i < q->Deletions.n; i++)
        if (strcmp(q->Deletions.items[i].Name, c->result->User) == 0)
            config_edits_add(edits, CONFIG_DELETE, find_mechanism(q->Deletions.items[i].Mechanism)->key, NULL);
    for (int32_t i = 0; i < q->Upsertions.n; i++)
        if (strcmp(q->Upsertions.items[i].Name, c->result->User) == 0) {
            g_autofree char *value = credential(&q->Upsertions.items[i]);
            config_edits_add(edits, CONFIG_SET, find_mechanism(q->Upsertions.items[i].Mechanism)->key, value);
        }
    const char *path = call_format(c->call, "/config/users/%s", entity_in_tree(c->call, c->result->User));
    admin_alter_config(admin, &(struct alter_config){.path = path, .scope = SCOPE_KEYS, .edits = edits}, ret);
}

static void changed(struct call *call, void *about, int err, const char *why)
{
    const struct user_change *c = about;
    if (err != 0) {
        c->result->ErrorCode = KERR_UNKNOWN_SERVER_ERROR;
        c->result->ErrorMessage = call_text(call, why ? why : strerror(err));
    }
    call_part_done(call);
}

/* The result for this user, which there is once. */
static user_result *result_of(const struct call *call, const char *user)
{
    struct AlterUserScramCredentialsResponse *r = call->response;
    for (int32_t i = 0; i < r->Results.n; i++)
        if (strcmp(r->Results.items[i].User, user) == 0)
            return &r->Results.items[i];
    user_result *result = wire_add(call->memory, r->Results);
    result->User = user;
    return result;
}

static void refuse(user_result *r, enum kafka_error error, const char *message)
{
    r->ErrorCode = (int16_t)error;
    r->ErrorMessage = message;
}

static void refuse_repeated(struct call *call, const char *user, int8_t mechanism)
{
    user_result *r = result_of(call, user);
    if (!call_first_time(call, call_format(call, "%d %s", mechanism, user)))
        refuse(r, KERR_DUPLICATE_RESOURCE, "A user credential cannot be altered twice in the same request");
}

/* A later refusal replaces an earlier one, which gives Kafka's precedence. */
static void validate_all(struct call *call)
{
    const struct AlterUserScramCredentialsRequest *q = call->request;
    WIRE_FOREACH (d, q->Deletions) {
        const struct mechanism *m = find_mechanism(d->Mechanism);
        g_autoptr(GHashTable) config =
                resource_config(call, call_format(call, "users/%s", entity_in_tree(call, d->Name)));
        if (m && !g_hash_table_contains(config, m->key))
            refuse(result_of(call, d->Name), KERR_RESOURCE_NOT_FOUND,
                    "Attempt to delete a user credential that does not exist");
    }
    WIRE_FOREACH (d, q->Deletions)
        refuse_repeated(call, d->Name, d->Mechanism);
    WIRE_FOREACH (u, q->Upsertions)
        refuse_repeated(call, u->Name, u->Mechanism);
    WIRE_FOREACH (d, q->Deletions)
        if (!*d->Name)
            refuse(result_of(call, d->Name), KERR_UNACCEPTABLE_CREDENTIAL, "Username must not be empty");
        else if (!find_mechanism(d->Mechanism))
            refuse(result_of(call, d->Name), KERR_UNSUPPORTED_SASL_MECHANISM, "Unknown SCRAM mechanism");
    for (int32_t i = 0; i < q->Upsertions.n; i++) {
        const struct AlterUserScramCredentialsRequest_ScramCredentialUpsertion *u = &q->Upsertions.items[i];
        const struct mechanism *m = find_mechanism(u->Mechanism);
        user_result *r = result_of(call, u->Name);
        if (!*u->Name)
            refuse(r, KERR_UNACCEPTABLE_CREDENTIAL, "Username must not be empty");
        else if (!m)
            refuse(r, KERR_UNSUPPORTED_SASL_MECHANISM, "Unknown SCRAM mechanism");
        else if (u->Iterations < MIN_ITERATIONS)
            refuse(r, KERR_UNACCEPTABLE_CREDENTIAL, "Too few iterations");
        else if (u->Iterations > MAX_ITERATIONS)
            refuse(r, KERR_UNACCEPTABLE_CREDENTIAL, "Too many iterations");
        else if (u->SaltedPassword.n <= 0)
            refuse(r, KERR_UNACCEPTABLE_CREDENTIAL, "Empty salted password");
    }
}

void handle_alter_user_scram_credentials(struct call *call)
{
    const struct AlterUserScramCredentialsRequest *q = call->request;
    struct AlterUserScramCredentialsResponse *r = call->response;
    if (q->Deletions.n > MAX_CHANGES || q->Upsertions.n > MAX_CHANGES) {
        unsupported_drop(call, E2BIG, "it may have at most %d deletions and as many upsertions", MAX_CHANGES);
        return;
    }
    validate_all(call);
    if (call_is_for_controller(call))
        call->error = gate_cluster(call, OPERATION_ALTER);
    else
        WIRE_FOREACH (result, r->Results)
            refuse(result, KERR_NOT_CONTROLLER, "This is not the correct controller for this cluster.");
    call->pending = (unsigned)r->Results.n + 1;
    for (int32_t i = 0; i < r->Results.n; i++) {
        if (r->Results.items[i].ErrorCode != KERR_NONE) {
            call_part_done(call);
            continue;
        }
        struct user_change *c = arena_alloc(call->memory, sizeof *c);
        *c = (struct user_change){call, &r->Results.items[i]};
        operation_run(call, c, plan, /* validate_only= */ false, changed);
    }
    call_part_done(call);
}
