#include "controller/program/source/source.h"

#include <errno.h>
#include <stdio.h>
#include "controller/remote/client/client.h"
#include "controller/program/source/bootstrap.h"
#include "controller/program/source/chroot.h"
#include "controller/program/source/directory.h"
#include "controller/program/source/ensemble.h"
#include "controller/program/source/observed.h"
#include "fs/base/explain.h"

/* Probed in this order. The last one takes any name. */
static const struct source_ops *const sources[] = {
        &bootstrap_source_ops, &ensemble_source_ops, &kraft_source_ops, &saved_source_ops, &directory_source_ops};

/* A running cluster and a KRaft log are one cluster by nature. */
static bool may_have_chroots(const struct source *s)
{
    return !s->kind.remote_brokers;
}

static bool is_cluster(enum chroot_result result)
{
    return result == CHROOT_CLUSTER || result == CHROOT_UNUSED;
}

int source_find(const struct source_options *o, struct source *ret, char **ret_why)
{
    *ret = (struct source){.options = *o};
    for (size_t i = 0; i < G_N_ELEMENTS(sources) && !ret->name; i++) {
        ret->ops = sources[i];
        ret->name = sources[i]->probe(o);
    }
    ret->kind = ret->ops->kind;
    ret->kind.writable &= !o->read_only && (o->write || !ret->kind.live);
    ret->kind.hosted_brokers &= ret->kind.writable;
    ret->cluster_dir = ret->kind.hosted_brokers ? ret->name : NULL;
    if (!ret->kind.polled && (o->cluster_id || o->refresh_ms >= 0))
        return explain(-EINVAL, ret_why, "-o %s applies only to kafka://", o->cluster_id ? "cluster_id" : "refresh");
    if (o->noautocreate && !ret->kind.is_cluster_dir)
        return explain(-EINVAL, ret_why, "-o noautocreate applies only to a cluster directory");
    if (o->chroot && !may_have_chroots(ret))
        return explain(-EINVAL, ret_why,
                "--chroot applies only to saved ZooKeeper data, dumps and cluster directories; for a running ensemble, "
                "use zk://HOST:PORT/CHROOT");
    int rc = ret->ops->complete ? ret->ops->complete(ret, ret_why) : 0;
    return rc < 0 ? rc : ret->ops->check(ret, ret_why);
}

int source_client_new(const struct source *s, struct client **ret, char **ret_why)
{
    const struct client_config config = {.command_config = s->options.command_config,
            .listener = s->options.listener,
            .token_command = s->options.token_command,
            .settings = s->client_settings,
            .detour = s->options.detour,
            .polls_once = s->scope != NULL};
    return s->kind.remote_brokers ? client_new(&config, ret, ret_why) : 0;
}

void source_clear(struct source *s)
{
    if (s->state)
        s->ops->free(s->state);
    g_clear_pointer(&s->client_settings, g_hash_table_unref);
    g_free(s->name);
    g_free(s->origin);
    *s = (struct source){0};
}

/* ---- mounted ---- */

/* A tree without one clear cluster is mounted as it is, with a line in `.state/errors`. */
static int load_cluster(struct source *s, const struct source_mount *mount, char **ret_why)
{
    g_autofree char *text = NULL;
    struct chroot_filter *filter = chroot_filter_new(s->options.chroot, mirror_load, mount->mirror);
    int rc = store_load(s->store, chroot_filter_add, filter, ret_why);
    enum chroot_result result = chroot_filter_finish(filter, &text);
    chroot_filter_free(filter);
    if (rc == 0 && result == CHROOT_ABSENT)
        return explain(-ENOENT, ret_why, "%s: %s", s->name, text);
    if (rc == 0 && text)
        journal_error(
                mount->errors, 0, "/", "%s: %s%s", s->name, text, is_cluster(result) ? "" : "; showing the whole tree");
    return rc;
}

int source_open(struct source *s, const struct source_mount *mount, const struct store_config *config, char **ret_why)
{
    s->errors = mount->errors;
    int rc = s->ops->open(s, mount, config, ret_why);
    if (rc == 0 && s->ops->load_mirror)
        rc = s->ops->load_mirror(s, mount, ret_why);
    else if (rc == 0 && may_have_chroots(s))
        rc = load_cluster(s, mount, ret_why);
    else if (rc == 0)
        rc = store_load(s->store, mirror_load, mount->mirror, ret_why);
    return rc;
}

