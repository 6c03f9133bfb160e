#include "fs/store/zookeeper/transactions.h"

#include <string.h>
#include "fs/base/clock.h"
#include "fs/store/zookeeper/acl.h"
#include "fs/store/zookeeper/outcome.h"
#include "fs/tree/path.h"
#include "fs/tree/zerr.h"

/* jute.maxbuffer is 1 MB unless a server says otherwise; it closes the connection at more. */
#define MAX_REQUEST (1020u << 10)
/* So often is a transaction sent again that was not done: maybe it is what ends the connection. */
#define MAX_TRIES 5
#define FLAG_EPHEMERAL 1
#define FLAG_SEQUENTIAL 2

enum call_state {
    CALL_NEW,
    CALL_READY, /* to be sent */
    CALL_ASKED, /* for the ACLs of parents */
    CALL_SENT,
    CALL_LOST,     /* the connection ended before the answer */
    CALL_ANSWERED, /* its changes are published with the round `bound` */
};

struct call {
    struct transactions *all;
    struct txn *txn;
    enum call_state state;
    GHashTable *acls; /* path -> its ACL (acl.h); NULL: to be answered, or the node is missing */
    guint asked;      /* ACLs still to come */
    bool denied;      /* one of them may not be known */
    int tries;
    int64_t deadline_ms;
    int64_t before; /* the highest zxid that was known when it was sent */
    int64_t zxid;
    uint64_t bound;
};

struct transactions {
    struct transactions_config config;
    GQueue calls;      /* struct call */
    GPtrArray *untold; /* struct call, CALL_LOST: their callers could not wait for the outcome */
};

static void acl_free(gpointer acl)
{
    if (acl)
        g_array_unref(acl);
}

static void call_free(gpointer arg)
{
    struct call *c = arg;
    g_hash_table_unref(c->acls);
    txn_free(c->txn);
    g_free(c);
}

struct transactions *transactions_new(const struct transactions_config *config)
{
    struct transactions *t = g_new0(struct transactions, 1);
    t->config = *config;
    t->untold = g_ptr_array_new_with_free_func(call_free);
    return t;
}

void transactions_free(struct transactions *t)
{
    g_assert(!t || g_queue_is_empty(&t->calls));
    if (t)
        g_ptr_array_unref(t->untold);
    g_free(t);
}

size_t transactions_count(const struct transactions *t)
{
    return t->calls.length;
}

/* ---- answering ---- */

/* Each operation has this result, and so the whole. */
static void fail(struct call *c, int rc)
{
    c->txn->rc = rc;
    for (size_t i = 0; i < c->txn->n_ops; i++)
        c->txn->ops[i].rc = rc;
}

/* ZooKeeper's answer has the stat of a changed node alone; of the others the mirror has it by now. */
static void fill_stats(struct transactions *t, struct txn *txn)
{
    for (size_t i = 0; txn->rc == ZOK && i < txn->n_ops; i++) {
        struct op *op = &txn->ops[i];
        if (op->type == OP_CREATE || op->type == OP_CHECK)
            mirror_get(t->config.mirror, op->result_path ? op->result_path : op->path, NULL, &op->stat);
    }
}

static void answer_first(struct transactions *t)
{
    struct call *c = g_queue_pop_head(&t->calls);
    struct txn *txn = g_steal_pointer(&c->txn);
    fill_stats(t, txn);
    call_free(c);
    txn->done(txn, txn->arg);
}

static void answered(struct call *c)
{
    c->state = CALL_ANSWERED;
    c->bound = follower_bound(c->all->config.follower);
}

const struct txn *transactions_oldest(const struct transactions *t)
{
    const struct call *oldest = t->calls.head ? t->calls.head->data : NULL;
    return oldest ? oldest->txn : NULL;
}

struct txn *transactions_find(const struct transactions *t, int64_t zxid)
{
    for (const GList *l = t->calls.head; l; l = l->next) {
        const struct call *c = l->data;
        if (c->state != CALL_ANSWERED || c->zxid > zxid)
            break;
        if (c->zxid == zxid && c->txn->rc == ZOK && txn_changes(c->txn))
            return c->txn;
    }
    return NULL;
}

