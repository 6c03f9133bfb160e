#include "controller/mount/namespace/policy.h"
#include <errno.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/random.h>
#include "controller/admin/topics/awaited_deletions.h"
#include "controller/admin/topics/bare_topics.h"
#include "controller/admin/confirm/confirm.h"
#include "controller/admin/confirm/held_writes.h"
#include "controller/admin/topics/inherited_config.h"
#include "controller/admin/last_reads.h"
#include "controller/admin/old_kafka.h"
#include "controller/admin/reassign/mover/mover.h"
#include "controller/admin/topics/topics.h"
#include "controller/admin/undo_script.h"
#include "controller/mount/namespace/actions.h"
#include "controller/mount/namespace/admin_actions.h"
#include "controller/mount/namespace/config_text.h"
#include "controller/mount/namespace/password_text.h"
#include "controller/mount/namespace/schema.h"
#include "controller/mount/namespace/written_text.h"
#include "controller/mount/state/advice.h"
#include "controller/mount/state/state.h"
#include "fs/base/clock.h"
#include "fs/base/memory_limit.h"

#define UNDO_BYTES (16u << 20)

struct kafka_policy {
    struct policy table; /* first: the table is the object */
    struct actions actions;
    struct state *state;
    atomic_ullong seed;
};

/* SplitMix64: one atomic addition gives each caller its own number. */
static uint32_t next_random(void *ctx)
{
    struct kafka_policy *p = ctx;
    uint64_t z = atomic_fetch_add(&p->seed, 0x9E3779B97F4A7C15u);
    z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9u;
    z = (z ^ (z >> 27)) * 0x94D049BB133111EBu;
    return (uint32_t)((z ^ (z >> 31)) >> 32);
}

/* A tool that visits directories before files begins with /admin, where it must not reach a reassignment plan. */
static const char *const sentinels[] = {"/controller_epoch", "/admin", "/admin/delete_topics", NULL};

/* A row has each flag that its path can have. This leaves those that hold in this mount. */
static struct path_traits describe(void *ctx, const char *path)
{
    const struct kafka_policy *p = ctx;
    const struct admin *a = &p->actions.admin;
    const struct path_row *row = path_row_of(path);
    unsigned flags = row->flags;
    if (!schema_is_kept(row, path))
        flags &= ~PATH_KEPT;
    if (path_is_sequential_prefix(row, path))
        flags |= PATH_SEQUENTIAL;
    if (!(flags & PATH_NOT_KAFKAS) || (a->guard && path_depth(path) == 1))
        flags |= PATH_MANAGED;
    if (flags & PATH_ENTITY)
        flags |= PATH_SETTINGS;
    if (row->operations.remove == plan_cancellation)
        flags |= PATH_CANCELS;
    if (!a->decisions.applies_live_rules)
        flags &= ~PATH_ENTITY;
    if (row->area != AREA_NONE) /* Even on a hosted cluster, a check can ask the brokers' thread. */
        flags |= PATH_BLOCKS;
    if (!admin_kind(a).polled)
        flags &= ~PATH_NEEDS_NAME_IN_USE;
    if (!admin_kind(a).writable || (row->is_offered && !row->is_offered(a)))
        flags &= ~(PATH_BLOCKS | PATH_PLANNED | PATH_TAKES_LINES);
    return (struct path_traits){flags, row->format, row->finished_batch, row->state.why_malformed};
}

/* A topic may be called orders.bak. Its config, ACLs and delete marker have the same name. */
static bool names_topic(struct mirror *mirror, const char *path)
{
    const struct path_row *row = path_row_of(path);
    g_autofree char *parent = path_parent(path), *topic = path_join("/brokers/topics", path_name(path));
    bool is_topic_acl = row->check_in == check_acl && strcmp(path_name(parent), "Topic") == 0;
    return ((row->flags & PATH_NAMED_BY_TOPIC) || is_topic_acl) && mirror_exists(mirror, topic);
}

static uint64_t topic_of(struct mirror *mirror, const char *path)
{
    if (!(path_row_of(path)->flags & PATH_NAMED_BY_TOPIC))
        return 0;
    g_autofree char *topic_path = path_join("/brokers/topics", path_name(path));
    mirror_rdlock(mirror);
    const struct znode *topic = mirror_find(mirror, topic_path);
    uint64_t ino = topic ? znode_ino(topic) : 0;
    mirror_unlock(mirror);
    return ino;
}

