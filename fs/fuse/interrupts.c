#include "fs/fuse/interrupts.h"

#include <errno.h>
#include <unistd.h>
#include "fs/base/clock.h"
#include "fs/fuse/callers/caller.h"

enum { REPEAT_MS = 50, GRACE_MS = 1000 };

/* This bypasses libfuse, whose replies free the request. It fails harmlessly after a reply. */
static void send_error(const struct mount *m, uint64_t unique, int err)
{
    const struct fuse_out_header reply = {.len = sizeof reply, .error = -err, .unique = unique};
    (void)TEMP_FAILURE_RETRY(write(fuse_session_fd(m->session), &reply, sizeof reply));
}

/* The id of the request that this thread is handling. libfuse does not tell it. */
static _Thread_local uint64_t current_unique;

void request_received(struct mount *m, const struct fuse_in_header *header)
{
    current_unique = header->unique;
    if (header->opcode != FUSE_INTERRUPT)
        return;
    m->interrupted = ((const struct fuse_interrupt_in *)(header + 1))->unique;
    uint64_t *unique = g_memdup2(&header->unique, sizeof *unique);
    if (!m->mounted || worker_add(m->interrupts, unique) != 0)
        g_free(unique);
}

void interrupts_repeat(void *mount, GPtrArray *uniques)
{
    g_usleep(REPEAT_MS * G_TIME_SPAN_MILLISECOND);
    for (guint i = 0; i < uniques->len; i++) {
        g_autofree uint64_t *unique = uniques->pdata[i];
        send_error(mount, *unique, EAGAIN);
    }
}

static void reply_early(struct mount *m, struct early_reply *early, uint64_t unique, int err, const char *cause)
{
    const char *none = NULL;
    if (!atomic_compare_exchange_strong(&early->cause, &none, cause))
        return;
    WORK_FOR(early->requester);
    journal_error(m->errors, err == EINTR ? 0 : err, early->path,
            "the %s, but its change may still be made. To wait for the outcome: cat .state/settled", cause);
    send_error(m, unique, err);
}

/* The first call can come from early_reply_allow(). Only a later one can reply, and that runs on the FUSE thread. */
static void reply_if_killed(fuse_req_t req, void *arg)
{
    struct early_reply *early = arg;
    struct mount *m = mount_of(req);
    if (!process_has_fatal_signal(fuse_req_ctx(req)->pid))
        return;
    if (early->due_ms == 0) {
        early->due_ms = monotonic_ms() + GRACE_MS;
    } else if (monotonic_ms() >= early->due_ms) {
        reply_early(m, early, m->interrupted, EINTR, "writer was killed");
    }
}

void early_reply_allow(fuse_req_t req, struct early_reply *early)
{
    early->unique = current_unique;
    fuse_req_interrupt_func(req, reply_if_killed, early);
}

void early_reply_forbid(fuse_req_t req)
{
    fuse_req_interrupt_func(req, NULL, NULL); /* This waits for a call that is running. */
}

/* ---- a store that hangs ---- */

void early_reply_watch(struct mount *m, struct early_reply *early, bool needs_store)
{
    if (needs_store == (early->link.data != NULL) || early->unique == 0 || !store_is_embedded(m->config.store))
        return;
    pthread_mutex_lock(&m->lock);
    early->began_ms = monotonic_ms();
    early->link.data = needs_store ? early : NULL;
    (needs_store ? g_queue_push_tail_link : g_queue_unlink)(&m->watched, &early->link);
    if (needs_store && !m->is_watchdog_awake)
        m->is_watchdog_awake = worker_add(m->watchdog, m) == 0;
    pthread_mutex_unlock(&m->lock);
}

void interrupts_watch_store(void *mount, GPtrArray *unused)
{
    struct mount *m = mount;
    pthread_mutex_lock(&m->lock);
    while (m->edits > 0) {
        const struct timespec due = {.tv_sec = monotonic_ms() / 1000 + 1};
        pthread_cond_timedwait(&m->changed, &m->lock, &due);
        for (const GList *link = m->watched.head; link && store_hangs(m->config.store); link = link->next) {
            struct early_reply *early = link->data;
            if (monotonic_ms() - early->began_ms >= GRACE_MS)
                reply_early(m, early, early->unique, ETIMEDOUT, "writer has timed out as the store's disk hangs");
        }
    }
    m->is_watchdog_awake = false;
    pthread_mutex_unlock(&m->lock);
}
