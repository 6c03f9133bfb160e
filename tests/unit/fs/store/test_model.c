/* The same random transactions against each kind of store and a naive model: same results, same feed, same tree; also
 * after a file was closed and opened again, with sessions alive and without, and after it went through its text. And
 * the model makes mistakes on purpose, each of which must show.
 *
 * OPERATIONS (100,000) for each kind, SEED. */
#include "fs/store/tree_text.h"
#include "tests/fixture/store_step.h"
#include "tests/unit/fs/store/store_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "fs/tree/path.h"
#include "tests/fixture/seed.h"

/* ---- the model: an array of nodes, copied whole before every transaction ---- */

struct model_node {
    char path[160];
    bool null;
    char data[24];
    int64_t czxid, mzxid, pzxid; /* of the model: 1, 2, 3 */
    int owner;                   /* index of a session, -1 for none */
    int32_t version;
    int32_t created, deleted; /* children, ever */
};

#define MAX_NODES 400
struct model {
    struct model_node nodes[MAX_NODES];
    int n;
    int64_t zxid;
};

/* What the model gets wrong, for the control. */
enum mistake {
    NONE,
    DELETION_NOT_COUNTED,   /* cversion stays */
    SEQUENCE_OF_CHILDREN,   /* numbered by the children there are: a number comes twice */
    NULL_IS_EMPTY,          /* null data becomes empty */
    VERSION_IGNORED,        /* set, delete and check with any version */
    HALF_DONE,              /* what a failed transaction did before it failed stays */
    EPHEMERAL_HAS_CHILDREN, /* may have some */
    DEAD_SESSION_CREATES,   /* an ephemeral node of a session that has ended */
    EPHEMERALS_STAY,        /* when their session ends */
    N_MISTAKES,
};
static enum mistake mistake;

#define MAX_SESSIONS 4096
static bool session_alive[MAX_SESSIONS];

static struct model_node *model_find(struct model *m, const char *path)
{
    for (int i = 0; i < m->n; i++)
        if (strcmp(m->nodes[i].path, path) == 0)
            return &m->nodes[i];
    return NULL;
}

static int model_children(struct model *m, const char *path)
{
    int n = 0;
    for (int i = 0; i < m->n; i++)
        n += path_child_of(m->nodes[i].path, path) != NULL;
    return n;
}

static int32_t model_cversion(const struct model_node *n)
{
    return n->created + n->deleted;
}

struct model_op {
    enum op_type type;
    char path[160];
    bool null;
    char data[24];
    int32_t version;
    unsigned flags;
    int owner; /* session index, -1: the transaction's */
};

struct model_txn {
    struct model_op ops[8];
    int n;
    int session; /* -1: none */
};

static int model_create(struct model *m, const struct model_txn *t, const struct model_op *op, GString *feed)
{
    char *parent_path = path_parent(op->path);
    struct model_node *parent = model_find(m, parent_path);
    g_free(parent_path);
    int owner = op->owner >= 0 ? op->owner : t->session;
    if (op->flags & CREATE_EPHEMERAL && (owner < 0 || (!session_alive[owner] && mistake != DEAD_SESSION_CREATES)))
        return ZSESSIONEXPIRED;
    if (!parent)
        return ZNONODE;
    struct model_node node = {.null = op->null, .owner = op->flags & CREATE_EPHEMERAL ? owner : -1};
    snprintf(node.path, sizeof node.path, "%s", op->path);
    snprintf(node.data, sizeof node.data, "%s", op->data);
    if (op->flags & CREATE_SEQUENTIAL)
        snprintf(node.path, sizeof node.path, "%.140s%010d", op->path,
                mistake == SEQUENCE_OF_CHILDREN ? model_children(m, parent->path) : parent->created);
    if (model_find(m, node.path))
        return ZNODEEXISTS;
    if (parent->owner >= 0 && mistake != EPHEMERAL_HAS_CHILDREN)
        return ZNOCHILDRENFOREPHEMERALS;
    parent->created++;
    parent->pzxid = m->zxid + 1;
    node.czxid = node.mzxid = node.pzxid = m->zxid + 1;
    g_string_append_printf(feed, "created %s cv=%d\n", node.path, model_cversion(parent));
    m->nodes[m->n++] = node;
    return ZOK;
}

