/* Questions are answered on the engine thread, between two messages, from what is true then. */
#include "controller/engine/state.h"
#include <errno.h>
#include <string.h>
#include "controller/config/files.h"
#include "controller/engine/commands.h"
#include "controller/engine/incarnation.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"
#include "fs/tree/state_content.h"

#define TOP "/.state/brokers"

static const char *const writable[] = {"replication", "state", NULL};

static char *with_newline(char *text)
{
    if (!text)
        return NULL;
    char *line = g_strdup_printf("%s\n", text);
    g_free(text);
    return line;
}

/* ---- logs, log dirs ---- */

static bool add_log(void *names, const struct replica_view *view)
{
    if (view->dir >= 0)
        g_ptr_array_add(names, g_strdup_printf("%s-%d", view->topic->name, view->partition));
    return true;
}

static bool answer_logs(const struct incarnation *inc, char **path, guint n, struct state_content *a)
{
    struct replica_view view;
    int32_t partition;

    if (n == 0) {
        GPtrArray *names = state_names_new();
        if (inc && inc->core)
            broker_each_replica(inc->core, add_log, names);
        g_ptr_array_sort(names, text_compare);
        return state_directory(a, names, STATE_LINK);
    }
    g_autofree char *topic = g_strdup(path[0]);
    char *dash = strrchr(topic, '-');
    if (n > 1 || !inc || !inc->core || !dash || !path_number(dash + 1, &partition))
        return false;
    *dash = '\0';
    if (!broker_replica(inc->core, topic, partition, &view) || view.dir < 0)
        return false;
    a->kind = STATE_LINK;
    a->text = g_strdup_printf("%s/%s", inc->paths[view.dir], path[0]);
    return true;
}

static bool is_online(const struct incarnation *inc, size_t dir)
{
    return inc->core ? broker_dir_online(inc->core, (int)dir) : inc->dirs[dir].online;
}

static bool answer_dirs(const struct incarnation *inc, bool online, char **path, guint n, struct state_content *a)
{
    int32_t i;

    if (n == 0) {
        GPtrArray *names = state_names_new();
        for (size_t k = 0; inc && k < inc->n_dirs; k++)
            if (is_online(inc, k) == online)
                g_ptr_array_add(names, g_strdup_printf("%zu", k));
        return state_directory(a, names, STATE_LINK);
    }
    if (n > 1 || !inc || !path_number(path[0], &i) || (size_t)i >= inc->n_dirs || is_online(inc, (size_t)i) != online)
        return false;
    a->kind = STATE_LINK;
    a->text = g_strdup(inc->paths[i]);
    return true;
}

/* ---- metadata ---- */

static bool answer_metadata(const struct incarnation *inc, char **path, guint n, struct state_content *a)
{
    const struct metadata_cache *c = inc && inc->core ? broker_metadata(inc->core) : NULL;
    int32_t partition;

    if (n == 0)
        return state_directory(a, c ? metadata_cache_topics(c) : NULL, STATE_DIRECTORY);
    if (!c)
        return false;
    if (n == 1) {
        g_autoptr(GArray) ids = metadata_cache_partitions(c, path[0]);
        if (!ids)
            return false;
        GPtrArray *names = state_names_new();
        for (guint i = 0; i < ids->len; i++)
            g_ptr_array_add(names, g_strdup_printf("%d", g_array_index(ids, int32_t, i)));
        return state_directory(a, names, STATE_FILE);
    }
    return n == 2 && path_number(path[1], &partition) &&
           state_file(a, with_newline(metadata_cache_json(c, path[0], partition)));
}

/* ---- the whole ---- */

static char *state_text(const struct hosted_broker *h)
{
    return h->state == HOSTED_FAILED ? g_strdup_printf("failed: %s\n", h->why)
                                     : g_strdup_printf("%s\n", hosted_state_name(h->state));
}

static bool answer_broker(const struct hosted_broker *h, char **path, guint n, struct state_content *a)
{
    static const char *const entries[] = {
            "config", "config_source", "log_dirs", "logs", "metadata", "offline_log_dirs", "quotas", "throttled"};
    const struct incarnation *inc = h->now;

    if (n == 0) {
        GPtrArray *names = state_names_new();
        for (size_t i = 0; i < G_N_ELEMENTS(entries); i++)
            g_ptr_array_add(names, g_strdup(entries[i]));
        a->writable = writable;
        return state_directory(a, names, STATE_DIRECTORY);
    }
    const char *what = path[0];
    if (g_strv_contains(writable, what)) {
        a->kind = STATE_WRITABLE_FILE;
        a->text =
                strcmp(what, "state") == 0 ? state_text(h) : g_strdup(h->replication_paused ? "paused\n" : "running\n");
        return n == 1;
    }
    path++;
    n--;
    if (strcmp(what, "logs") == 0)
        return answer_logs(inc, path, n, a);
    if (strcmp(what, "log_dirs") == 0)
        return answer_dirs(inc, true, path, n, a);
    if (strcmp(what, "offline_log_dirs") == 0)
        return answer_dirs(inc, false, path, n, a);
    if (strcmp(what, "metadata") == 0)
        return answer_metadata(inc, path, n, a);
    return config_files(inc ? inc->configs : NULL, what, path, n, a);
}