void transactions_published(struct transactions *t, int64_t zxid)
{
    const struct call *c;
    while ((c = g_queue_peek_head(&t->calls)) && c->state == CALL_ANSWERED && c->zxid <= zxid &&
            c->bound <= follower_reached(t->config.follower))
        answer_first(t);
}

/* ---- lost answers ---- */

static void put_header(GByteArray *out, enum zookeeper_op type, bool last)
{
    jute_put_int(out, type);
    jute_put_bool(out, last);
    jute_put_int(out, -1);
}

static void tell(struct transactions *t, const struct txn *txn, const char *what)
{
    if (t->config.told)
        t->config.told(t->config.ctx, txn->ops[0].path, what);
}

/* What was done is answered, what was not is sent again. */
static void settle_lost(struct transactions *t, struct call *c)
{
    struct txn *txn = c->txn;
    enum outcome outcome = outcome_of(t->config.mirror, txn, c->before);
    if (outcome == OUTCOME_NOT_DONE && c->tries < MAX_TRIES) {
        txn_reset(txn);
        c->state = CALL_NEW;
        return;
    }
    if (outcome != OUTCOME_DONE) {
        fail(c, ZCONNECTIONLOSS);
        txn->in_doubt = outcome == OUTCOME_UNCLEAR;
        tell(t, txn, outcome_name(outcome));
    }
    for (size_t i = 0; outcome == OUTCOME_DONE && i < txn->n_ops; i++)
        if (txn->ops[i].type == OP_CREATE || txn->ops[i].type == OP_SET)
            txn->zxid = MAX(txn->zxid, txn->ops[i].type == OP_SET ? txn->ops[i].stat.mzxid : txn->ops[i].stat.czxid);
    answered(c);
}

static struct txn *copy_txn(const struct txn *txn)
{
    struct txn *copy = txn_new(txn->origin);
    for (size_t i = 0; i < txn->n_ops; i++) {
        const struct op *op = &txn->ops[i];
        if (op->type == OP_CREATE)
            txn_create(copy, op->path, bytes_ref(op->data), op->flags);
        else if (op->type == OP_SET)
            txn_set(copy, op->path, bytes_ref(op->data), op->version);
        else
            op->type == OP_DELETE ? txn_delete(copy, op->path, op->version) : txn_check(copy, op->path, op->version);
    }
    return copy;
}

/* The first call's time is over: its caller is told that nobody knows, and what it asked is kept. */
static void leave_untold(struct transactions *t, struct call *c)
{
    struct call *kept = g_new0(struct call, 1);
    *kept = (struct call){.txn = copy_txn(c->txn), .before = c->before, .acls = g_hash_table_ref(c->acls)};
    g_ptr_array_add(t->untold, kept);
    tell(t, c->txn, "unknown");
    c->txn->in_doubt = true;
    fail(c, ZOPERATIONTIMEOUT);
}

static void tell_untold(struct transactions *t)
{
    for (guint i = 0; i < t->untold->len; i++) {
        const struct call *c = t->untold->pdata[i];
        tell(t, c->txn, outcome_name(outcome_of(t->config.mirror, c->txn, c->before)));
    }
    g_ptr_array_set_size(t->untold, 0);
}

void transactions_round(struct transactions *t)
{
    tell_untold(t);
    for (const GList *l = t->calls.head; l; l = l->next)
        if (((struct call *)l->data)->state == CALL_LOST)
            settle_lost(t, l->data);
    transactions_published(t, INT64_MAX);
}

static void ignore(void *arg, struct reply *reply)
{
}

/* What is still on its way from the former connection comes before this, and this before all that is read now. */
void transactions_connected(struct transactions *t)
{
    bool lost = t->untold->len > 0;
    for (const GList *l = t->calls.head; l; l = l->next)
        lost |= ((const struct call *)l->data)->state == CALL_LOST;
    if (!lost)
        return;
    g_autofree char *root = follower_real_path(t->config.follower, "/");
    g_autoptr(GByteArray) r = g_byte_array_new();
    put_header(r, ZOP_CHECK, false);
    jute_put_string(r, root);
    jute_put_int(r, -1);
    put_header(r, ZOP_ERROR, true);
    session_request(t->config.session, ZOP_MULTI, r, ignore, NULL);
}

