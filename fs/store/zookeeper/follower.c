#include "fs/store/zookeeper/follower.h"

#include <string.h>
#include "fs/base/clock.h"
#include "fs/store/zookeeper/news.h"
#include "fs/store/zookeeper/reader.h"
#include "fs/tree/path.h"
#include "fs/tree/zerr.h"

/* AddWatchMode.PERSISTENT_RECURSIVE */
#define WATCH_RECURSIVE 1
/* Up to this long, at random, before the tree is compared: many mounts come back together. A part of the session's
 * timeout, after which the mount answers no more. */
#define COMPARE_DELAY_PART 9
/* Nodes in one slice of the audit. An old server needs two requests for each. */
#define AUDIT_NODES 1000
#define AUDIT_PLAIN_NODES 100
/* Nodes of the two top levels that are read with each slice: a migration of ACLs shows there. */
#define AUDIT_TOP_NODES 100

enum follower_phase {
    FOLLOWER_OFF,
    FOLLOWER_WATCHING,  /* the watches are being set */
    FOLLOWER_WAITING,   /* to compare, until `compare_ms` */
    FOLLOWER_COMPARING, /* in a round that reads all */
    FOLLOWER_CURRENT,
};

struct follower {
    struct follower_config config;
    struct reader *reader;
    struct news *news;
    enum follower_phase phase;
    bool plain;      /* the server is old: watches go off once, and are set by reading */
    bool plain_next; /* the next connection is to be to an old server */
    guint watches;   /* still to be answered */
    int64_t compare_ms;
    GHashTable *dirty; /* paths that were announced: a set */
    bool reading;
    uint64_t begun, ended; /* rounds */
    GPtrArray *names;
    node_visitor *visit;
    void *visit_arg;
    const char *load_refused;
    /* of what is not announced */
    int64_t checked_zxid; /* all up to this is shown when the current round ends */
    bool refresh;         /* the next round reads everything */
    int64_t audit_zxid;   /* the server's when the audit began; 0: there is no audit */
    GQueue unaudited;     /* paths, each with all below it */
    guint allowance;      /* nodes that this slice may still read */
    int64_t slice_ms;     /* when the next slice is due */
    int64_t slice_zxid;   /* the server's at the last slice */
};

/* ---- paths ---- */

const char *follower_chroot(const struct follower *f)
{
    return f->config.chroot;
}

char *follower_real_path(const struct follower *f, const char *path)
{
    bool root = strcmp(path, "/") == 0;
    return g_strconcat(f->config.chroot, root && *f->config.chroot ? "" : path, NULL);
}

/* The path below the chroot, inside `real`; NULL if it is not there. */
static const char *path_of(const struct follower *f, const char *real)
{
    size_t len = strlen(f->config.chroot);
    if (strncmp(real, f->config.chroot, len) != 0 || (real[len] != '/' && real[len] != '\0'))
        return NULL;
    return real[len] ? real + len : "/";
}

bool follower_follows(const struct follower *f, const char *path)
{
    if (!f->config.roots || strcmp(path, "/") == 0)
        return true;
    size_t len = strcspn(path + 1, "/");
    for (const char *const *r = f->config.roots; *r; r++)
        if (strlen(*r) == len && strncmp(*r, path + 1, len) == 0)
            return true;
    return false;
}

/* ---- rounds ---- */

static void mark_dirty(struct follower *f, const char *path)
{
    if (follower_follows(f, path) && !g_hash_table_contains(f->dirty, path))
        g_hash_table_add(f->dirty, g_strdup(path));
}

static void read_again(void *ctx, const char *path)
{
    g_autofree char *parent = path_parent(path);
    mark_dirty(ctx, path);
    mark_dirty(ctx, parent);
}

static void publish(void *ctx, struct commit *commit)
{
    struct follower *f = ctx;
    f->config.publish(f->config.ctx, commit);
}

static void begin_round(struct follower *f, bool gently)
{
    f->reading = true;
    f->begun++;
    reader_begin(f->reader, f->plain, gently);
}

static void compare(struct follower *f)
{
    f->checked_zxid = f->slice_zxid = session_server_zxid(f->config.session);
    f->refresh = false;
    f->audit_zxid = 0;
    g_queue_clear_full(&f->unaudited, g_free);
    g_hash_table_remove_all(f->dirty);
    begin_round(f, /* gently= */ f->phase == FOLLOWER_COMPARING && !f->visit);
    reader_add(f->reader, "/", REACH_TREE);
    reader_go(f->reader);
}