void source_close(struct source *s)
{
    if (s->state && s->ops->stop)
        s->ops->stop(s->state);
    if (s->store)
        store_close(s->store);
}

gen_t source_feed(struct source *s, const struct commit *commit)
{
    return s->ops->feed ? s->ops->feed(s->state, commit) : 0;
}

void source_connection(struct source *s, enum store_state state, const char *why)
{
    if (s->ops->connection)
        s->ops->connection(s->state, state, why);
}

static char *status(void *source)
{
    const struct source *s = source;
    return s->ops->status(s);
}

static struct source_health health(void *source)
{
    const struct source *s = source;
    return s->ops->health ? s->ops->health(s) : (struct source_health){.up = true};
}

static int probe_store(void *source, char **ret_why)
{
    const struct source *s = source;
    return store_probe(s->store, ret_why);
}

static int inspect_store(void *source, store_fault *fault, void *arg, char **ret_why)
{
    const struct source *s = source;
    return store_inspect(s->store, fault, arg, ret_why);
}

struct source_port source_port(struct source *s, const char *label)
{
    return (struct source_port){.ctx = s,
            .label = label,
            .status = status,
            .health = health,
            .probe_store = probe_store,
            .inspect_store = inspect_store,
            .incomplete = atomic_load(&s->incomplete),
            .kind = s->kind};
}

/* ---- offline ---- */

struct faults {
    const struct source_reader *reader;
    char *first;
};

static void note_fault(void *arg, const char *where, const char *what)
{
    struct faults *f = arg;
    if (!f->first)
        f->first = g_strdup_printf("%s: %s", where, what);
    if (f->reader->fault)
        f->reader->fault(f->reader->fault_arg, where, what);
}

/* Missing data may be why there is no cluster, so that reason stays. */
static int refuse_tree(const struct source *s, const char *text, char **why)
{
    g_autofree char *missing = g_steal_pointer(why);
    return explain(-ENOENT, why, "%s: %s%s%s", s->name, text, missing ? "; " : "", missing ? missing : "");
}

static int read_tree(const struct source *s, const struct source_reader *reader, bool needs_cluster, char **ret_why)
{
    if (!may_have_chroots(s))
        return s->ops->read(s, reader, ret_why);
    struct faults faults = {.reader = reader};
    struct chroot_filter *filter = chroot_filter_new(s->options.chroot, reader->visit, reader->arg);
    const struct source_reader filtered = {
            chroot_filter_add, filter, note_fault, &faults, reader->is_repeated, reader->is_mounted};
    int rc = s->ops->read(s, &filtered, ret_why);
    g_autofree char *fault = faults.first, *text = NULL;
    enum chroot_result result = chroot_filter_finish(filter, &text);
    chroot_filter_free(filter);
    if (rc == 0 && fault && !reader->fault)
        return explain(-EUCLEAN, ret_why, "%s: damaged: %s", s->name, fault);
    if (rc == 0 && s->ops->judge)
        result = s->ops->judge(s, result, &text);
    if ((rc < 0 && rc != -EUCLEAN) || fault || !text)
        return rc;
    if (result == CHROOT_ABSENT || (needs_cluster && !is_cluster(result)))
        return refuse_tree(s, text, ret_why);
    if (rc == 0 || is_cluster(result))
        fprintf(stderr, "kafkafs: %s: %s%s\n", s->name, text, is_cluster(result) ? "" : "; showing the whole tree");
    return rc;
}

int source_read(const struct source *s, const struct source_reader *reader, char **ret_why)
{
    return read_tree(s, reader, true, ret_why);
}

int source_dump(const struct source *s, node_visitor *visit, void *arg, char **ret_why)
{
    const struct source_reader reader = {.visit = visit, .arg = arg};
    return s->ops->dump && !s->options.chroot ? s->ops->dump(s, &reader, ret_why)
                                              : read_tree(s, &reader, false, ret_why);
}

int source_load(const struct source *s, char **ret_why)
{
    return s->ops->load(s, ret_why);
}
