/* Questions to the policy about `.state`: pending until they are answered, by whatever thread. */
#include <string.h>
#include "fs/fuse/pending.h"
#include "fs/fuse/virtual.h"

/* The asker's reference goes with the answer, which may come long after the request has been interrupted. */
struct pending_question {
    struct pending pending;
    struct state_question question;
    struct mount *mount;
    char *path;
    struct bytes *value;
    struct handle *handle;
    struct inode *dir;
    size_t size, count;
    off_t off;
    bool plus;
};

static void question_free(struct pending *p)
{
    struct pending_question *q = (struct pending_question *)p;
    handle_unref(q->handle);
    inode_unref(q->dir);
    bytes_unref(q->value);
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

static void reply_kind(fuse_req_t req, const struct pending_question *q, enum state_kind kind)
{
    struct virtual_file *v = g_new0(struct virtual_file, 1);
    v->path = g_strdup(q->path);
    v->kind = virtual_kind(kind);
    struct inode *i = inode_lookup_virtual(q->mount->inodes, v);
    reply_inode(req, i, 0);
    inode_unref(i);
}

static void reply_content(fuse_req_t req, const struct pending_question *q, const struct state_answer *a)
{
    struct bytes *value = bytes_new(a->data, a->len);
    pthread_mutex_lock(&q->handle->lock);
    bytes_unref(q->handle->value);
    q->handle->value = bytes_ref(value);
    pthread_mutex_unlock(&q->handle->lock);
    reply_slice(req, value->data, value->len, q->size, q->off);
    bytes_unref(value);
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
        if (q->mount->last)
            listing_entries_add(list, "last", VIRTUAL_LAST);
    }
    for (size_t i = 0; i < a->len; i++)
        listing_entries_add(list, a->entries[i].name, virtual_kind(a->entries[i].kind));
    struct listings *all = q->dir->virtual_file->listings;
    listings_reply(req, all, list, listings_add(all, list), q->off, q->size, q->plus);
}

static void reply(fuse_req_t req, const struct pending_question *q, const struct state_answer *a)
{
    g_autofree char *target = NULL;
    switch (q->question.query) {
    case STATE_LOOKUP:
        reply_kind(req, q, a->kind);
        break;
    case STATE_LIST:
        reply_list(req, q, a);
        break;
    case STATE_READ:
        reply_content(req, q, a);
        break;
    case STATE_READLINK:
        target = g_strndup(a->data, a->len);
        fuse_reply_readlink(req, target);
        break;
    case STATE_WRITE:
        if (q->count > 0)
            fuse_reply_write(req, q->count);
        else
            fuse_reply_err(req, 0);
        break;
    }
}

static void answered(struct state_question *question, const struct state_answer *a)
{
    struct pending_question *q = (void *)((char *)question - offsetof(struct pending_question, question));
    fuse_req_t req = pending_take(&q->pending); /* NULL: nobody waits any more */
    if (req && a->err)
        fuse_reply_err(req, a->err);
    else if (req)
        reply(req, q, a);
    if (req)
        pending_answered(&q->pending);
    settle_release(q->mount->settle, question->gen);
    pending_unref(&q->pending);
}

/* ---- the question ---- */

void question_ask(fuse_req_t req, const struct question *question)
{
    struct mount *m = mount_of(req);
    struct pending_question *q = g_new0(struct pending_question, 1);
    pending_init(m->pending, &q->pending, req, question_free, NULL);
    q->mount = m;
    q->path = g_strdup(question->path);
    q->value = bytes_ref((struct bytes *)question->value);
    q->handle = question->h ? handle_ref(question->h) : NULL;
    q->dir = question->dir ? inode_ref(question->dir) : NULL;
    q->size = question->size;
    q->count = question->count;
    q->off = question->off;
    q->plus = question->plus;
    q->question = (struct state_question){
            .query = question->query,
            .path = q->path,
            .value = q->value,
            .gen = settle_hold_now(m->settle),
            .answer = answered,
    };
    pending_wait(&q->pending);
    if (question->h && question->h->inode->virtual_file->kind == VIRTUAL_LAST)
        state_ask_worker(m->last, &q->question);
    else
        m->policy->ask(m->policy->ctx, &q->question);
}
