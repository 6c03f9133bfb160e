#include "controller/namespace/state_view.h"
#include <errno.h>
#include <glib.h>
#include <string.h>
#include "controller/admin/undo_script.h"
#include "controller/namespace/reports.h"
#include "fs/tree/path.h"

static const char readme[] =
        "The state of the controller and the brokers. See `man 5 kafkafs`.\n"
        "\n"
        "settled                  read it to wait until earlier changes have taken effect\n"
        "errors                   reasons for failed operations, and warnings; newest last\n"
        "events                   state changes, one on each line; works with tail -f\n"
        "topics/T/deletion        whether topic T is being deleted, and what that waits for\n"
        "topics/T/P/              the state of partition P and its replicas\n"
        "topics/T/groups, size    live cluster: the groups that use T; its bytes on disk, all replicas\n"
        "groups/G/                live cluster: state, members, offsets and lag of consumer group G\n"
        "bootstrap                the addresses of the running brokers, for --bootstrap-server\n"
        "partitions/              lists of unavailable, under-replicated and moving partitions\n"
        "controller/              the controller's broker id, epoch and event queue\n"
        "brokers/B/               log dirs, metadata cache and effective configs\n"
        "brokers/B/replication    hosted broker: write paused to hold reassignments to B, running to finish them\n"
        "check                    problems in the metadata, and how to fix them\n"
        "plans/drain/B            a reassignment plan that moves all replicas off broker B\n"
        "undo                     live cluster or -o guard: a script that reverts this mount's changes\n"
        "source                   what is mounted, and whether it is reachable\n"
        "last                     live cluster: the last known tree, as a dump\n"
        "metrics                  Prometheus metrics\n";

/* Only hosted brokers have `default_int`, and a source without brokers has no `describe`. */
static bool has_real_brokers(const struct state_view *v)
{
    return v->brokers.describe && !v->brokers.default_int;
}

static bool is_offered(const struct state_view *v, const char *path)
{
    if (path_is_under(path, "/.state/groups"))
        return has_real_brokers(v);
    if (strcmp(path, "/.state/bootstrap") == 0)
        return v->brokers.describe != NULL;
    return v->undo || strcmp(path, "/.state/undo") != 0;
}

static void answer_top(const struct state_view *v, struct state_question *q)
{
    static const struct state_entry all[] = {{"README", STATE_FILE}, {"bootstrap", STATE_FILE},
            {"brokers", STATE_DIRECTORY}, {"check", STATE_FILE}, {"controller", STATE_DIRECTORY},
            {"groups", STATE_DIRECTORY}, {"metrics", STATE_FILE}, {"partitions", STATE_DIRECTORY},
            {"plans", STATE_DIRECTORY}, {"source", STATE_FILE}, {"topics", STATE_DIRECTORY}, {"undo", STATE_FILE}};
    if (!state_wants_content(q, STATE_DIRECTORY))
        return;
    struct state_entry entries[G_N_ELEMENTS(all)];
    size_t n = 0;
    for (size_t i = 0; i < G_N_ELEMENTS(all); i++) {
        g_autofree char *path = path_join("/.state", all[i].name);
        if (is_offered(v, path))
            entries[n++] = all[i];
    }
    state_answer_list(q, entries, n);
}

static void answer_readme(struct state_question *q)
{
    if (state_wants_content(q, STATE_FILE))
        state_answer_bytes(q, readme, strlen(readme));
}

static void answer_source(const struct state_view *v, struct state_question *q)
{
    if (!state_wants_content(q, STATE_FILE))
        return;
    g_autofree char *source = v->source ? v->source(v->source_ctx) : g_strdup("directory");
    g_autofree char *text = g_strconcat(source, "\n", NULL);
    state_answer_bytes(q, text, strlen(text));
}

static void answer_check(struct worker *check, struct state_question *q)
{
    if (state_wants_content(q, STATE_FILE))
        state_ask_worker(check, q);
}

static void answer_undo(const struct state_view *v, struct state_question *q)
{
    if (!state_wants_content(q, STATE_FILE))
        return;
    g_autofree char *text = undo_script_text(v->undo, v->mirror);
    state_answer_bytes(q, text, strlen(text));
}

void state_view_ask(struct state_view *v, struct state_question *q)
{
    const char *path = q->path;
    if (strcmp(path, "/.state") == 0)
        answer_top(v, q);
    else if (path_is_under(path, "/.state/brokers"))
        v->brokers.ask(v->brokers.ctx, q);
    else if (q->query == STATE_WRITE)
        state_answer_error(q, EACCES);
    else if (!is_offered(v, path) || (strcmp(path, "/.state/controller/epoch") == 0 && !atomic_load(&v->ready)))
        state_answer_error(q, ENOENT);
    else if (strcmp(path, "/.state/bootstrap") == 0 && !has_real_brokers(v))
        v->brokers.ask(v->brokers.ctx, q);
    else if (strcmp(path, "/.state/README") == 0)
        answer_readme(q);
    else if (strcmp(path, "/.state/source") == 0)
        answer_source(v, q);
    else if (strcmp(path, "/.state/check") == 0)
        answer_check(v->check, q);
    else if (strcmp(path, "/.state/undo") == 0)
        answer_undo(v, q);
    else if (path_is_under(path, STATE_PLANS))
        state_ask_worker(v->plans, q);
    else if (path_is_under(path, "/.state/partitions") || path_is_under(path, "/.state/controller") ||
             path_is_under(path, "/.state/topics") || strcmp(path, "/.state/metrics") == 0 ||
             strcmp(path, "/.state/bootstrap") == 0 || path_is_under(path, "/.state/groups"))
        v->controller.ask(v->controller.ctx, q);
    else
        state_answer_error(q, ENOENT);
}
