#include "controller/brokers/engine/startup.h"
#include <errno.h>
#include <string.h>
#include "controller/brokers/disk/meta_properties.h"
#include "controller/brokers/engine/clients.h"
#include "controller/brokers/engine/controller_thread.h"
#include "controller/brokers/engine/environment.h"
#include "controller/brokers/engine/jobs.h"
#include "controller/brokers/engine/registration.h"
#include "controller/brokers/engine/shutdown.h"
#include "fs/base/clock.h"

#define ROOTS_ATTEMPTS 10
#define OPEN_PATIENCE_MS 25000 /* so that a start on a hanging disk fails within 30 seconds */

enum group_stage { GROUP_ROOTS, GROUP_OPEN, GROUP_IDS, GROUP_PASS, GROUP_REGISTER };

struct start_group {
    struct engine *engine;
    enum group_stage stage;
    GPtrArray *incs;     /* struct incarnation, each referred to */
    gen_t gen;           /* held */
    int64_t deadline_ms; /* GROUP_OPEN: a broker whose log dirs have not answered by then is refused */
    int attempts;
};

static void roots_stage(struct start_group *g);
static void open_stage(struct start_group *g);
static void ids_stage(struct start_group *g);
static void pass_stage(struct start_group *g);
static void register_stage(struct start_group *g);

/* ---- members ---- */

void startup_leave(struct incarnation *inc)
{
    struct start_group *g = inc->group;

    if (!g)
        return;
    inc->group = NULL;
    g_ptr_array_remove(g->incs, inc);
    inc_unref(inc);
}

/* This broker cannot start; the others can. */
static void refuse(struct incarnation *inc, int err, char *why)
{
    gen_t gen = inc->group->gen;

    startup_leave(inc);
    inc_fail(inc, err, why, gen);
}

static void refuse_all(struct start_group *g, int err, const char *why)
{
    while (g->incs->len > 0)
        refuse(g_ptr_array_index(g->incs, 0), err, g_strdup(why));
}

static void group_end(struct start_group *g)
{
    while (g->incs->len > 0)
        startup_leave(g_ptr_array_index(g->incs, 0));
    settle_release(g->engine->config.settle, g->gen);
    g_ptr_array_remove_fast(g->engine->groups, g);
    g_ptr_array_unref(g->incs);
    g_free(g);
}

/* ---- roots and cluster id ---- */

static void roots_done(struct engine_txn *t)
{
    struct start_group *g = t->arg;
    int rc = t->txn->rc;

    if (rc == ZOK || (rc == ZNODEEXISTS && ++g->attempts < ROOTS_ATTEMPTS)) {
        roots_stage(g);
        return;
    }
    g_autofree char *why = g_strdup_printf("cannot create Kafka's top-level znodes: %s", zerr_name(rc));
    refuse_all(g, zerr_errno(rc), why);
    group_end(g);
}

static void roots_stage(struct start_group *g)
{
    struct txn *txn = registration_roots(g->engine);

    if (txn)
        engine_submit(g->engine, txn, 0, g->gen, roots_done, g);
    else
        open_stage(g);
}

/* ---- log dirs ---- */

/* Is a log in two log dirs? Kafka does not start then. A torn directory beside a whole one does not count, since the
 * start removes it; but nothing is removed from adopted log dirs. Returns the reason, newly allocated, or NULL. */
static char *find_twice(const struct incarnation *inc)
{
    g_autoptr(GHashTable) seen = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    bool adopt = full_logs_adopt(inc->engine->config.full_logs);

    for (size_t i = 0; inc->n_dirs > 1 && i < inc->n_dirs; i++) {
        const GArray *found = inc->dirs[i].found;
        for (guint k = 0; inc->dirs[i].online && k < found->len; k++) {
            const struct found_log *log = &g_array_index(found, struct found_log, k);
            if (log->future || (log->torn && !adopt))
                continue;
            char *name = g_strdup_printf("%s-%d", log->topic, log->partition);
            const char *other = g_hash_table_lookup(seen, name);
            if (other) {
                char *why = g_strdup_printf("%s exists in two log dirs, %s and %s; move one of the two away", name,
                        other, inc->dirs[i].path);
                g_free(name);
                return why;
            }
            g_hash_table_insert(seen, name, inc->dirs[i].path);
        }
    }
    return NULL;
}

