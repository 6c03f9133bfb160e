#include "controller/server/operation.h"

#include <errno.h>
#include "controller/config/notifications.h"

#define MAX_ROUNDS 100

struct operation {
    struct call *call;
    void *about;
    operation_plan *plan;
    operation_done *done;
    gen_t gen;
    unsigned rounds;
    int rc; /* of the transaction */
};

static void end(struct operation *o, int err, const char *why)
{
    struct settle *settle = o->call->server->config.settle;
    o->done(o->call, o->about, err, why);
    settle_release(settle, o->gen);
    g_free(o);
}

static void submit(struct operation *o, bool validate_only);

static void take_result(void *arg)
{
    struct operation *o = arg;
    bool lost_race = o->rc == ZBADVERSION || o->rc == ZNODEEXISTS || o->rc == ZNONODE || o->rc == ZNOTEMPTY;
    if (lost_race && o->rounds < MAX_ROUNDS)
        submit(o, false);
    else
        end(o, zerr_errno(o->rc), NULL);
}

/* Store thread. */
static void committed(struct txn *txn, void *arg)
{
    struct operation *o = arg;
    o->rc = txn->rc;
    txn_free(txn);
    network_post(o->call->server->network, take_result, o);
}

static void submit(struct operation *o, bool validate_only)
{
    const struct server *server = o->call->server;
    __attribute__((cleanup(plan_clear))) struct plan plan = {0};
    o->rounds++;
    if (o->call->error != KERR_NONE)
        plan_refuse_with(&plan, EACCES, NULL);
    else if (server->config.refusal)
        plan_refuse(&plan, EROFS, "%s", server->config.refusal);
    else
        o->plan(&server->admin, o->about, &plan);
    if (plan.type != PLAN_TXN || validate_only) {
        end(o, plan.err, plan.reason);
        return;
    }
    struct txn *txn = g_steal_pointer(&plan.txn);
    notifications_add(txn, /* encode= */ false);
    txn->gen = o->gen;
    txn->done = committed;
    txn->arg = o;
    store_submit(server->config.store, txn);
}

void operation_run(struct call *call, void *about, operation_plan *plan, bool validate_only, operation_done *done)
{
    struct operation *o = g_new(struct operation, 1);
    *o = (struct operation){call, about, plan, done, .gen = call_hold(call)};
    submit(o, validate_only);
}