static int check_lines(
        void *ctx, const char *path, const char *text, size_t len, GHashTable *keys, bool ended, char **ret_reason)
{
    struct kafka_policy *p = ctx;
    struct bytes *stored = NULL;
    mirror_get(p->actions.admin.mirror, path, &stored, NULL);
    int err = config_text_check_lines(&p->actions.admin.dialect, path, stored, admin_kind(&p->actions.admin).polled,
            text, len, keys, ended, ret_reason);
    bytes_unref(stored);
    return err;
}

static void plan(void *ctx, const struct request *request, struct plan *ret)
{
    struct kafka_policy *p = ctx;
    actions_plan(&p->actions, request, ret);
}

static bool is_secret(void *ctx, const char *path)
{
    return path_has(path, PATH_SECRET);
}

static void plan_with(void *ctx, const struct request *request, struct review *review, struct plan *ret)
{
    struct kafka_policy *p = ctx;
    actions_plan_reviewed(&p->actions, request, review, ret);
}

static void plan_or_hold(void *ctx, const struct request *request, struct plan *ret)
{
    struct kafka_policy *p = ctx;
    confirm_plan(&p->actions.admin, &(struct request_planner){p, plan_with, is_secret}, request, ret);
}

/* A held write also ages while the machine sleeps. */
static int64_t held_clock_ms(void *unused)
{
    return boot_time_ms();
}

static void install_confirm(struct kafka_policy *p, enum confirm_mode mode)
{
    struct admin *a = &p->actions.admin;
    a->confirm = mode;
    a->held = held_writes_new(&(struct held_config){p, held_clock_ms, next_random});
    a->prepared_configs = prepared_configs_new();
    p->table.plan = plan_or_hold;
    p->table.holds_writes = true;
}

/* The kernel's read-only flag can be remounted away, and requests do not go through the store. */
static void refuse_all(void *ctx, const struct request *request, struct plan *ret)
{
    plan_refuse(ret, EROFS, "the source was opened read-only");
}

static void ask(void *ctx, struct state_question *q)
{
    struct kafka_policy *p = ctx;
    state_ask(p->state, q);
}

static void write_was_lost(void *ctx, const char *path, const char *why)
{
    struct kafka_policy *p = ctx;
    state_note_lost_write(p->state, path, why);
}

static void private_file_changed(void *ctx, uint64_t ino, const char *path)
{
    state_note_private_file(((struct kafka_policy *)ctx)->state, ino, path);
}

static void was_read(void *ctx, const char *path)
{
    struct kafka_policy *p = ctx;
    state_note_read(p->state, path);
}

static void data_was_read(void *ctx, const char *path, struct bytes *data)
{
    struct kafka_policy *p = ctx;
    last_reads_note(p->actions.admin.last_reads, path, data);
}

static const char *unsupported_advice(void *ctx, const char *path)
{
    const struct kafka_policy *p = ctx;
    return old_kafka_advice_for_path(&p->actions.admin, path);
}

static char *why_still_there(void *ctx, const char *path)
{
    const struct admin *a = &((struct kafka_policy *)ctx)->actions.admin;
    const char *topic = path_child_of(path, "/brokers/topics");
    g_autofree char *why = topic ? topic_why_name_is_not_free(a, topic) : NULL;
    return why && admin_kind(a).hosted_brokers ? g_steal_pointer(&why) : NULL;
}

static uint64_t settling(void *ctx)
{
    struct kafka_policy *p = ctx;
    const struct brokers_port *brokers = &p->actions.admin.brokers;
    if (brokers->look)
        brokers->look(brokers->ctx);
    return mover_settling(p->actions.admin.mover);
}

static int settled(void *ctx, uint64_t at_open)
{
    const struct kafka_policy *p = ctx;
    bare_topics_warn(p->actions.admin.bare_topics);
    return mover_settled(p->actions.admin.mover, at_open);
}