/* ---- the audit ---- */

static void audit(struct follower *f, const char *path)
{
    if (f->allowance == 0) {
        g_queue_push_head(&f->unaudited, g_strdup(path));
        return;
    }
    f->allowance--;
    reader_add(f->reader, path, REACH_CHILDREN);
}

/* Each root gets an equal share, so that one with many children does not crowd out the others. */
static void mark_top(struct follower *f)
{
    g_autoptr(GPtrArray) paths = g_ptr_array_new_with_free_func(g_free);
    mirror_rdlock(f->config.mirror);
    struct znode *top = mirror_root(f->config.mirror);
    guint share = AUDIT_TOP_NODES / MAX(znode_num_children(top), 1);
    for (struct znode *root = znode_next_child(top, 0); root && paths->len < AUDIT_TOP_NODES;
            root = znode_next_child(top, znode_ino(root))) {
        g_ptr_array_add(paths, znode_path(root));
        struct znode *child = znode_next_child(root, 0);
        for (guint n = 0; child && n < share; n++, child = znode_next_child(root, znode_ino(child)))
            g_ptr_array_add(paths, znode_path(child));
    }
    mirror_unlock(f->config.mirror);
    for (guint i = 0; i < paths->len; i++)
        mark_dirty(f, paths->pdata[i]);
}

/* An idle ensemble gets no request: the answer to a ping shows when its zxid moves. */
static bool needs_audit(const struct follower *f)
{
    return f->audit_zxid != 0 || session_server_zxid(f->config.session) > f->checked_zxid;
}

/* Adds to the round that has begun. */
static void add_slice(struct follower *f)
{
    int64_t zxid = session_server_zxid(f->config.session);
    f->slice_ms = monotonic_ms() + f->config.audit_ms;
    f->allowance = f->plain ? AUDIT_PLAIN_NODES : AUDIT_NODES;
    mark_dirty(f, "/"); /* the answer has the server's zxid */
    if (zxid > MAX(f->slice_zxid, f->checked_zxid))
        mark_top(f);
    f->slice_zxid = zxid;
    if (f->audit_zxid == 0 && zxid > f->checked_zxid) {
        f->audit_zxid = zxid;
        audit(f, "/");
    }
    while (f->allowance > 0 && !g_queue_is_empty(&f->unaudited)) {
        g_autofree char *path = g_queue_pop_head(&f->unaudited);
        audit(f, path);
    }
}

void follower_wrote(struct follower *f, int64_t zxid)
{
    if (zxid == f->checked_zxid + 1)
        f->checked_zxid = zxid;
}

void follower_refresh(struct follower *f)
{
    f->refresh |= session_server_zxid(f->config.session) > f->checked_zxid;
}

/* ---- reading ---- */

static void read_dirty(struct follower *f)
{
    GHashTableIter it;
    gpointer path;
    begin_round(f, /* gently= */ false);
    if (needs_audit(f) && monotonic_ms() >= f->slice_ms)
        add_slice(f);
    g_hash_table_iter_init(&it, f->dirty);
    while (g_hash_table_iter_next(&it, &path, NULL))
        reader_add(f->reader, path, REACH_NODE);
    g_hash_table_remove_all(f->dirty);
    reader_go(f->reader);
}

static void descend(struct follower *f, const char *child, enum reach reach)
{
    if (reach == REACH_TREE)
        reader_add(f->reader, child, REACH_TREE);
    else if (reach == REACH_CHILDREN)
        audit(f, child);
}

/* The names are those of the children now: what the mirror has beyond them is gone, what it lacks is to be read, and
 * all of them if everything is compared. */
