/*
 * What a broker tells the controller through the tree: sequential nodes below /log_dir_event_notification and
 * /isr_change_notification. Nobody says it a second time. So a notification that the store had no room for is kept, and
 * written again until there is room: the disk that is full may well hold both the store and a log dir. Any other
 * refusal (read-only, the session has ended) is final.
 */
#include "controller/brokers/broker/broker_core.h"

void notify_controller(struct broker *b, const char *path, struct bytes *data, gen_t gen)
{
    struct txn *txn = txn_new(TXN_INTERNAL);

    txn_create(txn, path, data, CREATE_SEQUENTIAL);
    b->env->submit(b->env->ctx, txn, gen);
}

/* Nobody waits for it meanwhile: it may take long. Takes the transaction over. */
static void keep(struct broker *b, struct txn *txn)
{
    if (b->notifications.wait_ms == 0)
        b->env->error(b->env->ctx, zerr_errno(txn->rc), txn->ops[0].path,
                "broker %d could not write this notification: %s; retrying until there is space", b->id,
                zerr_name(txn->rc));
    if (g_queue_is_empty(&b->notifications.refused)) {
        b->notifications.wait_ms = broker_backoff_ms(b->notifications.wait_ms);
        b->env->timer(b->env->ctx, BROKER_TIMER_NOTIFICATION, b->notifications.wait_ms);
    }
    txn_reset(txn);
    g_queue_push_tail(&b->notifications.refused, txn);
}

void notification_written(struct broker *b, struct txn *txn)
{
    if (txn->rc == ZSTORENOSPACE) {
        keep(b, txn);
        return;
    }
    if (txn->rc == ZOK)
        b->notifications.wait_ms = 0;
    else
        b->env->error(b->env->ctx, zerr_errno(txn->rc), txn->ops[0].path,
                "broker %d could not write this notification: %s", b->id, zerr_name(txn->rc));
    txn_free(txn);
}

void notifications_retry(struct broker *b, gen_t gen)
{
    struct txn *txn;

    while (!b->halted && (txn = g_queue_pop_head(&b->notifications.refused)))
        b->env->submit(b->env->ctx, txn, gen);
}

void notifications_clear(struct broker *b)
{
    struct txn *txn;

    while ((txn = g_queue_pop_head(&b->notifications.refused)))
        txn_free(txn);
}