/* All log dirs have answered. Do they belong to this broker and this cluster? */
static void check_dirs(struct incarnation *inc)
{
    g_autoptr(GPtrArray) sets = g_ptr_array_new();
    int32_t id = inc->broker->id;
    bool any = false;
    char *why;

    for (size_t i = 0; i < inc->n_dirs; i++) {
        any = any || inc->dirs[i].online;
        g_ptr_array_add(sets, inc->dirs[i].meta);
    }
    if (inc->refused) {
        refuse(inc, inc->refused, g_strdup(inc->refused_why));
    } else if (!any) {
        refuse(inc, EIO, g_strdup_printf("no log dir can be used: %s", inc->dirs[0].why));
    } else if (meta_properties_check(sets, inc->paths, inc->engine->cluster_id, &id, &why) < 0) {
        refuse(inc, EINVAL, why);
    } else if (id >= 0 && id != inc->broker->id && hosted_find(inc->engine, id)) {
        refuse(inc, EEXIST,
                g_strdup_printf("its log dirs belong to broker %d, which is another broker of this mount", id));
    } else if ((why = find_twice(inc))) {
        refuse(inc, EEXIST, why);
    } else {
        hosted_set_id(inc->broker, id);
        inc->ready = true;
    }
}

static bool all_ready(const struct start_group *g)
{
    for (guint i = 0; i < g->incs->len; i++)
        if (!((struct incarnation *)g_ptr_array_index(g->incs, i))->ready)
            return false;
    return true;
}

static void check_group(struct start_group *g)
{
    if (g->stage == GROUP_OPEN && all_ready(g))
        ids_stage(g);
}

static void remember_messages(const struct incarnation *inc, const struct disk_job *job)
{
    GHashTable *logs = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);

    for (guint i = 0; job->found && i < job->found->len; i++) {
        const struct found_log *log = &g_array_index(job->found, struct found_log, i);
        if (log->full)
            g_hash_table_insert(logs, g_strdup_printf("%s-%d", log->topic, log->partition),
                    g_memdup2(&log->messages, sizeof log->messages));
    }
    full_logs_found(inc->engine->config.full_logs, inc->dirs[job->dir].path, logs);
}

static void opened(struct incarnation *inc, struct disk_job *job, gen_t gen)
{
    struct inc_dir *d = &inc->dirs[job->dir];
    struct start_group *g = inc->group;

    inc->opening--;
    d->online = job->err == 0;
    d->meta = g_steal_pointer(&job->meta);
    if (job->found)
        remember_messages(inc, job);
    d->found = g_steal_pointer(&job->found);
    if (job->err) {
        d->why = g_steal_pointer(&job->why);
        /* without an adopted log dir its replicas would be made anew in another one */
        if (!job->failed || full_logs_adopt(inc->engine->config.full_logs)) {
            inc->refused = -job->err;
            inc->refused_why = d->why;
        }
        inc_end_worker(inc, job->dir, true, g->gen);
    }
    if (inc->opening > 0)
        return;
    check_dirs(inc);
    check_group(g);
}

static void open_dirs(struct incarnation *inc)
{
    for (size_t i = 0; i < inc->n_dirs && !inc->dead; i++) {
        int r = inc_start_worker(inc, (int)i);
        if (r < 0) {
            refuse(inc, -r,
                    g_strdup_printf("cannot start a thread for log dir %s: %s", inc->dirs[i].path, g_strerror(-r)));
            return;
        }
        struct disk_job *job = disk_job_new(JOB_OPEN);
        job->use_topic_ids = broker_config_ibp_at_least(inc->config, 2, 8, 0);
        job->adopt = full_logs_adopt(inc->engine->config.full_logs);
        inc->opening++;
        inc_submit_job(inc, (int)i, job, opened, inc->group->gen);
    }
}

