#include "fs/fuse/interrupts.h"

#include <errno.h>
#include <unistd.h>
#include "fs/base/clock.h"
#include "fs/fuse/caller.h"

enum { REPEAT_MS = 50, GRACE_MS = 1000 };

/* This bypasses libfuse, whose replies free the request. It fails harmlessly after a reply. */
static void send_error(const struct mount *m, uint64_t unique, int err)
{
    const struct fuse_out_header reply = {.len = sizeof reply, .error = -err, .unique = unique};
    (void)TEMP_FAILURE_RETRY(write(fuse_session_fd(m->session), &reply, sizeof reply));
}

void interrupt_received(struct mount *m, const struct fuse_in_header *header)
{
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

/* The first call can come from early_reply_allow(). Only a later one can reply, and that runs on the FUSE thread. */
static void reply_if_killed(fuse_req_t req, void *arg)
{
    struct early_reply *early = arg;
    struct mount *m = mount_of(req);
    if (!process_has_fatal_signal(fuse_req_ctx(req)->pid))
        return;
    if (early->due_ms == 0) {
        early->due_ms = monotonic_ms() + GRACE_MS;
    } else if (monotonic_ms() >= early->due_ms && !atomic_exchange(&early->is_sent, true)) {
        WORK_FOR(early->requester);
        journal_error(m->errors, 0, early->path,
                "the writer was killed, but its change may still be made. To wait for the outcome: cat .state/settled");
        send_error(m, m->interrupted, EINTR);
    }
}

void early_reply_allow(fuse_req_t req, struct early_reply *early)
{
    fuse_req_interrupt_func(req, reply_if_killed, early);
}

void early_reply_forbid(fuse_req_t req)
{
    fuse_req_interrupt_func(req, NULL, NULL); /* This waits for a call that is running. */
}
