#include "fs/store/store.h"

#include <semaphore.h>
#include "fs/base/clock.h"

int store_load(struct store *s, node_visitor *visit, void *arg, char **ret_why)
{
    return s->ops->load(s, visit, arg, ret_why);
}

int store_start(struct store *s)
{
    return s->ops->start(s);
}

void store_submit(struct store *s, struct txn *txn)
{
    s->ops->submit(s, txn);
}

static void wake(struct txn *txn, void *semaphore)
{
    sem_post(semaphore);
}

void store_commit_in(struct store *s, gen_t gen, struct txn *txn)
{
    sem_t done;
    sem_init(&done, 0, 0);
    txn->gen = gen;
    txn->done = wake;
    txn->arg = &done;
    store_submit(s, txn);
    while (sem_wait(&done) != 0)
        ;
    sem_destroy(&done);
}

void store_commit(struct store *s, struct settle *settle, struct txn *txn)
{
    gen_t gen = settle_hold_now(settle);
    store_commit_in(s, gen, txn);
    settle_release(settle, gen);
}

int64_t store_session_open(struct store *s)
{
    return s->ops->session_open(s);
}

void store_session_close(struct store *s, int64_t session, gen_t gen, void (*done)(void *arg), void *arg)
{
    s->ops->session_close(s, session, gen, done, arg);
}

void store_usage(struct store *s, struct store_usage *ret)
{
    s->ops->usage(s, ret);
}

bool store_hangs(const struct store *s)
{
    int64_t began_ms = s->commit_began_ms;
    return began_ms != 0 && monotonic_ms() - began_ms >= OVERDUE_MS;
}

int store_probe(struct store *s, char **ret_why)
{
    return s->ops->probe ? s->ops->probe(s, NULL, NULL, ret_why) : 0;
}

int store_inspect(struct store *s, store_fault *fault, void *arg, char **ret_why)
{
    return s->ops->probe(s, fault, arg, ret_why);
}

bool store_is_remote(const struct store *s)
{
    return s->ops->in_reach != NULL;
}

bool store_in_reach(struct store *s)
{
    return !s->ops->in_reach || s->ops->in_reach(s);
}

bool store_is_polled(const struct store *s)
{
    return s->ops->polled;
}

bool store_is_outdated(struct store *s, const char *path)
{
    return s->ops->is_outdated && s->ops->is_outdated(s, path);
}

char *store_refresh(struct store *s, const char *path)
{
    return s->ops->refresh(s, path);
}

int store_read_unread(struct store *s, const char *path, int64_t asked_ms, char **ret_why)
{
    return s->ops->read_unread ? s->ops->read_unread(s, path, asked_ms, ret_why) : 0;
}

bool store_is_embedded(const struct store *s)
{
    return s->ops->session_open != NULL;
}

void store_close(struct store *s)
{
    if (s)
        s->ops->close(s);
}

void store_number_above(struct store *s, const char *prefix, int64_t number)
{
    s->raised_prefix = prefix;
    if (number >= s->lowest_number && number < INT64_MAX)
        s->lowest_number = number + 1;
}
