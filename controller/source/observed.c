#include "controller/source/observed.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "controller/kraft/kraft.h"
#include "fs/base/explain.h"
#include "fs/saved/saved.h"

bool observed_is_source(const char *source)
{
    return kraft_is_source(source) || saved_is_source(source);
}

bool observed_is_live(const char *source)
{
    return kraft_is_source(source);
}

char *(*observed_say(const char *source))(void *store)
{
    return kraft_is_source(source) ? kraft_source : saved_source;
}

int observed_check_options(const struct options *o, char **ret_why)
{
    if (o->command != COMMAND_MOUNT || (o->broker_files->len == 0 && o->brokers == 0 && !o->adopt && !o->write))
        return 0;
    const char *what = kraft_is_source(o->source)                   ? "the metadata log of a KRaft cluster"
                       : g_file_test(o->source, G_FILE_TEST_IS_DIR) ? "a ZooKeeper data directory"
                                                                    : "a tree that was saved";
    return explain(-EINVAL, ret_why,
            "%s: this is %s, which can only be looked at: it takes no -b, --brokers, -o adopt or -o write", o->source,
            what);
}

/* `mount`: NULL without one. `note` gets what is worth knowing, though nothing is missing. */
static int open_store(const char *source, const struct source_mount *mount, void (*warn)(void *ctx, const char *text),
        void (*note)(void *ctx, const char *text), void *ctx, const struct store_config *config, struct store **ret,
        char **ret_why)
{
    if (!kraft_is_source(source)) {
        const struct saved_config saved = {.source = source, .warn = warn, .note = note, .ctx = ctx};
        return store_open_saved(&saved, ret, ret_why);
    }
    struct kraft_config kraft = {.source = source, .warn = warn, .ctx = ctx};
    if (mount) {
        kraft.mirror = mount->mirror;
        kraft.settle = mount->settle;
        kraft.events = mount->events;
        kraft.client = mount->client;
    }
    return store_open_kraft(&kraft, config, ret, ret_why);
}

static void note_error(void *errors, const char *text)
{
    journal_error(errors, 0, "/", "%s", text);
}

int observed_open(const char *source, const struct source_mount *mount, const struct store_config *config,
        struct store **ret, char **ret_why)
{
    return open_store(source, mount, note_error, note_error, mount->errors, config, ret, ret_why);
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

int observed_load(const char *source, node_visitor *visit, void *arg, char **ret_why)
{
    struct missing missing = {0};
    const struct store_config config = {0};
    struct store *store;
    int rc = open_store(source, NULL, note_missing, print_note, &missing, &config, &store, ret_why);
    if (rc == 0) {
        rc = store_load(store, visit, arg, ret_why);
        store_close(store);
    }
    if (rc == 0 && missing.n > 0) {
        *ret_why = missing.n == 1 ? g_strdup(missing.first)
                                  : g_strdup_printf("%s (and %d more)", missing.first, missing.n - 1);
        rc = -EUCLEAN;
    }
    g_free(missing.first);
    return rc;
}