static int model_op(struct model *m, const struct model_txn *t, const struct model_op *op, GString *feed)
{
    if (op->type == OP_CREATE)
        return model_create(m, t, op, feed);
    struct model_node *n = model_find(m, op->path);
    if (!n)
        return ZNONODE;
    if (op->version != -1 && op->version != n->version && mistake != VERSION_IGNORED)
        return ZBADVERSION;
    if (op->type == OP_SET) {
        n->version++;
        n->null = op->null && mistake != NULL_IS_EMPTY;
        snprintf(n->data, sizeof n->data, "%s", op->data);
        n->mzxid = m->zxid + 1;
        g_string_append_printf(feed, "data %s\n", op->path);
    }
    if (op->type != OP_DELETE)
        return ZOK;
    if (model_children(m, op->path) > 0)
        return ZNOTEMPTY;
    char *parent_path = path_parent(op->path);
    struct model_node *parent = model_find(m, parent_path);
    g_free(parent_path);
    parent->deleted += mistake != DELETION_NOT_COUNTED;
    parent->pzxid = m->zxid + 1;
    g_string_append_printf(feed, "deleted %s cv=%d\n", op->path, model_cversion(parent));
    *n = m->nodes[--m->n];
    return ZOK;
}

/* Results as one line: the transaction's, then each operation's. */
static void model_run(struct model *m, const struct model_txn *t, GString *results, GString *feed)
{
    static struct model before;
    before = *m;
    gsize feed_before = feed->len;
    int rc = t->session >= 0 && !session_alive[t->session] ? ZSESSIONEXPIRED : ZOK;
    GString *ops = g_string_new(NULL);
    bool expired = rc != ZOK;
    for (int i = 0; i < t->n; i++) {
        int one = expired ? ZSESSIONEXPIRED : rc == ZOK ? model_op(m, t, &t->ops[i], feed) : ZRUNTIMEINCONSISTENCY;
        if (rc == ZOK)
            rc = one;
        g_string_append_printf(ops, " %s", zerr_name(one));
    }
    if (rc != ZOK && mistake == HALF_DONE) {
        m->zxid += feed->len > feed_before;
    } else if (rc != ZOK) {
        *m = before;
        g_string_truncate(feed, feed_before);
    } else if (feed->len > feed_before) {
        m->zxid++;
    }
    g_string_append_printf(results, "%s:%s\n", zerr_name(rc), ops->str);
    g_string_free(ops, TRUE);
}

static int compare_nodes(const void *a, const void *b)
{
    return strcmp(((const struct model_node *)a)->path, ((const struct model_node *)b)->path);
}

static char *model_tree(struct model *m)
{
    GString *out = g_string_new(NULL);
    qsort(m->nodes, (size_t)m->n, sizeof *m->nodes, compare_nodes);
    for (int i = 0; i < m->n; i++) {
        struct model_node *n = &m->nodes[i];
        g_string_append_printf(out, "%s %s %ld %ld %ld %d v=%d cv=%d n=%d\n", n->path, n->null ? "-" : n->data,
                n->czxid, n->mzxid, n->pzxid, n->owner + 1, n->version, model_cversion(n), model_children(m, n->path));
    }
    return g_string_free(out, FALSE);
}

/* ---- the store under test ---- */

static const struct store_kind *kind;
static char *dir;
static struct fixture f;
static int64_t sessions[MAX_SESSIONS];
static int n_sessions;
static GHashTable *numbers; /* of the sessions, by id; from 1 */
static GArray *commits;     /* zxid and time of each, in the model's order */
static GString *results;

struct seen_commit {
    int64_t zxid, time_ms;
};

/* A store's zxids may have gaps. The model's number for one; -1 if `time_ms` is not when that was. */
static int64_t zxid_number(int64_t zxid, int64_t time_ms)
{
    for (guint i = commits->len; i > 0; i--) {
        const struct seen_commit *c = &g_array_index(commits, struct seen_commit, i - 1);
        if (c->zxid == zxid)
            return time_ms == 0 || time_ms == c->time_ms ? (int64_t)i : -1;
    }
    return zxid == 0 ? 0 : -1;
}

static void collect(struct znode *n, GPtrArray *lines)
{
    const struct zstat *s = znode_stat(n);
    char *path = znode_path(n);
    struct bytes *data = znode_data(n);
    int64_t owner = s->ephemeral_owner ? (int64_t)(intptr_t)g_hash_table_lookup(numbers, &s->ephemeral_owner) : 0;
    g_ptr_array_add(lines, g_strdup_printf("%s %s %ld %ld %ld %ld v=%d cv=%d n=%u\n", path, data ? data->data : "-",
                                   zxid_number(s->czxid, s->ctime), zxid_number(s->mzxid, s->mtime),
                                   zxid_number(s->pzxid, 0), owner, s->version, s->cversion, znode_num_children(n)));
    g_free(path);
    for (struct znode *c = znode_next_child(n, 0); c; c = znode_next_child(n, znode_ino(c))) {
        assert_ptr_equal(znode_parent(c), n);
        collect(c, lines);
    }
}