/* ---- checking ---- */

/* What ZooKeeper would take, or refuse without a word, and must not get. */
static int check_op(const struct transactions *t, const struct op *op)
{
    g_autofree char *made = op->flags & CREATE_SEQUENTIAL ? g_strconcat(op->path, "0000000000", NULL) : NULL;
    const char *path = made ? made : op->path;
    if (op->type == OP_CREATE && strcmp(path, "/") == 0)
        return ZNODEEXISTS;
    if (!path_valid(path) || (op->type == OP_DELETE && strcmp(path, "/") == 0))
        return ZBADARGUMENTS;
    if (!follower_follows(t->config.follower, path))
        return ZBADARGUMENTS;
    return op->data && op->data->len > ZNODE_MAX_DATA ? ZTOOLARGE : ZOK;
}

/* False: it is answered already. */
static bool check(struct call *c)
{
    struct txn *txn = c->txn;
    int rc = ZOK;
    if (c->all->config.read_only && txn->n_ops > 0)
        fail(c, rc = ZNOTREADONLY);
    for (size_t i = 0; rc == ZOK && i < txn->n_ops; i++) {
        rc = check_op(c->all, &txn->ops[i]);
        if (rc == ZOK)
            continue;
        fail(c, ZRUNTIMEINCONSISTENCY);
        txn->rc = txn->ops[i].rc = rc;
        for (size_t k = 0; k < i; k++)
            txn->ops[k].rc = ZOK;
    }
    return rc == ZOK;
}

/* ---- ACLs: a new node gets its parent's, unless it is secret (zookeeper.h) ---- */

struct acl_question {
    struct call *call;
    char *path;
};

static void take_acl(void *arg, struct reply *reply)
{
    struct acl_question *q = arg;
    struct call *c = q->call;
    GArray *acl = reply->rc == ZOK ? acl_read(reply->body) : NULL;
    if (acl)
        g_hash_table_replace(c->acls, g_strdup(q->path), acl);
    else if (reply->rc != ZNONODE && reply->rc != ZCONNECTIONLOSS)
        c->denied = true;
    c->asked--;
    if (reply->rc == ZCONNECTIONLOSS) {
        c->state = CALL_NEW; /* nothing has been done: once more */
    } else if (c->asked == 0 && c->denied) {
        fail(c, ZNOAUTH);
        answered(c);
    } else if (c->asked == 0) {
        c->state = CALL_READY;
    }
    g_free(q->path);
    g_free(q);
}

static void ask_acl(struct call *c, const char *path)
{
    if (!g_hash_table_insert(c->acls, g_strdup(path), NULL))
        return;
    struct acl_question *q = g_new(struct acl_question, 1);
    *q = (struct acl_question){c, g_strdup(path)};
    g_autofree char *real = follower_real_path(c->all->config.follower, path);
    g_autoptr(GByteArray) r = g_byte_array_new();
    jute_put_string(r, real);
    c->asked++;
    session_request(c->all->config.session, ZOP_GET_ACL, r, take_acl, q);
}

/* A TLS certificate is a login too. */
static bool can_be_private(const struct transactions *t, const char *path)
{
    g_autofree char *user = session_user(t->config.session);
    return (user || t->config.has_login) && t->config.is_secret && t->config.is_secret(path);
}

static void ask_acls(struct call *c)
{
    g_hash_table_remove_all(c->acls);
    c->asked = 0;
    c->denied = false;
    for (size_t i = 0; i < c->txn->n_ops; i++) {
        const struct op *op = &c->txn->ops[i];
        g_autofree char *parent = op->type == OP_CREATE ? path_parent(op->path) : NULL;
        if (parent)
            ask_acl(c, parent);
        if (parent && can_be_private(c->all, op->path))
            ask_acl(c, c->all->config.readers_node);
    }
    c->state = c->asked > 0 ? CALL_ASKED : CALL_READY;
}

