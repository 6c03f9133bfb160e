/* Messages to the engine thread, and transactions, whose end is one. */
#include "controller/brokers/engine/engine_internal.h"

void *engine_msg_new(
        size_t size, void (*run)(struct engine *e, struct engine_msg *m), void (*free)(struct engine_msg *m))
{
    struct engine_msg *m = g_malloc0(size);

    m->run = run;
    m->free = free;
    return m;
}

void engine_msg_free(struct engine_msg *m)
{
    if (m->free)
        m->free(m);
    else
        g_free(m);
}

bool engine_post(struct engine *e, struct engine_msg *m, gen_t gen)
{
    if (queue_push(e->queue, &m->item, gen))
        return true;
    engine_msg_free(m);
    return false;
}

void engine_post_now(struct engine *e, struct engine_msg *m)
{
    gen_t gen = settle_hold_now(e->config.settle);

    struct settle *settle = e->config.settle; /* the engine may be freed once it has the message */
    engine_post(e, m, gen);
    settle_release(settle, gen);
}

/* ---- transactions ---- */

static void free_txn(struct engine_msg *m)
{
    txn_free(((struct engine_txn *)m)->txn);
    g_free(m);
}

static void handle_txn(struct engine *e, struct engine_msg *m)
{
    struct engine_txn *t = (struct engine_txn *)m;

    e->txns--;
    if (t->done)
        t->done(t);
}

/* Store thread. */
static void txn_done(struct txn *txn, void *arg)
{
    struct engine_txn *t = arg;
    struct engine *e = t->engine;
    gen_t gen = txn->gen;

    struct settle *settle = e->config.settle; /* the engine may be freed once it has the message */
    engine_post(e, &t->msg, gen);
    settle_release(settle, gen);
}

void engine_submit(
        struct engine *e, struct txn *txn, int64_t session, gen_t gen, void (*done)(struct engine_txn *t), void *arg)
{
    struct engine_txn *t = engine_msg_new(sizeof *t, handle_txn, free_txn);

    t->engine = e;
    t->txn = txn;
    t->done = done;
    t->arg = arg;
    txn->session = session;
    txn->origin = TXN_INTERNAL;
    txn->gen = gen;
    txn->done = txn_done;
    txn->arg = t;
    e->txns++;
    settle_hold(e->config.settle, gen);
    store_submit(e->config.store, txn);
}