void startup_part_ended(struct hosted_broker *h)
{
    struct incarnation *inc = h->now;

    if (!inc || !inc->group || inc->group->stage != GROUP_OPEN || h->old_parts > 0 || inc->opening > 0 || inc->ready ||
            inc->dirs[0].worker)
        return;
    struct start_group *g = inc->group;
    open_dirs(inc);
    check_group(g);
}

static void open_stage(struct start_group *g)
{
    struct engine *e = g->engine;

    g->stage = GROUP_OPEN;
    g->deadline_ms = monotonic_ms() + OPEN_PATIENCE_MS;
    g_free(e->cluster_id);
    e->cluster_id = registration_cluster_id(e);
    if (!e->cluster_id) {
        refuse_all(g, EINVAL, "/cluster/id does not contain a valid cluster id");
        group_end(g);
        return;
    }
    g_autoptr(GPtrArray) all = g_ptr_array_copy(g->incs, NULL, NULL);
    for (guint i = 0; i < all->len; i++) {
        struct incarnation *inc = g_ptr_array_index(all, i);
        if (inc->broker->old_parts == 0) /* else startup_part_ended() opens them */
            open_dirs(inc);
    }
    check_group(g);
}

/* A worker that has much to look at shows that it is alive, and gets more time. */
static int64_t deadline_of(const struct start_group *g)
{
    int64_t deadline = g->deadline_ms;

    for (guint i = 0; i < g->incs->len; i++) {
        const struct incarnation *inc = g_ptr_array_index(g->incs, i);
        for (size_t k = 0; !inc->ready && k < inc->n_dirs; k++)
            if (inc->dirs[k].worker)
                deadline = MAX(deadline, disk_worker_alive_ms(inc->dirs[k].worker) + OPEN_PATIENCE_MS);
    }
    return deadline;
}

int64_t startup_tick(struct engine *e, int64_t now)
{
    int64_t next = -1;

    for (guint i = 0; i < e->groups->len; i++) {
        struct start_group *g = g_ptr_array_index(e->groups, i);
        if (g->stage != GROUP_OPEN)
            continue;
        int64_t deadline = deadline_of(g);
        if (now < deadline && !all_ready(g)) { /* all are ready if the last one to wait for was stopped */
            next = next < 0 ? deadline : MIN(next, deadline);
            continue;
        }
        g_autoptr(GPtrArray) all = g_ptr_array_copy(g->incs, NULL, NULL);
        for (guint k = 0; k < all->len; k++) {
            struct incarnation *inc = g_ptr_array_index(all, k);
            if (!inc->ready)
                refuse(inc, ETIMEDOUT, g_strdup_printf("a log dir is not responding (%s ...)", inc->dirs[0].path));
        }
        check_group(g);
        return now; /* check_group() may have changed the list of groups */
    }
    return next;
}

/* ---- ids ---- */

static void ids_done(struct engine_txn *t)
{
    struct start_group *g = t->arg;
    const struct txn *txn = t->txn;
    size_t op = 0;

    if (txn->rc != ZOK) {
        g_autofree char *why = g_strdup_printf("cannot generate a broker id: %s", zerr_name(txn->rc));
        refuse_all(g, zerr_errno(txn->rc), why);
        group_end(g);
        return;
    }
    for (guint i = 0; i < g->incs->len && op < txn->n_ops; i++) {
        struct incarnation *inc = g_ptr_array_index(g->incs, i);
        if (inc->broker->id < 0)
            hosted_set_id(inc->broker, txn->ops[op++].stat.version + inc->config->reserved_broker_max_id);
    }
    pass_stage(g);
}

