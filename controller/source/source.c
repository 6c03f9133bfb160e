#include "controller/source/source.h"

#include <errno.h>
#include "controller/source/bootstrap.h"
#include "controller/source/directory.h"
#include "controller/source/ensemble.h"
#include "controller/source/observed.h"
#include "fs/base/explain.h"
#include "fs/store/tree_text.h"

/* Probed in this order. The last one takes any name. */
static const struct source_kind *const kinds[] = {
        &bootstrap_kind, &ensemble_kind, &kraft_kind, &saved_kind, &directory_kind};

int source_find(const struct source_options *o, struct source *ret, char **ret_why)
{
    *ret = (struct source){.options = *o};
    for (size_t i = 0; i < G_N_ELEMENTS(kinds) && !ret->name; i++) {
        ret->kind = kinds[i];
        ret->name = kinds[i]->probe(o);
    }
    ret->can = ret->kind->can;
    ret->can.writable &= !o->read_only && (o->write || !ret->can.live);
    ret->can.hosts_brokers &= ret->can.writable;
    ret->cluster_dir = ret->can.hosts_brokers ? ret->name : NULL;
    if (!ret->can.polled && (o->cluster_id || o->refresh_ms >= 0))
        return explain(-EINVAL, ret_why, "-o %s applies only to kafka://", o->cluster_id ? "cluster_id" : "refresh");
    return ret->kind->check(ret, ret_why);
}

void source_clear(struct source *s)
{
    if (s->state)
        s->kind->free(s->state);
    g_free(s->name);
    *s = (struct source){0};
}

/* ---- mounted ---- */

int source_open(struct source *s, const struct source_mount *mount, const struct store_config *config, char **ret_why)
{
    int rc = s->kind->open(s, mount, config, ret_why);
    if (rc == 0)
        rc = store_load(s->store, mirror_load, mount->mirror, ret_why);
    if (rc == 0 && s->kind->loaded)
        s->kind->loaded(s);
    return rc;
}

void source_close(struct source *s)
{
    if (s->state && s->kind->stop)
        s->kind->stop(s->state);
    if (s->store)
        store_close(s->store);
}

gen_t source_feed(struct source *s, const struct commit *commit)
{
    return s->kind->feed ? s->kind->feed(s->state, commit) : 0;
}

void source_connection(struct source *s, enum store_state state, const char *why)
{
    if (s->kind->connection)
        s->kind->connection(s->state, state, why);
}

char *source_status(void *source)
{
    const struct source *s = source;
    return s->kind->status(s);
}

/* ---- offline ---- */

int source_read(const struct source *s, const struct source_reader *reader, char **ret_why)
{
    return s->kind->read(s, reader, ret_why);
}

int source_dump(const struct source *s, char **ret_why)
{
    if (s->kind->dump)
        return s->kind->dump(s, ret_why);
    struct tree_text *text = tree_text_new();
    int rc = source_read(s, &(struct source_reader){.visit = tree_text_add, .arg = text}, ret_why);
    int written = rc == 0 || rc == -EUCLEAN ? tree_text_print(text, stdout) : 0;
    if (written < 0) {
        g_free(*ret_why);
        *ret_why = g_strdup("the text cannot be written");
        rc = written;
    }
    tree_text_free(text);
    return rc;
}

int source_load(const struct source *s, char **ret_why)
{
    return s->kind->load(s, ret_why);
}
