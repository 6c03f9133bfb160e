/* What the tree feeds, and who has written it: each transaction is committed at once, so that is known. */
#include "tests/simulation/sim.h"

#include <string.h>
#include "tests/fixture/store_step.h"

static int64_t store_now_ms(void *ctx)
{
    return sim_wall_ms(ctx);
}

int64_t sim_wall_ms(struct sim *s)
{
    return 1700000000000 + s->now_us / 1000 + s->wall_offset_ms;
}

static uint64_t mix(uint64_t hash, const void *data, size_t len)
{
    const unsigned char *c = data;
    for (size_t i = 0; i < len; i++)
        hash = (hash ^ c[i]) * 0x100000001B3u;
    return hash;
}

static const char *writer_name(struct sim *s)
{
    static const char *const names[] = {"user", "controller", "broker", "session end"};
    return names[s->writer];
}

static void log_change(struct sim *s, const struct change *c)
{
    static const char *const words[] = {"create", "delete", "set"};
    sim_log(s, "%s %d: %s %s %.*s", writer_name(s), s->writing != NULL ? s->writing->machine->id : 0, words[c->type],
            c->path, c->data != NULL ? (int)c->data->len : 4, c->data != NULL ? c->data->data : "null");
}

static void store_feed(void *ctx, struct commit *commit)
{
    struct sim *s = ctx;
    mirror_apply(s->tree.mirror, commit);
    s->count.commits++;
    for (size_t i = 0; i < commit->n_changes; i++) {
        const struct change *c = &commit->changes[i];
        log_change(s, c);
        s->digest = mix(s->digest, c->path, strlen(c->path));
        if (c->data != NULL)
            s->digest = mix(s->digest, c->data->data, c->data->len);
    }
    history_feed(s, commit);
    candidates_feed(s, commit);
}

static void store_failed(void *ctx, const char *why)
{
    sim_fail(ctx, "the store failed: %s", why);
}

void sim_open_tree(struct sim *s)
{
    tree_open(&s->tree,
            &(struct store_config){.now_ms = store_now_ms, .feed = store_feed, .failed = store_failed, .ctx = s});
}

int run_as(struct sim *s, struct txn *txn, enum writer writer, struct process *writing)
{
    s->writer = writer;
    s->writing = writing;
    tree_run(&s->tree, txn);
    s->writer = WRITER_USER;
    s->writing = NULL;
    return txn->rc;
}

void sim_end_session(struct sim *s, int64_t session)
{
    s->writer = WRITER_SESSION_END;
    store_session_close(s->tree.store, session, 0, NULL, NULL);
    store_step(s->tree.store);
    s->writer = WRITER_USER;
}
