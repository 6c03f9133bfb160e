/* Questions to the policy about `.state`: pending until they are answered, by whatever thread. */
#include <errno.h>
#include <string.h>
#include "fs/fuse/callers/callers.h"
#include "fs/fuse/callers/callers.h"
#include "fs/fuse/state/pending.h"
#include "fs/fuse/refusal.h"
#include "fs/fuse/state/snapshot.h"
#include "fs/fuse/terminal/notices.h"
#include "fs/fuse/state/virtual.h"
#include "fs/fuse/write/waits.h"
#include "fs/tree/work_report.h"

/* The asker's reference goes with the answer, which may come long after the request has been interrupted. */
struct pending_question {
    struct pending pending;
    struct state_question question;
    struct mount *mount;
    char *path;
    struct bytes *value;
    struct handle *handle;
    struct inode *inode;
    struct read_range range;
    size_t count;
    struct work_watch watch;
    uint64_t change; /* STATE_WRITE: from notices_begin_change() */
    fuse_req_t req;  /* from pending_take(); NULL if nobody waits any more */
    bool plus;
};

static void question_free(struct pending *p)
{
    struct pending_question *q = (struct pending_question *)p;
    handle_unref(q->handle);
    inode_unref(q->inode);
    bytes_unref(q->value);
    work_report_unref(q->watch.report);
    g_free(q->path);
    g_free(q);
}

/* ---- answers ---- */

static enum virtual_kind virtual_kind(enum state_kind kind)
{
    switch (kind) {
    case STATE_DIRECTORY:
        return VIRTUAL_DIRECTORY;
    case STATE_WRITABLE_FILE:
        return VIRTUAL_WRITABLE;
    case STATE_LINK:
        return VIRTUAL_LINK;
    default:
        return VIRTUAL_FILE;
    }
}

static void reply_content(fuse_req_t req, const struct pending_question *q, const struct state_answer *a)
{
    struct bytes *value = a->shared ? bytes_ref(a->shared) : bytes_new(a->data, a->len);
    if (q->question.for_size)
        computed_reply_size(req, q->inode, value, q->question.epoch);
    else if (q->question.query == STATE_READLINK)
        fuse_reply_readlink(req, value->data);
    else
        computed_reply_read(req, q->handle, q->range, value, q->question.epoch);
    bytes_unref(value);
}

static void reply_lookup(fuse_req_t req, const struct pending_question *q, const struct state_answer *a)
{
    if (a->doubt && callers_makes_directories(req)) /* the kernel is about to say "File exists" */
        journal_error(q->mount->errors, EEXIST, q->path,
                "nothing was created, because it is unknown whether the name exists: %s", a->doubt);
    if (q->inode) {
        reply_attr(req, q->inode);
    } else if (a->data && outage_admits(q->mount, q->path)) {
        struct inode *i = virtual_enter(req, q->path, virtual_kind(a->kind));
        struct bytes *value = bytes_new(a->data, a->len);
        computed_reply_entry(req, i, value, q->question.epoch);
        bytes_unref(value);
        inode_unref(i);
    } else {
        virtual_reply_entry(req, q->path, virtual_kind(a->kind));
    }
}

static void reply_list(fuse_req_t req, const struct pending_question *q, const struct state_answer *a)
{
    GPtrArray *list = listing_entries_new();
    listing_entries_add(list, ".", VIRTUAL_DIRECTORY);
    listing_entries_add(list, "..", VIRTUAL_DIRECTORY);
    if (strcmp(q->path, STATE_ROOT) == 0) {
        listing_entries_add(list, "settled", VIRTUAL_FILE);
        listing_entries_add(list, "errors", VIRTUAL_FILE);
        listing_entries_add(list, "events", VIRTUAL_FILE);
        if (q->mount->config.requests)
            listing_entries_add(list, "requests", VIRTUAL_FILE);
        if (q->mount->last)
            listing_entries_add(list, "last", VIRTUAL_LAST);
    }
    for (size_t i = 0; i < a->len; i++)
        listing_entries_add(list, a->entries[i].name, virtual_kind(a->entries[i].kind));
    unlisted_forget(q->mount, q->inode, list);
    uint32_t number = listings_add(q->inode->virtual_file->listings, list);
    listings_reply(req, q->inode, list, number, q->range.off, q->range.size, q->plus);
}

/* Where rm is a command, its user expects an answer. A glob that matches nothing is no name. */
static bool is_missing_operand(const struct pending_question *q, int err)
{
    return q->question.query == STATE_LOOKUP && err == ENOENT && !strchr(q->path, '*') &&
           policy_path_is(q->mount->policy, q->path, PATH_PLANNED);
}