static bool answer_any(struct engine *e, char **path, guint n, struct state_content *a)
{
    int32_t id;

    if (n == 0) {
        GPtrArray *names = state_names_new();
        for (guint i = 0; i < e->brokers->len; i++) {
            const struct hosted_broker *h = g_ptr_array_index(e->brokers, i);
            if (h->id >= 0)
                g_ptr_array_add(names, g_strdup_printf("%d", h->id));
        }
        return state_directory(a, names, STATE_DIRECTORY);
    }
    struct hosted_broker *h = path_number(path[0], &id) ? hosted_find(e, id) : NULL;
    return h && answer_broker(h, path + 1, n - 1, a);
}

/* Components below /.state/brokers. */
static char **split_path(const struct state_question *q)
{
    const char *rest = q->path + strlen(TOP);

    return g_strsplit(*rest == '/' ? rest + 1 : rest, "/", -1);
}

/* ---- .state/bootstrap ---- */

static gint compare_ids(gconstpointer pa, gconstpointer pb)
{
    const struct hosted_broker *a = *(struct hosted_broker *const *)pa, *b = *(struct hosted_broker *const *)pb;

    return (a->id > b->id) - (a->id < b->id);
}

/* Engine thread. */
static void run_bootstrap(void *arg)
{
    struct state_question *q = arg;
    struct engine *e = q->answerer;

    if (!state_wants_content(q, STATE_FILE))
        return;
    g_autoptr(GString) text = g_string_new(NULL);
    g_autoptr(GPtrArray) brokers = g_ptr_array_new();
    g_ptr_array_extend(brokers, e->brokers, NULL, NULL);
    g_ptr_array_sort(brokers, compare_ids);
    for (guint i = 0; i < brokers->len; i++) {
        const struct hosted_broker *h = g_ptr_array_index(brokers, i);
        if (h->state != HOSTED_RUNNING || !h->now || h->now->n_endpoints == 0)
            continue;
        const struct broker_endpoint *at = &h->now->endpoints[0];
        g_string_append_printf(text, strchr(at->host, ':') ? "[%s]:%d," : "%s:%d,", at->host, at->port);
    }
    if (text->len == 0) { /* an empty address would send a client to its default, localhost:9092 */
        journal_error(e->config.errors, ETIMEDOUT, q->path, "no broker is running with an open listener");
        state_answer_error(q, ETIMEDOUT);
        return;
    }
    text->str[text->len - 1] = '\n';
    state_answer_bytes(q, text->str, text->len);
}

/* ---- .state/brokers ---- */

/* Engine thread. */
static void run_ask(void *arg)
{
    struct state_question *q = arg;
    g_auto(GStrv) path = split_path(q);
    struct state_content a = {0};

    bool found = answer_any(q->answerer, path, g_strv_length(path), &a);
    state_content_answer(q, found, &a);
}

/* ---- writes of brokers/B/state and brokers/B/replication ---- */

struct write {
    struct engine_msg msg; /* first */
    int32_t broker_id;
    struct state_question *q;
};

/* Both return NULL, or the words that the file takes. */
static const char *write_state(struct hosted_broker *h, const char *text, gen_t gen)
{
    if (strcmp(text, "stopped") == 0)
        hosted_stop(h, gen);
    else if (strcmp(text, "running") == 0)
        hosted_start(h->engine, h->id, NULL, NULL, gen);
    else
        return "stopped nor running";
    return NULL;
}

static const char *write_replication(struct hosted_broker *h, const char *text, gen_t gen)
{
    bool paused = strcmp(text, "paused") == 0;

    if (!paused && strcmp(text, "running") != 0)
        return "paused nor running";
    if (paused == h->replication_paused)
        return NULL;
    h->replication_paused = paused;
    journal_event(h->engine->config.events, "broker %d replication %s", h->id, text);
    if (h->now && h->now->core)
        broker_pause_replication(h->now->core, paused, gen);
    return NULL;
}

static void handle_write(struct engine *e, struct engine_msg *m)
{
    struct state_question *q = ((struct write *)m)->q;
    struct hosted_broker *h = hosted_find(e, ((struct write *)m)->broker_id);
    g_autofree char *text = g_strstrip(g_strndup(q->value ? q->value->data : "", q->value ? q->value->len : 0));

    if (!h || e->stopping) {
        state_answer_error(q, h ? ESHUTDOWN : ENOENT);
        return;
    }
    const char *words = g_str_has_suffix(q->path, "/state") ? write_state(h, text, m->item.gen)
                                                            : write_replication(h, text, m->item.gen);
    if (words) {
        journal_error(e->config.errors, EINVAL, q->path, "'%s' is neither %s", text, words);
        state_answer_error(q, EINVAL);
    } else {
        state_answer_done(q);
    }
}

static void ask_write(struct engine *e, struct state_question *q)
{
    g_auto(GStrv) path = split_path(q);
    int32_t id;

    if (g_strv_length(path) != 2 || !path_number(path[0], &id) || !g_strv_contains(writable, path[1])) {
        state_answer_error(q, EACCES);
        return;
    }
    struct write *w = engine_msg_new(sizeof *w, handle_write, NULL);
    w->broker_id = id;
    w->q = q;
    if (!engine_post(e, &w->msg, q->gen))
        state_answer_error(q, ESHUTDOWN);
}

void engine_state_ask(void *engine, struct state_question *q)
{
    struct engine *e = engine;

    q->answerer = e;
    if (q->query == STATE_WRITE)
        ask_write(e, q);
    else if (!queue_ask(e->queue, path_is_under(q->path, TOP) ? run_ask : run_bootstrap, q))
        state_answer_error(q, ESHUTDOWN);
}