static void listed(void *ctx, const char *path, GPtrArray *names, enum reach reach)
{
    struct follower *f = ctx;
    if (strcmp(path, "/") == 0) {
        g_clear_pointer(&f->names, g_ptr_array_unref);
        f->names = g_ptr_array_ref(names);
    }
    g_autoptr(GPtrArray) known = f->visit ? NULL : mirror_children(f->config.mirror, path);
    g_autoptr(GHashTable) gone = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; known && i < known->len; i++)
        g_hash_table_add(gone, known->pdata[i]);
    for (guint i = 0; i < names->len; i++) {
        const char *name = names->pdata[i];
        g_autofree char *child = path_join(path, name);
        bool is_known = g_hash_table_remove(gone, name);
        if (path_valid_name(name) && follower_follows(f, child))
            descend(f, child, is_known ? reach : REACH_TREE);
    }
    GHashTableIter it;
    gpointer name;
    g_hash_table_iter_init(&it, gone);
    while (g_hash_table_iter_next(&it, &name, NULL)) {
        g_autofree char *child = path_join(path, name);
        news_found(f->news, child, ZNONODE, NULL, NULL);
    }
}

static bool shows_denied(const struct follower *f, const char *path)
{
    struct bytes *data = NULL;
    bool denied = mirror_get(f->config.mirror, path, &data, NULL) == ZOK && data == &bytes_denied;
    bytes_unref(data);
    return denied;
}

/* The children of a node that has become unreadable are not deleted, which would be reported as an event. Each has its
 * own ACL, and is read by name. */
static void follow_acl(struct follower *f, const struct found *node)
{
    bool denied = node->rc == ZNOAUTH;
    bool changed = node->reach != REACH_TREE && denied != shows_denied(f, node->path);
    if (changed && !denied)
        reader_add(f->reader, node->path, REACH_TREE);
    g_autoptr(GPtrArray) known = denied ? mirror_children(f->config.mirror, node->path) : NULL;
    for (guint i = 0; known && i < known->len; i++) {
        g_autofree char *child = path_join(node->path, known->pdata[i]);
        descend(f, child, changed ? REACH_TREE : node->reach);
    }
}

static void load(struct follower *f, const struct found *node)
{
    if (node->revoked)
        f->load_refused = "an ACL changed while the tree was read; try again";
    else if (node->rc == ZNOAUTH && strcmp(node->path, "/") == 0)
        f->load_refused = "an ACL denies read access; authenticate with --zk-auth-file=FILE";
    else if (node->rc != ZNONODE)
        f->visit(f->visit_arg, node->path, node->rc == ZOK ? node->data : &bytes_denied, &node->stat);
}

static void found(void *ctx, const struct found *node)
{
    struct follower *f = ctx;
    if (node->rc == ZNONODE && strcmp(node->path, "/") == 0)
        g_clear_pointer(&f->names, g_ptr_array_unref);
    if (f->visit) {
        load(f, node);
        return;
    }
    news_found(f->news, node->path, node->rc, node->data, &node->stat);
    if (node->rc != ZNONODE)
        follow_acl(f, node);
}

static void round_done(void *ctx, int rc)
{
    struct follower *f = ctx;
    f->reading = false;
    if (rc != ZOK)
        return;             /* the connection is gone: all is compared after the next */
    bool loaded = f->visit; /* then nothing is new */
    f->visit = NULL;
    if (f->phase == FOLLOWER_COMPARING) {
        f->phase = FOLLOWER_CURRENT;
        f->slice_ms = monotonic_ms() + f->config.audit_ms;
    }
    if (f->audit_zxid != 0 && g_queue_is_empty(&f->unaudited)) {
        f->checked_zxid = MAX(f->checked_zxid, f->audit_zxid);
        f->audit_zxid = 0;
    }
    f->ended = f->begun;
    if (!loaded)
        news_publish(f->news, f->config.now_ms(f->config.ctx), publish, read_again, f);
    f->config.round(f->config.ctx);
}

/* ---- connections ---- */

static void watched(void *arg, struct reply *reply)
{
    struct follower *f = arg;
    if (reply->rc == ZCONNECTIONLOSS)
        return;
    if (reply->rc != ZOK)
        f->plain = true;
    if (--f->watches > 0)
        return;
    f->phase = FOLLOWER_WAITING;
    f->compare_ms = monotonic_ms() +
                    (f->visit ? 0 : g_random_int_range(0, session_timeout(f->config.session) / COMPARE_DELAY_PART + 1));
}

static void watch(struct follower *f, const char *path)
{
    g_autofree char *real = follower_real_path(f, path);
    g_autoptr(GByteArray) r = g_byte_array_new();
    jute_put_string(r, real);
    jute_put_int(r, WATCH_RECURSIVE);
    f->watches++;
    session_request(f->config.session, ZOP_ADD_WATCH, r, watched, f);
}

