#include "fs/store/zookeeper/reader.h"

#include <string.h>
#include "fs/tree/zerr.h"

/* Nodes in one multiRead, and how many of those are on their way at a time. Measured: more of either is no faster. */
#define BATCH 500
#define BATCHES 8
#define BATCH_BYTES (256u << 10) /* paths: a request has to stay below 1 MB */
/* Nodes on their way to an old server. */
#define PLAIN_NODES 2000
/* Gently it begins with this part of either, and one more for each so many nodes that were read: a large tree, or one
 * that is far away, has to be read before the session's time is over. */
#define GENTLE_PART 8
#define GENTLE_NODES 20000

/* A node to be read: first its data, which tells whether there are names to be asked for. Most nodes have none. */
struct wanted {
    char *path;
    enum reach reach;
    bool listing;
};

/* Nodes that were asked for together. */
struct batch {
    struct reader *reader;
    GArray *nodes;      /* struct wanted */
    struct bytes *data; /* of an old server, which answers twice: the first answer */
    struct zstat stat;
    int rc;
};

struct reader {
    struct reader_config config;
    GQueue wanted; /* struct wanted */
    bool busy, plain, gently;
    guint batches; /* on their way */
    guint most;    /* nodes in one multiRead */
    guint read;    /* nodes, since it began */
};

static void wanted_clear(gpointer arg)
{
    g_free(((struct wanted *)arg)->path);
}

static void wanted_free(gpointer arg)
{
    wanted_clear(arg);
    g_free(arg);
}

static void batch_free(struct batch *b)
{
    g_array_unref(b->nodes);
    bytes_unref(b->data);
    g_free(b);
}

struct reader *reader_new(const struct reader_config *config)
{
    struct reader *r = g_new0(struct reader, 1);
    r->config = *config;
    return r;
}

void reader_free(struct reader *r)
{
    if (r)
        g_queue_clear_full(&r->wanted, wanted_free);
    g_free(r);
}

void reader_begin(struct reader *r, bool plain, bool gently)
{
    g_assert(!r->busy);
    r->busy = true;
    r->plain = plain;
    r->gently = gently;
    r->read = 0;
    r->most = BATCH;
}

void reader_add(struct reader *r, const char *path, enum reach reach)
{
    struct wanted *w = g_new(struct wanted, 1);
    *w = (struct wanted){.path = g_strdup(path), .reach = reach};
    g_queue_push_head(&r->wanted, w); /* depth first: so the least has to wait at a time */
}

/* ---- answers ---- */

static void finish(struct reader *r, int rc)
{
    g_queue_clear_full(&r->wanted, wanted_free);
    r->busy = false;
    r->config.done(r->config.ctx, rc);
}

/* A batch has been dealt with, for better or worse. */
static void batch_done(struct batch *b, int rc)
{
    struct reader *r = b->reader;
    r->read += b->nodes->len;
    r->batches--;
    batch_free(b);
    if (rc != ZOK)
        g_queue_clear_full(&r->wanted, wanted_free);
    if (r->batches == 0 && g_queue_is_empty(&r->wanted))
        finish(r, rc);
    else
        reader_go(r);
}

static GPtrArray *read_children(struct jute_reader *r)
{
    GPtrArray *names = g_ptr_array_new_with_free_func(g_free);
    for (int32_t n = jute_count(r, 4); n > 0 && !r->bad; n--) {
        char *name = jute_string(r);
        if (name)
            g_ptr_array_add(names, name);
    }
    return names;
}

/* The header before each answer in a multiRead, and the code of one that failed. */
static int read_result(struct jute_reader *r, enum zookeeper_op type)
{
    int32_t got = jute_int(r);
    bool last = jute_bool(r);
    jute_int(r);
    int rc = got == ZOP_ERROR ? jute_int(r) : ZOK;
    if (last || (got != ZOP_ERROR && got != (int32_t)type))
        r->bad = true;
    return rc;
}

static bool is_answer(int rc)
{
    return rc == ZOK || rc == ZNONODE || rc == ZNOAUTH;
}

static void take_data(struct reader *r, struct wanted *w, struct jute_reader *body)
{
    struct found f = {.path = w->path, .reach = w->reach, .rc = read_result(body, ZOP_GET_DATA)};
    int32_t children = 0;
    if (f.rc == ZOK) {
        f.data = jute_bytes(body);
        children = jute_stat(body, &f.stat);
    }
    if (!is_answer(f.rc))
        body->bad = true;
    if (!body->bad)
        r->config.found(r->config.ctx, &f);
    bytes_unref(f.data);
    if (body->bad || f.rc != ZOK || w->reach == REACH_NODE)
        return;
    if (children > 0) {
        struct wanted *listing = g_new(struct wanted, 1);
        *listing = (struct wanted){.path = g_steal_pointer(&w->path), .reach = w->reach, .listing = true};
        g_queue_push_head(&r->wanted, listing);
    } else {
        g_autoptr(GPtrArray) none = g_ptr_array_new();
        r->config.listed(r->config.ctx, w->path, none, w->reach);
    }
}

/* If the node has gone meanwhile, that is announced. */
static void take_names(struct reader *r, const struct wanted *w, struct jute_reader *body)
{
    int rc = read_result(body, ZOP_GET_CHILDREN);
    g_autoptr(GPtrArray) names = rc == ZOK ? read_children(body) : NULL;
    if (!is_answer(rc))
        body->bad = true;
    if (names && !body->bad)
        r->config.listed(r->config.ctx, w->path, names, w->reach);
    else if (rc == ZNOAUTH && !body->bad) /* or it would look empty */
        r->config.found(r->config.ctx, &(struct found){.path = w->path, .rc = rc, .reach = w->reach, .revoked = true});
}

