#include "controller/program/source/observed.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "controller/brokers/engine/cluster_dir.h"
#include "controller/remote/kraft/kraft.h"
#include "controller/program/source/directory.h"
#include "fs/base/explain.h"
#include "fs/saved/saved.h"

static char *probe_files(const struct source_options *o, bool (*matches)(const char *path))
{
    g_autofree char *path = o->use == SOURCE_LOAD ? NULL : source_path(o->source);
    return path && !cluster_dir_has_store(path) && matches(path) ? g_steal_pointer(&path) : NULL;
}

static int check_read_only(const struct source_options *o, const char *what, char **ret_why)
{
    if (o->use != SOURCE_MOUNT || (!o->broker_files && !o->brokers && !o->adopt && !o->write))
        return 0;
    return explain(-EINVAL, ret_why,
            "%s: this is %s, which is read-only: -b, --brokers, -o adopt and -o write are not supported", o->source,
            what);
}

static void note_error(void *source, const char *text)
{
    journal_error(((struct source *)source)->errors, 0, "/", "%s", text);
}

static void note_incomplete(void *source, const char *text)
{
    atomic_store(&((struct source *)source)->incomplete, true);
    note_error(source, text);
}

/* The first is said, and how many more there are. */
struct missing {
    char *first;
    int n;
};

static void note_missing(void *ctx, const char *text)
{
    struct missing *m = ctx;
    if (m->n++ == 0)
        m->first = g_strdup(text);
}

static void print_note(void *ctx, const char *text)
{
    fprintf(stderr, "kafkafs: %s\n", text);
}

/* Reads and closes the store, which adds to `missing` meanwhile. */
static int read_store(
        struct store *store, const struct source_reader *reader, const struct missing *missing, char **ret_why)
{
    int rc = store_load(store, reader->visit, reader->arg, ret_why);
    store_close(store);
    if (rc != 0 || missing->n == 0)
        return rc;
    *ret_why = missing->n == 1 ? g_strdup(missing->first)
                               : g_strdup_printf("%s (and %d more)", missing->first, missing->n - 1);
    return -EUCLEAN;
}

/* ---- a KRaft metadata log ---- */

static char *probe_kraft(const struct source_options *o)
{
    return probe_files(o, kraft_is_source);
}

static int check_kraft(const struct source *s, char **ret_why)
{
    return check_read_only(&s->options, "the metadata log of a KRaft cluster", ret_why);
}

static int open_kraft(
        struct source *s, const struct source_mount *mount, const struct store_config *config, char **ret_why)
{
    const struct kraft_config kraft = {
            .source = s->name,
            .warn = note_incomplete,
            .ctx = s,
            .mirror = mount->mirror,
            .settle = mount->settle,
            .events = mount->events,
            .client = mount->client,
    };
    return store_open_kraft(&kraft, config, &s->store, ret_why);
}

static int read_kraft(const struct source *s, const struct source_reader *reader, char **ret_why)
{
    struct missing missing = {0};
    const struct kraft_config kraft = {.source = s->name, .warn = note_missing, .ctx = &missing};
    struct store *store;
    int rc = store_open_kraft(&kraft, &(struct store_config){0}, &store, ret_why);
    if (rc == 0)
        rc = read_store(store, reader, &missing, ret_why);
    g_free(missing.first);
    return rc;
}

static char *status_kraft(const struct source *s)
{
    return kraft_source(s->store);
}

static struct source_health health_kraft(const struct source *s)
{
    return kraft_health(s->store);
}

const struct source_ops kraft_source_ops = {
        .kind = {.remote_brokers = true},
        .probe = probe_kraft,
        .check = check_kraft,
        .open = open_kraft,
        .read = read_kraft,
        .status = status_kraft,
        .health = health_kraft,
};

/* ---- ZooKeeper's data, or a dump file ---- */

static char *probe_saved(const struct source_options *o)
{
    return probe_files(o, saved_is_source);
}

static int check_saved(const struct source *s, char **ret_why)
{
    bool directory = g_file_test(s->name, G_FILE_TEST_IS_DIR);
    return check_read_only(&s->options, directory ? "a ZooKeeper data directory" : "a dump or snapshot file", ret_why);
}

static int open_saved(
        struct source *s, const struct source_mount *mount, const struct store_config *config, char **ret_why)
{
    const struct saved_config saved = {.source = s->name, .warn = note_incomplete, .note = note_error, .ctx = s};
    return store_open_saved(&saved, &s->store, ret_why);
}

static int read_saved(const struct source *s, const struct source_reader *reader, char **ret_why)
{
    struct missing missing = {0};
    const struct saved_config saved = {.source = s->name, .warn = note_missing, .note = print_note, .ctx = &missing};
    struct store *store;
    int rc = store_open_saved(&saved, &store, ret_why);
    if (rc == 0)
        rc = read_store(store, reader, &missing, ret_why);
    g_free(missing.first);
    return rc;
}

static char *status_saved(const struct source *s)
{
    return saved_source(s->store);
}

static struct source_health health_saved(const struct source *s)
{
    return (struct source_health){.up = true, .age_ms = -1};
}

const struct source_ops saved_source_ops = {
        .probe = probe_saved,
        .check = check_saved,
        .open = open_saved,
        .read = read_saved,
        .status = status_saved,
        .health = health_saved,
};