struct policy *kafka_policy_new(const struct kafka_policy_config *config)
{
    struct kafka_policy *p = g_new0(struct kafka_policy, 1);
    const struct cluster_kind kind = config->readers->config.source.kind;
    p->table = (struct policy){
            .ctx = p,
            .guard = config->guard,
            .guards_moves = config->guards_moves,
            .asks_recursion = config->decisions.applies_live_rules,
            .sentinels = sentinels,
            .describe = describe,
            .name_in_use = names_topic,
            .topic_of = topic_of,
            .has_settings = actions_has_settings,
            .may_write = actions_may_write,
            .why_needed = schema_why_needed,
            .check_lines = check_lines,
            .needs_batches = password_is_in,
            .unsupported_advice = unsupported_advice,
            .why_still_there = why_still_there,
            .why_refused = written_text_why_refused,
            .plan = kind.writable ? plan : refuse_all,
            .settling = settling,
            .settled = settled,
            .why_fixed = state_why_fixed,
            .ask = ask,
            .write_was_lost = write_was_lost,
            .private_file_changed = private_file_changed,
            .was_read = was_read,
    };
    p->actions = (struct actions){
            .admin = {.mirror = config->mirror,
                    .dialect = dialect_of(config->mirror),
                    .topics = topic_index_new(config->mirror),
                    .brokers = config->brokers,
                    .readers = config->readers,
                    .executor = config->executor,
                    .random = next_random,
                    .random_ctx = p,
                    .events = config->events,
                    .errors = config->errors,
                    .faults = config->faults,
                    .undo = config->decisions.records_undo ? undo_script_new(UNDO_BYTES) : NULL,
                    .decisions = config->decisions,
                    .guard = config->guard},
            .controller = config->controller,
    };
    p->actions.admin.mover = mover_new(
            &(struct mover_config){&p->actions.admin, config->store, config->settle, config->covered, config->ctx});
    p->actions.admin.bare_topics = bare_topics_new(config->mirror, config->errors, kind);
    if (kind.remote_brokers) { /* a hosted controller has its own view of the topics */
        p->table.backed_dirs.tree = "/brokers/topics";
        p->table.backed_dirs.state = "/.state/topics";
    }
    if (config->decisions.warns && kind.writable) {
        p->actions.admin.last_reads = last_reads_new(config->mirror, boot_time_ms);
        if (kind.polled)
            p->table.data_was_read = data_was_read;
    }
    if (kind.hosted_brokers)
        p->actions.admin.memory_limit = memory_limit;
    if (config->waits)
        p->actions.admin.deletions = awaited_deletions_new(&p->actions.admin, config->settle);
    p->state = state_new(&(struct state_config){
            .admin = &p->actions.admin, .controller = config->controller, .health = config->health});
    if (config->confirm != CONFIRM_NONE && kind.writable)
        install_confirm(p, config->confirm);
    uint64_t seed;
    if (getentropy(&seed, sizeof(seed)) != 0)
        seed = (uint64_t)g_get_real_time();
    atomic_init(&p->seed, seed);
    return &p->table;
}

void kafka_policy_free(struct policy *table)
{
    if (table) {
        struct kafka_policy *p = (struct kafka_policy *)table;
        state_free(p->state);
        awaited_deletions_free(p->actions.admin.deletions);
        mover_free(p->actions.admin.mover);
        bare_topics_free(p->actions.admin.bare_topics);
        last_reads_free(p->actions.admin.last_reads);
        topic_index_free(p->actions.admin.topics);
        undo_script_free(p->actions.admin.undo);
        held_writes_free(p->actions.admin.held);
        prepared_configs_free(p->actions.admin.prepared_configs);
        g_free(p);
    }
}

const struct admin *kafka_policy_admin(const struct policy *table)
{
    return &((const struct kafka_policy *)table)->actions.admin;
}

void kafka_policy_list_lost_writes(const struct policy *table, GString *out)
{
    state_list_lost_writes(((const struct kafka_policy *)table)->state, out);
}

/* What the mount remembers about a topic's config would otherwise pile up, and apply to a new topic of that name. */
static void forget_deleted_topics(const struct admin *a, const struct commit *commit)
{
    for (size_t i = 0; i < commit->n_changes; i++) {
        const struct change *c = &commit->changes[i];
        const char *topic = c->type == NODE_DELETED ? path_child_of(c->path, "/brokers/topics") : NULL;
        g_autofree char *config = topic ? path_join("/config/topics", topic) : NULL;
        if (config && a->undo)
            undo_script_forget_config(a->undo, config);
        if (config) {
            last_reads_forget(a->last_reads, config);
            bare_topics_unlist(a->bare_topics, topic);
        }
    }
}

void kafka_policy_feed(struct policy *table, const struct commit *commit)
{
    struct kafka_policy *p = (struct kafka_policy *)table;
    topic_index_feed(p->actions.admin.topics, commit);
    last_reads_feed(p->actions.admin.last_reads, commit);
    forget_deleted_topics(&p->actions.admin, commit);
    mover_feed(p->actions.admin.mover, commit);
}

void kafka_policy_ready(struct policy *table)
{
    struct kafka_policy *p = (struct kafka_policy *)table;
    state_ready(p->state);
}