/* KafkaZkClient.generateBrokerId: each write of /brokers/seqid makes a number. */
static void ids_stage(struct start_group *g)
{
    struct txn *txn = txn_new(TXN_INTERNAL);

    g->stage = GROUP_IDS;
    for (guint i = 0; i < g->incs->len; i++)
        if (((struct incarnation *)g_ptr_array_index(g->incs, i))->broker->id < 0)
            txn_set(txn, "/brokers/seqid", bytes_new("", 0), -1);
    if (txn->n_ops > 0) {
        engine_submit(g->engine, txn, 0, g->gen, ids_done, g);
    } else {
        txn_free(txn);
        pass_stage(g);
    }
}

/* ---- the controller ---- */

struct pass {
    struct engine_msg msg; /* first */
    struct start_group *group;
};

static void handle_passed(struct engine *e, struct engine_msg *m)
{
    e->txns--;
    register_stage(((struct pass *)m)->group);
}

/* Controller thread. */
static void passed(void *arg)
{
    struct pass *p = arg;

    engine_post(p->group->engine, &p->msg, p->group->gen);
}

/* Waits until the controller has dealt with all that it has seen so far. So a controller that learns of a broker's
 * death (or is elected because of it) is done with that before the broker is there again. In Kafka a broker takes
 * seconds to start, and an election less. */
static void pass_stage(struct start_group *g)
{
    struct pass *p = engine_msg_new(sizeof *p, handle_passed, NULL);

    p->group = g;
    g->stage = GROUP_PASS;
    g->engine->txns++;
    controller_thread_pass(g->engine->config.controller, g->gen, passed, p);
}

/* ---- registration ---- */

static gint compare_ids(gconstpointer pa, gconstpointer pb)
{
    const struct incarnation *a = *(struct incarnation *const *)pa, *b = *(struct incarnation *const *)pb;

    return (a->broker->id > b->broker->id) - (a->broker->id < b->broker->id);
}

/* Opens its session and its listeners. False: it is refused, and has left the group. */
static bool prepare(struct incarnation *inc)
{
    struct broker_config *config = inc->config;
    int32_t other = registration_find_clash(inc);

    if (other >= 0) {
        refuse(inc, EADDRINUSE, g_strdup_printf("its listeners are already used by broker %d", other));
        return false;
    }
    config->broker_id = inc->broker->id;
    inc->session = store_session_open(inc->engine->config.store);
    full_logs_hosted(inc->engine->config.full_logs, inc->broker->id, inc->paths, inc->n_dirs);
    inc->endpoints = clients_open(inc, broker_config_value(config, "listeners"),
            broker_config_value(config, "listener.security.protocol.map"), config->endpoints, config->n_endpoints,
            &inc->n_endpoints);
    return true;
}

/* The member that an operation registers. NULL: it was stopped meanwhile, and its session has ended. */
static struct incarnation *member_of(struct start_group *g, const struct op *op)
{
    for (guint i = 0; i < g->incs->len; i++) {
        struct incarnation *inc = g_ptr_array_index(g->incs, i);
        g_autofree char *path = g_strdup_printf("/brokers/ids/%d", inc->broker->id);
        if (strcmp(path, op->path) == 0)
            return inc;
    }
    return NULL;
}