void follower_connected(struct follower *f)
{
    f->plain = f->plain_next;
    f->plain_next = false;
    f->phase = FOLLOWER_WATCHING;
    f->watches = 0;
    if (f->plain) {
        f->watches = 1;
        watched(f, &(struct reply){.rc = ZOK});
    } else if (!f->config.roots) {
        watch(f, "/");
    } else {
        for (const char *const *r = f->config.roots; *r; r++) {
            g_autofree char *path = path_join("/", *r);
            watch(f, path);
        }
    }
}

bool follower_disconnected(struct follower *f)
{
    f->plain_next = f->phase == FOLLOWER_WATCHING;
    f->phase = FOLLOWER_OFF;
    g_hash_table_remove_all(f->dirty);
    news_clear(f->news);
    return f->plain_next;
}

void follower_event(struct follower *f, enum zookeeper_event type, const char *real, int64_t zxid)
{
    const char *path = path_of(f, real);
    if (!path || !path_valid(path) || f->phase < FOLLOWER_WAITING)
        return;
    mark_dirty(f, path);
    if (type == ZEVENT_CREATED || type == ZEVENT_DELETED) {
        g_autofree char *parent = path_parent(path);
        mark_dirty(f, parent);
    }
    if (type == ZEVENT_DELETED && zxid > 0)
        follower_deleted(f, path, zxid);
}

void follower_deleted(struct follower *f, const char *path, int64_t zxid)
{
    if (follower_follows(f, path))
        news_deleted_by(f->news, path, zxid);
    if (shows_denied(f, path)) /* no event comes for it */
        read_again(f, path);
}

int follower_work(struct follower *f)
{
    if (f->reading || f->phase < FOLLOWER_WAITING)
        return -1;
    int64_t now = monotonic_ms();
    if (f->phase == FOLLOWER_WAITING && now < f->compare_ms)
        return (int)(f->compare_ms - now);
    if (f->phase == FOLLOWER_WAITING)
        f->phase = FOLLOWER_COMPARING;
    if (f->phase == FOLLOWER_COMPARING || f->refresh)
        compare(f);
    else if (g_hash_table_size(f->dirty) > 0 || (needs_audit(f) && now >= f->slice_ms))
        read_dirty(f);
    else if (needs_audit(f))
        return (int)(f->slice_ms - now);
    return -1;
}

/* ---- the rest ---- */

struct follower *follower_new(const struct follower_config *config)
{
    struct follower *f = g_new0(struct follower, 1);
    f->config = *config;
    f->news = news_new(config->mirror);
    f->dirty = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    f->reader = reader_new(&(struct reader_config){.session = config->session,
            .chroot = config->chroot,
            .ctx = f,
            .found = found,
            .listed = listed,
            .done = round_done});
    return f;
}

void follower_free(struct follower *f)
{
    if (!f)
        return;
    reader_free(f->reader);
    news_free(f->news);
    g_hash_table_unref(f->dirty);
    g_queue_clear_full(&f->unaudited, g_free);
    g_clear_pointer(&f->names, g_ptr_array_unref);
    g_free(f);
}

void follower_load(struct follower *f, node_visitor *visit, void *arg)
{
    f->visit = visit;
    f->visit_arg = arg;
}

bool follower_is_current(const struct follower *f)
{
    return f->phase == FOLLOWER_CURRENT;
}

bool follower_is_loading(const struct follower *f)
{
    return f->visit && f->begun > 0;
}

bool follower_is_reading(const struct follower *f)
{
    return f->phase == FOLLOWER_CURRENT && (f->reading || f->refresh || g_hash_table_size(f->dirty) > 0);
}

uint64_t follower_bound(const struct follower *f)
{
    bool later = f->refresh || g_hash_table_size(f->dirty) > 0 || f->phase < FOLLOWER_COMPARING;
    return f->begun + later;
}

uint64_t follower_reached(const struct follower *f)
{
    return f->ended;
}

const char *follower_load_refused(const struct follower *f)
{
    return f->load_refused;
}

GPtrArray *follower_names(const struct follower *f)
{
    return f->names;
}