static void reply_error(fuse_req_t req, const struct pending_question *q, int err)
{
    if (err == ENOENT && !outage_admits(q->mount, q->path)) /* it may exist by now */
        err = ETIMEDOUT;
    if (is_missing_operand(q, err))
        callers_note_failed_lookup(req, err, q->path, "it does not exist, so nothing was removed: ls shows the names");
    if (q->question.query == STATE_WRITE && q->count == 0)
        note_lost_write(q->mount, q->path, "the value was refused; .state/errors has the reason");
    if (q->question.for_size && err != ENOENT)
        computed_reply_size(req, q->inode, NULL, q->question.epoch);
    else
        fuse_reply_err(req, err);
}

static void reply(fuse_req_t req, const struct pending_question *q, const struct state_answer *a)
{
    switch (q->question.query) {
    case STATE_LOOKUP:
        reply_lookup(req, q, a);
        break;
    case STATE_LIST:
        reply_list(req, q, a);
        break;
    case STATE_READ:
    case STATE_READLINK:
        reply_content(req, q, a);
        break;
    case STATE_WRITE:
        if (q->count > 0)
            fuse_reply_write(req, q->count);
        else
            fuse_reply_err(req, 0);
        break;
    }
}

static void finish(struct pending_question *q, const struct state_answer *a)
{
    const struct state_question *question = &q->question;
    fuse_req_t req = q->req;
    if (question->query == STATE_WRITE) {
        snapshots_expire(q->mount);
        notices_end_change(q->mount->config.notices, q->change);
    }
    if (req && a->err)
        reply_error(req, q, a->err);
    else if (req)
        reply(req, q, a);
    if (req)
        pending_answered(&q->pending);
    settle_release(q->mount->settle, settle_background(question->gen));
    pending_unref(&q->pending);
}

static void work_ended(void *question, int err, const char *why)
{
    finish(question, &(struct state_answer){.err = err});
}

static void answered(struct state_question *question, const struct state_answer *a)
{
    struct pending_question *q = (void *)((char *)question - offsetof(struct pending_question, question));
    struct waits *waits = q->mount->waits;
    q->req = pending_take(&q->pending);
    if (waits && q->req && question->query == STATE_WRITE && a->err == 0)
        waits_add(waits, &(struct waiting_change){
                                 q->req, q->path, &question->gen, question->requester, &q->watch, work_ended, q});
    else
        finish(q, a);
}

/* Replies with the size of an unreadable file instead of EINTR, because `test -s` takes any error for "empty". */
static void stat_interrupted(struct pending *p, fuse_req_t req)
{
    const struct pending_question *q = (struct pending_question *)p;
    computed_reply_size(req, q->inode, NULL, EXPIRED_EPOCH);
}

/* ---- the question ---- */

void question_ask(fuse_req_t req, const struct question *question)
{
    struct mount *m = mount_of(req);
    struct pending_question *q = g_new0(struct pending_question, 1);
    pending_init(m->pending, &q->pending, req, question_free, question->for_size ? stat_interrupted : NULL);
    /* A shell gets SIGCHLD at any time, and its globs take a failed listing for an empty directory. */
    q->pending.patient = true;
    q->mount = m;
    q->path = g_strdup(question->path);
    q->value = bytes_ref((struct bytes *)question->value);
    q->handle = question->h ? handle_ref(question->h) : NULL;
    q->inode = question->inode ? inode_ref(question->inode) : NULL;
    q->range = question->range;
    q->count = question->count;
    q->plus = question->plus;
    gen_t gen = settle_hold_background_now(m->settle); /* It can wait for a silent broker. */
    if (question->query == STATE_WRITE) {
        q->change = notices_begin_change(m->config.notices);
        q->watch = waits_watch(m, gen);
    }
    q->question = (struct state_question){
            .query = question->query,
            .path = q->path,
            .value = q->value,
            .report = q->watch.report,
            .gen = gen,
            .epoch = snapshots_epoch(m),
            .caller = fuse_req_ctx(req)->pid,
            .for_size = question->for_size,
            .in_outage = !store_in_reach(m->config.store),
            .requester = *requester_current(),
            .answer = answered,
    };
    pending_wait(&q->pending);
    if (question->inode && question->inode->virtual_file->kind == VIRTUAL_LAST)
        state_ask_worker(m->last, &q->question);
    else
        m->policy->ask(m->policy->ctx, &q->question);
}