static void registered(struct start_group *g, const struct txn *txn)
{
    g_autoptr(GPtrArray) all = g_ptr_array_new();

    for (size_t i = 0; i < txn->n_ops; i++) {
        struct incarnation *inc = txn->ops[i].type == OP_SET ? member_of(g, &txn->ops[i]) : NULL;
        if (!inc)
            continue;
        inc->epoch = txn->ops[i].stat.czxid;
        g_ptr_array_add(all, inc_ref(inc));
    }
    for (guint i = 0; i < all->len; i++) { /* each can take requests before any of them sends one */
        struct incarnation *inc = g_ptr_array_index(all, i);
        inc_registered(inc, g->gen);
        if (inc->core)
            broker_pause_replication(inc->core, inc->broker->replication_paused, g->gen);
    }
    for (guint i = 0; i < all->len; i++) {
        struct incarnation *inc = g_ptr_array_index(all, i);
        inc_empty_early(inc, /* deliver= */ true);
        if (!inc->dead) {
            inc->candidate = true;
            controller_thread_candidate(g->engine->config.controller, inc->broker->id, inc->session, inc->config,
                    &inc->unclean_default, g->gen);
            waiters_answer(&inc->broker->starters, 0);
        }
        inc_unref(inc);
    }
    group_end(g);
}

static void register_done(struct engine_txn *t)
{
    struct start_group *g = t->arg;
    const struct txn *txn = t->txn;
    const struct op *failed = NULL;

    if (txn->rc == ZOK) {
        registered(g, txn);
        return;
    }
    for (size_t i = 0; i < txn->n_ops && !failed; i++)
        if (txn->ops[i].rc != ZOK && txn->ops[i].rc != ZRUNTIMEINCONSISTENCY)
            failed = &txn->ops[i];
    struct incarnation *inc = failed ? member_of(g, failed) : NULL;
    if (inc && txn->rc == ZNODEEXISTS) {
        refuse(inc, EEXIST, g_strdup_printf("id %d is already registered", inc->broker->id));
    } else if (!failed || inc) {
        g_autofree char *why = g_strdup_printf("cannot register the broker: %s", zerr_name(txn->rc));
        refuse_all(g, zerr_errno(txn->rc), why);
    }
    register_stage(g);
}

/* Creates each node with null data and then sets the registration, so that its data version is 1, as Kafka's is. */
static void register_stage(struct start_group *g)
{
    struct txn *txn;

    g->stage = GROUP_REGISTER;
    g_ptr_array_sort(g->incs, compare_ids);
    for (guint i = 0; i < g->incs->len;) {
        struct incarnation *inc = g_ptr_array_index(g->incs, i);
        if (inc->session || prepare(inc)) /* it has a session if another member failed to register */
            i++;
    }
    if (g->incs->len == 0) {
        group_end(g);
        return;
    }
    g_assert(store_is_embedded(g->engine->config.store)); /* it registers several sessions at once */
    txn = txn_new(TXN_INTERNAL);
    txn->makes_room = true; /* on a full disk, too: topics are deleted by brokers */
    for (guint i = 0; i < g->incs->len; i++) {
        struct incarnation *inc = g_ptr_array_index(g->incs, i);
        g_autofree char *path = g_strdup_printf("/brokers/ids/%d", inc->broker->id);
        size_t op = txn_create(txn, path, NULL, CREATE_EPHEMERAL);
        txn->ops[op].owner = inc->session;
        txn_set(txn, path, registration_encode(inc->config, inc->endpoints, inc->n_endpoints), 0);
    }
    engine_submit(g->engine, txn, 0, g->gen, register_done, g);
}

/* ---- the beginning ---- */

void startup_begin(struct engine *e, GPtrArray *brokers, gen_t gen)
{
    struct start_group *g = g_new0(struct start_group, 1);

    g->engine = e;
    g->gen = gen;
    g->incs = g_ptr_array_new();
    settle_hold(e->config.settle, gen);
    g_ptr_array_add(e->groups, g);
    for (guint i = 0; i < brokers->len; i++) {
        struct hosted_broker *h = g_ptr_array_index(brokers, i);
        struct incarnation *inc = inc_new(h);
        inc->group = g;
        g_ptr_array_add(g->incs, inc_ref(inc));
        hosted_set_state(h, HOSTED_STARTING);
    }
    roots_stage(g);
}

void startup_free_groups(struct engine *e)
{
    while (e->groups->len > 0)
        group_end(g_ptr_array_index(e->groups, 0));
}