static int compare_lines(const void *a, const void *b)
{
    const char *x = *(char *const *)a, *y = *(char *const *)b;
    g_autofree char *p = g_strndup(x, strcspn(x, " ")), *q = g_strndup(y, strcspn(y, " "));
    return strcmp(p, q);
}

static char *store_tree(void)
{
    g_autoptr(GPtrArray) lines = g_ptr_array_new_with_free_func(g_free);
    mirror_rdlock(f.mirror);
    collect(mirror_root(f.mirror), lines);
    mirror_unlock(f.mirror);
    g_ptr_array_sort(lines, compare_lines);
    GString *out = g_string_new(NULL);
    for (guint i = 0; i < lines->len; i++)
        g_string_append(out, g_ptr_array_index(lines, i));
    return g_string_free(out, FALSE);
}

static void on_commit(const struct commit *c)
{
    struct seen_commit seen = {c->zxid, c->time_ms};
    g_array_append_val(commits, seen);
}

/* The feed of a remote store may leave some out; the answers tell of all. */
static void note_answer(const struct txn *txn)
{
    bool changes = false;
    for (size_t i = 0; txn->rc == ZOK && i < txn->n_ops; i++)
        changes |= txn->ops[i].type != OP_CHECK;
    if (changes)
        on_commit(&(struct commit){.zxid = txn->zxid, .time_ms = f.now});
}

static void open_store(void)
{
    fixture_open_kind(&f, kind, dir);
    f.on_commit = kind->is_remote ? NULL : on_commit;
}

static void on_done(struct txn *txn, void *arg)
{
    g_string_append_printf(results, "%s:", zerr_name(txn->rc));
    for (size_t i = 0; i < txn->n_ops; i++)
        g_string_append_printf(results, " %s", zerr_name(txn->ops[i].rc));
    g_string_append_c(results, '\n');
    for (size_t i = 0; txn->rc == ZOK && i < txn->n_ops; i++)
        if (txn->ops[i].type == OP_SET)
            assert_int_equal(txn->ops[i].stat.mzxid, txn->zxid);
    if (kind->is_remote)
        note_answer(txn);
    txn_free(txn);
}

static void submit(const struct model_txn *t)
{
    struct txn *txn = txn_new(t->n % 2 ? TXN_CLIENT : TXN_INTERNAL);
    txn->session = t->session >= 0 ? sessions[t->session] : 0;
    for (int i = 0; i < t->n; i++) {
        const struct model_op *op = &t->ops[i];
        struct bytes *data = op->null ? NULL : bytes_from_string(op->data);
        if (op->type == OP_CREATE) {
            size_t at = txn_create(txn, op->path, data, op->flags);
            txn->ops[at].owner = op->owner >= 0 ? sessions[op->owner] : 0;
        } else if (op->type == OP_SET) {
            txn_set(txn, op->path, data, op->version);
        } else {
            bytes_unref(data);
            op->type == OP_DELETE ? txn_delete(txn, op->path, op->version) : txn_check(txn, op->path, op->version);
        }
    }
    txn->done = on_done;
    store_submit(f.store, txn);
}

/* "created /a cv=1" and so on, of the feed that the fixture keeps. */
static char *short_feed(void)
{
    GString *out = g_string_new(NULL);
    g_auto(GStrv) lines = g_strsplit(f.feed->str, "\n", -1);
    for (char **l = lines; *l && **l; l++) {
        g_auto(GStrv) w = g_strsplit(*l, " ", -1);
        const char *cv = strcmp(w[1], "data") == 0 ? NULL : strrchr(*l, ' ');
        g_string_append_printf(out, "%s %s%s\n", w[1], w[2], cv ? cv : "");
    }
    g_string_truncate(f.feed, 0);
    return g_string_free(out, FALSE);
}

/* ---- chance ---- */

static GRand *chance;

static int below(int n)
{
    return g_rand_int_range(chance, 0, n);
}

static void random_path(char *out, size_t size)
{
    static const char *const names[] = {"a", "b", "c", "long-name"};
    int depth = 1 + below(3);
    *out = '\0';
    for (int i = 0; i < depth; i++) {
        size_t len = strlen(out);
        snprintf(out + len, size - len, "/%s", names[below(4)]);
    }
}

/* One of the youngest: of all there have been, nearly all have ended. */
static int some_session(void)
{
    return n_sessions - 1 - below(MIN(n_sessions, 8));
}