/* Since 3.9.7, a server refuses a multiRead that has too many operations or too large a response. */
static void read_in_smaller_parts(struct batch *b)
{
    struct reader *r = b->reader;
    r->most = MIN(r->most, b->nodes->len / 2);
    g_array_set_clear_func(b->nodes, NULL);
    for (guint i = b->nodes->len; i > 0; i--)
        g_queue_push_head(&r->wanted, g_memdup2(&g_array_index(b->nodes, struct wanted, i - 1), sizeof(struct wanted)));
    g_array_set_size(b->nodes, 0);
    batch_done(b, ZOK);
}

static void take_batch(void *arg, struct reply *reply)
{
    struct batch *b = arg;
    struct reader *r = b->reader;
    int rc = reply->rc;
    if (rc != ZOK && rc != ZCONNECTIONLOSS && b->nodes->len > 1) {
        read_in_smaller_parts(b);
        return;
    }
    for (guint i = 0; rc == ZOK && i < b->nodes->len && !reply->body.bad; i++) {
        struct wanted *w = &g_array_index(b->nodes, struct wanted, i);
        w->listing ? take_names(r, w, &reply->body) : take_data(r, w, &reply->body);
    }
    if (rc != ZCONNECTIONLOSS && (rc != ZOK || reply->body.bad)) {
        g_autofree char *refusal = g_strdup_printf(
                "the server refuses to read %s (error %d); check its zookeeper.multiRead.maxResponseBytes",
                g_array_index(b->nodes, struct wanted, 0).path, rc);
        session_give_up(r->config.session, rc == ZOK ? "malformed response to multiRead" : refusal);
        rc = ZCONNECTIONLOSS;
    }
    batch_done(b, rc);
}

/* An old server's first answer of two. */
static void take_plain_data(void *arg, struct reply *reply)
{
    struct batch *b = arg;
    b->rc = reply->rc;
    if (reply->rc == ZOK) {
        b->data = jute_bytes(&reply->body);
        jute_stat(&reply->body, &b->stat);
        b->rc = reply->body.bad ? ZCONNECTIONLOSS : ZOK;
    }
}

static void take_plain_names(void *arg, struct reply *reply)
{
    struct batch *b = arg;
    struct reader *r = b->reader;
    const struct wanted *w = &g_array_index(b->nodes, struct wanted, 0);
    g_autoptr(GPtrArray) names = reply->rc == ZOK ? read_children(&reply->body) : NULL;
    const struct found f = {.path = w->path,
            .data = b->data,
            .stat = b->stat,
            .reach = w->reach,
            .rc = b->rc == ZOK ? reply->rc : b->rc};
    int rc = is_answer(f.rc) && (reply->rc != ZOK || !reply->body.bad) ? ZOK : ZCONNECTIONLOSS;
    if (rc == ZOK)
        r->config.found(r->config.ctx, &f);
    else if (reply->rc != ZCONNECTIONLOSS)
        session_give_up(r->config.session, "malformed response");
    if (rc == ZOK && names)
        r->config.listed(r->config.ctx, w->path, names, w->reach);
    batch_done(b, rc);
}

/* ---- requests ---- */

static void put_read(GByteArray *out, const struct reader *r, const char *path, bool watch)
{
    g_autofree char *real =
            g_strconcat(r->config.chroot, strcmp(path, "/") == 0 && *r->config.chroot ? "" : path, NULL);
    jute_put_string(out, real);
    jute_put_bool(out, watch);
}

static void put_header(GByteArray *out, enum zookeeper_op type, bool last)
{
    jute_put_int(out, type);
    jute_put_bool(out, last);
    jute_put_int(out, -1);
}

static struct batch *take_wanted(struct reader *r, guint max)
{
    struct batch *b = g_new0(struct batch, 1);
    size_t bytes = 0;
    b->reader = r;
    b->nodes = g_array_new(FALSE, FALSE, sizeof(struct wanted));
    g_array_set_clear_func(b->nodes, wanted_clear);
    while (b->nodes->len < max && bytes < BATCH_BYTES && !g_queue_is_empty(&r->wanted)) {
        g_autofree struct wanted *w = g_queue_pop_head(&r->wanted);
        bytes += strlen(w->path);
        g_array_append_val(b->nodes, *w);
    }
    r->batches++;
    return b;
}

static void send_batch(struct reader *r)
{
    struct batch *b = take_wanted(r, r->most);
    g_autoptr(GByteArray) out = g_byte_array_new();
    for (guint i = 0; i < b->nodes->len; i++) {
        const struct wanted *w = &g_array_index(b->nodes, struct wanted, i);
        put_header(out, w->listing ? ZOP_GET_CHILDREN : ZOP_GET_DATA, false);
        put_read(out, r, w->path, false);
    }
    put_header(out, ZOP_ERROR, true);
    session_request(r->config.session, ZOP_MULTI_READ, out, take_batch, b);
}

static void send_plain(struct reader *r)
{
    struct batch *b = take_wanted(r, 1);
    g_autoptr(GByteArray) out = g_byte_array_new();
    put_read(out, r, g_array_index(b->nodes, struct wanted, 0).path, true);
    session_request(r->config.session, ZOP_GET_DATA, out, take_plain_data, b);
    session_request(r->config.session, ZOP_GET_CHILDREN, out, take_plain_names, b);
}

void reader_go(struct reader *r)
{
    guint most = r->plain ? PLAIN_NODES : BATCHES;
    if (r->gently)
        most = most * MIN(1 + r->read / GENTLE_NODES, GENTLE_PART) / GENTLE_PART;
    while (r->batches < most && !g_queue_is_empty(&r->wanted))
        r->plain ? send_plain(r) : send_batch(r);
}