/* Returns the ACL of the nearest ancestor that was there before, or NULL if there is none. */
static const GArray *inherited_acl(const struct call *c, const char *path)
{
    g_autofree char *parent = path_parent(path);
    const GArray *acl = g_hash_table_lookup(c->acls, parent);
    return acl || strcmp(parent, "/") == 0 ? acl : inherited_acl(c, parent);
}

static void put_acl(GByteArray *out, const struct call *c, const char *path)
{
    const struct transactions *t = c->all;
    bool is_private = can_be_private(t, path);
    const GArray *readers = is_private ? g_hash_table_lookup(c->acls, t->config.readers_node) : NULL;
    g_autofree char *user = session_user(t->config.session);
    if (is_private && !(readers && acl_is_open(readers)))
        acl_put_private(out, readers ? readers : inherited_acl(c, path), user);
    else
        acl_put(out, inherited_acl(c, path));
}

/* ---- sending ---- */

static enum zookeeper_op type_of(const struct op *op)
{
    static const enum zookeeper_op types[] = {
            [OP_CREATE] = ZOP_CREATE, [OP_SET] = ZOP_SET_DATA, [OP_DELETE] = ZOP_DELETE, [OP_CHECK] = ZOP_CHECK};
    return types[op->type];
}

static void put_op(GByteArray *out, const struct call *c, const struct op *op)
{
    g_autofree char *real = follower_real_path(c->all->config.follower, op->path);
    put_header(out, type_of(op), false);
    jute_put_string(out, real);
    if (op->type == OP_CREATE || op->type == OP_SET)
        jute_put_buffer(out, op->data ? op->data->data : NULL, op->data ? op->data->len : 0);
    if (op->type == OP_CREATE) {
        put_acl(out, c, op->path);
        jute_put_int(out, (op->flags & CREATE_EPHEMERAL ? FLAG_EPHEMERAL : 0) |
                                  (op->flags & CREATE_SEQUENTIAL ? FLAG_SEQUENTIAL : 0));
    } else {
        jute_put_int(out, op->version);
    }
}

/* One result of a multi; false if it cannot be right. */
static bool take_result(struct call *c, struct op *op, struct jute_reader *r)
{
    int32_t type = jute_int(r);
    bool last = jute_bool(r);
    jute_int(r);
    if (type == ZOP_ERROR) {
        op->rc = jute_int(r);
    } else if (op->type == OP_CREATE) {
        g_autofree char *real = jute_string(r);
        size_t chroot = strlen(follower_chroot(c->all->config.follower));
        if (real && strlen(real) > chroot)
            op->result_path = g_strdup(real + chroot);
        r->bad |= !op->result_path;
    } else if (op->type == OP_SET) {
        jute_stat(r, &op->stat);
    }
    return !last && !r->bad && (type == ZOP_ERROR || type == (int32_t)type_of(op));
}

/* False: they cannot be right. */
static bool take_results(struct call *c, struct reply *reply)
{
    struct txn *txn = c->txn;
    for (size_t i = 0; i < txn->n_ops; i++) {
        if (!take_result(c, &txn->ops[i], &reply->body)) {
            session_give_up(c->all->config.session, "malformed response to multi");
            return false;
        }
        if (txn->rc == ZOK)
            txn->rc = txn->ops[i].rc;
    }
    for (size_t i = 0; txn->rc == ZOK && i < txn->n_ops; i++)
        if (txn->ops[i].type == OP_DELETE)
            follower_deleted(c->all->config.follower, txn->ops[i].path, reply->zxid);
    return true;
}