static void random_txn(struct model *m, struct model_txn *t)
{
    *t = (struct model_txn){.session = n_sessions > 0 && below(4) == 0 ? some_session() : -1};
    t->n = below(3) == 0 ? 1 + below(6) : 1;
    for (int i = 0; i < t->n; i++) {
        struct model_op *op = &t->ops[i];
        int roll = below(10);
        op->type = roll < 4 ? OP_CREATE : roll < 6 ? OP_SET : roll < 9 ? OP_DELETE : OP_CHECK;
        random_path(op->path, sizeof op->path);
        struct model_node *some = &m->nodes[below(m->n)];
        if (op->type != OP_CREATE && below(3) > 0 && strcmp(some->path, "/") != 0)
            snprintf(op->path, sizeof op->path, "%s", some->path);
        op->null = below(4) == 0;
        if (!op->null && below(4) > 0)
            snprintf(op->data, sizeof op->data, "value-%d", below(100000));
        struct model_node *node = model_find(m, op->path);
        op->version = below(3) == 0 ? (node ? node->version : below(3)) : -1;
        op->flags = (below(4) == 0 && store_is_embedded(f.store) ? CREATE_EPHEMERAL : 0) |
                    (below(5) == 0 ? CREATE_SEQUENTIAL : 0);
        op->owner = n_sessions > 0 && below(2) == 0 ? some_session() : -1;
    }
}

/* ---- the test ---- */

static struct model model;

static void open_session(void)
{
    int64_t id = sessions[n_sessions] = store_session_open(f.store);
    g_hash_table_insert(numbers, g_memdup2(&id, sizeof id), (void *)(intptr_t)(n_sessions + 1));
    session_alive[n_sessions++] = true;
}

/* Takes the nodes of a session (-1: of all) out of the model. */
static void remove_ephemerals(int session, GString *feed)
{
    struct model_txn t = {.session = -1};
    gsize before = feed->len;
    for (int k = 0; k < model.n;) {
        struct model_op op = {.type = OP_DELETE, .version = -1};
        qsort(model.nodes, (size_t)model.n, sizeof *model.nodes, compare_nodes);
        snprintf(op.path, sizeof op.path, "%s", model.nodes[k].path);
        if (model.nodes[k].owner < 0 || (session >= 0 && model.nodes[k].owner != session)) {
            k++;
            continue;
        }
        int rc = model_op(&model, &t, &op, feed);
        assert_true(rc == ZOK || mistake == EPHEMERAL_HAS_CHILDREN); /* by that mistake it may have to stay */
        k = rc == ZOK ? 0 : k + 1;
    }
    model.zxid += feed->len > before;
}

static void close_session(int i, GString *feed)
{
    store_session_close(f.store, sessions[i], 0, NULL, NULL);
    if (session_alive[i] && mistake != EPHEMERALS_STAY)
        remove_ephemerals(i, feed);
    session_alive[i] = false;
}

/* What was found, NULL if there is no difference. */
static char *difference(unsigned seed, const char *what, const char *got, const char *want)
{
    if (strcmp(got, want) == 0)
        return NULL;
    return g_strdup_printf("%s, seed %u: %s\n%s\nmodel\n%s", kind->name, seed, what, got, want);
}

static char *compare(GString *want_results, GString *want_feed, unsigned seed)
{
    store_step(f.store);
    g_autofree char *feed = short_feed(), *tree = store_tree(), *want_tree = model_tree(&model);
    char *found = difference(seed, "results", results->str, want_results->str);
    if (!found && !kind->is_remote)
        found = difference(seed, "feed", feed, want_feed->str);
    if (!found)
        found = difference(seed, "tree", tree, want_tree);
    if (!found && (commits->len != model.zxid || mirror_count(f.mirror) != (size_t)model.n - 1))
        found = g_strdup_printf("%s, seed %u: number of commits, or of nodes", kind->name, seed);
    g_string_truncate(results, 0);
    g_string_truncate(want_results, 0);
    g_string_truncate(want_feed, 0);
    return found;
}

static void through_text(const char *from, const char *to)
{
    g_autofree char *why = NULL;
    char *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);
    struct tree_text *dump = tree_text_new();
    if (store_salvage(from, tree_text_add, dump, &why) < 0)
        fail_msg("dump: %s", why);
    assert_int_equal(tree_text_print(dump, out), 0);
    tree_text_free(dump);
    fclose(out);
    FILE *in = fmemopen(text, len, "r");
    if (store_load_text(to, in, &why) < 0)
        fail_msg("load: %s", why);
    fclose(in);
    free(text);
}

/* As after a crash: the file is opened while it holds nodes of sessions that are no more; they go in one change. Or
 * (`as_text`) a new file is made from its text. */
