/* Adds the files that only real brokers can fill to the controller's part of `.state`. */
#include <string.h>
#include "controller/admin/lookup.h"
#include "controller/remote/remote_core.h"
#include "fs/tree/path.h"

static const struct topic_file {
    const char *name;
    void (*read)(struct remote *r, struct state_question *q, const char *topic);
} topic_files[] = {{"groups", topic_groups_read}, {"size", topic_size_read}};

struct topic_listing {
    struct state_question tree; /* first */
    struct state_question *asker;
};

static void add_topic_files(struct state_question *q, const struct state_answer *a)
{
    g_autofree struct topic_listing *l = (struct topic_listing *)q;
    if (a->err != 0) {
        state_answer_error(l->asker, a->err);
        return;
    }
    size_t n = a->len + G_N_ELEMENTS(topic_files);
    g_autofree struct state_entry *entries = g_new(struct state_entry, n);
    for (size_t k = 0; k < n; k++)
        entries[k] = k < a->len ? a->entries[k] : (struct state_entry){topic_files[k - a->len].name, STATE_FILE};
    state_answer_list(l->asker, entries, n);
}

static void ask_topic(struct remote *r, struct state_question *q, const char *topic)
{
    size_t depth = path_depth(q->path);
    for (size_t k = 0; depth == 4 && k < G_N_ELEMENTS(topic_files); k++)
        if (strcmp(path_name(q->path), topic_files[k].name) == 0) {
            if (state_wants_content(q, STATE_FILE))
                topic_files[k].read(r, q, topic);
            return;
        }
    if (depth == 3 && q->query == STATE_LIST) {
        struct topic_listing *l = g_new(struct topic_listing, 1);
        *l = (struct topic_listing){{.query = q->query, .path = q->path, .gen = q->gen, .answer = add_topic_files}, q};
        r->tree.ask(r->tree.ctx, &l->tree);
    } else if (depth == 4 && q->query == STATE_READ && strcmp(path_name(q->path), "deletion") == 0) {
        topic_deletion_read(r, q, topic);
    } else {
        r->tree.ask(r->tree.ctx, q);
    }
}

static void ask(void *ctx, struct state_question *q)
{
    struct remote *r = ctx;
    g_autofree char *topic = path_is_under(q->path, "/.state/topics") ? path_component(q->path, 2) : NULL;
    if (topic && lookup_topic_exists(r->config.mirror, topic))
        ask_topic(r, q, topic);
    else if (path_is_under(q->path, "/.state/groups"))
        groups_ask(r, q);
    else if (strcmp(q->path, "/.state/bootstrap") != 0)
        r->tree.ask(r->tree.ctx, q);
    else if (state_wants_content(q, STATE_FILE))
        bootstrap_read(r, q);
}

static void retry_deletion(void *ctx, const char *topic, gen_t gen)
{
    struct remote *r = ctx;
    r->tree.retry_deletion(r->tree.ctx, topic, gen);
}

struct controller_port remote_controller_port(struct remote *r, struct controller_port tree)
{
    r->tree = tree;
    return (struct controller_port){.ctx = r, .ask = ask, .retry_deletion = retry_deletion};
}