static void take_answer(void *arg, struct reply *reply)
{
    struct call *c = arg;
    if (reply->rc == ZCONNECTIONLOSS || reply->rc == ZSESSIONEXPIRED || reply->rc == ZSESSIONMOVED) {
        c->state = reply->rc == ZCONNECTIONLOSS && c->txn->n_ops > 0 ? CALL_LOST : CALL_NEW;
        return;
    }
    c->zxid = reply->zxid;
    if (reply->rc != ZOK) {
        fail(c, reply->rc);
    } else if (c->txn->n_ops > 0 && !take_results(c, reply)) {
        txn_reset(c->txn);
        c->state = CALL_LOST;
        return;
    }
    c->txn->zxid = c->txn->rc == ZOK ? reply->zxid : 0;
    if (c->txn->rc == ZOK && txn_changes(c->txn))
        follower_wrote(c->all->config.follower, reply->zxid);
    if (c->txn->refreshes)
        follower_refresh(c->all->config.follower);
    answered(c);
}

static void send_call(struct call *c)
{
    struct transactions *t = c->all;
    g_autoptr(GByteArray) r = g_byte_array_new();
    c->state = CALL_SENT;
    c->tries++;
    c->before = session_zxid(t->config.session);
    if (c->txn->n_ops == 0) { /* all that the ensemble has acknowledged by now is to be announced */
        g_autofree char *root = follower_real_path(t->config.follower, "/");
        jute_put_string(r, root);
        session_request(t->config.session, ZOP_SYNC, r, take_answer, c);
        return;
    }
    for (size_t i = 0; i < c->txn->n_ops; i++)
        put_op(r, c, &c->txn->ops[i]);
    put_header(r, ZOP_ERROR, true);
    if (r->len <= MAX_REQUEST) {
        session_request(t->config.session, ZOP_MULTI, r, take_answer, c);
    } else {
        fail(c, ZTOOLARGE);
        answered(c);
    }
}

/* ---- the queue ---- */

void transactions_add(struct transactions *t, struct txn *txn, int wait_ms)
{
    struct call *c = g_new0(struct call, 1);
    c->all = t;
    c->txn = txn;
    c->acls = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, acl_free);
    c->deadline_ms = monotonic_ms() + wait_ms;
    g_queue_push_tail(&t->calls, c);
    if (!check(c))
        answered(c);
}

/* In the order in which they came: one that has to wait for an ACL holds up the others. */
static void send_all(struct transactions *t)
{
    bool in_turn = true;
    for (GList *l = t->calls.head; l; l = l->next) {
        struct call *c = l->data;
        if (c->state == CALL_NEW)
            ask_acls(c);
        if (c->state == CALL_READY && in_turn)
            send_call(c);
        in_turn &= c->state >= CALL_SENT;
    }
}

/* An answer comes, or the connection ends. */
static bool is_under_way(const struct call *c)
{
    return c->state == CALL_ASKED || c->state == CALL_SENT;
}

int transactions_work(struct transactions *t)
{
    if (session_is_connected(t->config.session) && follower_is_current(t->config.follower))
        send_all(t);
    int64_t now = monotonic_ms();
    transactions_published(t, INT64_MAX);
    struct call *first = g_queue_peek_head(&t->calls);
    /* A large tree may take longer than a session's timeout to read, and a barrier must not end before that. */
    if (first && first->txn->refreshes && first->state == CALL_ANSWERED && follower_is_current(t->config.follower))
        first->deadline_ms = now + session_timeout(t->config.session);
    while ((first = g_queue_peek_head(&t->calls)) && first->deadline_ms <= now && !is_under_way(first)) {
        if (first->state < CALL_ASKED)
            fail(g_queue_peek_head(&t->calls), ZOPERATIONTIMEOUT);
        else if (first->state == CALL_LOST)
            leave_untold(t, g_queue_peek_head(&t->calls));
        answer_first(t); /* a change that was made is no error, though it is not shown yet */
    }
    return first && !is_under_way(first) ? (int)(first->deadline_ms - now) : -1;
}

void transactions_give_up(struct transactions *t)
{
    while (!g_queue_is_empty(&t->calls)) {
        struct call *c = g_queue_peek_head(&t->calls);
        if (c->state == CALL_LOST)
            leave_untold(t, c);
        c->txn->in_doubt |= c->state == CALL_SENT && c->txn->n_ops > 0;
        if (c->state != CALL_ANSWERED)
            fail(c, ZCONNECTIONLOSS);
        answer_first(t);
    }
}