static char *reopen(unsigned seed, bool as_text)
{
    g_autoptr(GString) ignored = g_string_new(NULL);
    fixture_close(&f);
    if (as_text) {
        char *old = dir;
        open_store(); /* the text leaves out whom a crash has left */
        fixture_close(&f);
        dir = g_strconcat(old, ".loaded", NULL);
        through_text(old, dir);
        fixture_remove(old);
    }
    open_store();
    remove_ephemerals(-1, ignored);
    g_hash_table_remove_all(numbers); /* nobody is left who could use an id that comes again */
    n_sessions = 0;
    if (commits->len < model.zxid) /* that one change is in no feed */
        on_commit(&(struct commit){.zxid = mirror_zxid(f.mirror)});
    g_autofree char *got = store_tree(), *want = model_tree(&model);
    return difference(seed, as_text ? "from text" : "reopened", got, want);
}

/* Up to ten transactions. Returns the number of operations. */
static int run_batch(int batch, GString *want_results, GString *want_feed)
{
    int n_ops = 0;
    f.now = 1000 + batch;
    for (int k = below(10); k >= 0; k--) {
        if (below(20) == 0 && n_sessions < MAX_SESSIONS && store_is_embedded(f.store))
            open_session();
        if (n_sessions > 0 && below(15) == 0)
            close_session(some_session(), want_feed);
        struct model_txn t;
        random_txn(&model, &t);
        n_ops += t.n;
        submit(&t);
        if (kind->is_remote && below(2) == 0)
            store_step(f.store);
        model_run(&model, &t, want_results, want_feed);
    }
    return n_ops;
}

static void begin(unsigned seed)
{
    chance = g_rand_new_with_seed(seed);
    model = (struct model){.n = 1};
    model.nodes[0] = (struct model_node){.path = "/", .null = true, .owner = -1};
    n_sessions = 0;
    numbers = g_hash_table_new_full(g_int64_hash, g_int64_equal, g_free, NULL);
    commits = g_array_new(FALSE, FALSE, sizeof(struct seen_commit));
    results = g_string_new(NULL);
    dir = fixture_dir();
    open_store();
}

static void end(void)
{
    fixture_close(&f); /* may still have something to say */
    g_string_free(results, TRUE);
    g_array_unref(commits);
    g_hash_table_unref(numbers);
    fixture_remove(dir);
    g_rand_free(chance);
}

/* Returns the first difference, NULL if there is none. */
static char *run_seed(unsigned seed, int n_ops)
{
    g_autoptr(GString) want_results = g_string_new(NULL), want_feed = g_string_new(NULL);
    char *found = NULL;
    begin(seed);
    for (int batch = 0; n_ops > 0 && !found; batch++) {
        n_ops -= run_batch(batch, want_results, want_feed);
        found = compare(want_results, want_feed, seed);
        if (!found && kind->is_file && batch % 200 == 199)
            found = reopen(seed, batch % 400 == 399);
    }
    end();
    return found;
}

#define SEED_OPS 25000

static void test_same_answers(void **state)
{
    const char *wanted = getenv("OPERATIONS");
    guint32 seed = test_seed();
    int operations = wanted ? atoi(wanted) : 100000;
    kind = *state;
    print_message("%d operations\n", operations);
    for (int done = 0; done < operations; done += SEED_OPS, seed++) {
        g_autofree char *found = run_seed(seed, MIN(SEED_OPS, operations - done));
        if (found)
            fprintf(stderr, "%s", found); /* too long for fail_msg() */
        assert_null(found);
    }
}

/* A model that is wrong about one thing is caught each time. */
static void test_mistakes_show(void **state)
{
    guint32 seed = test_seed();
    kind = &store_kinds[0];
    for (mistake = NONE + 1; mistake < N_MISTAKES; mistake++) {
        g_autofree char *found = run_seed(seed, SEED_OPS);
        if (!found)
            fail_msg("mistake %d goes unseen, seed %u", mistake, seed);
    }
    mistake = NONE;
}

int main(void)
{
    const struct CMUnitTest mistakes[] = {cmocka_unit_test(test_mistakes_show)};
    struct CMUnitTest tests[N_STORE_KINDS];
    for (int i = 0; i < N_STORE_KINDS; i++)
        tests[i] = (struct CMUnitTest){
                .name = store_kinds[i].name, .test_func = test_same_answers, .initial_state = (void *)&store_kinds[i]};
    return cmocka_run_group_tests(tests, NULL, NULL) + cmocka_run_group_tests(mistakes, NULL, NULL);
}
