#include "controller/remote/remote.h"

#include <errno.h>
#include <string.h>
#include "controller/remote/remote_core.h"
#include "fs/tree/path.h"

#define TOP "/.state/brokers"

static const struct subject *const subjects[] = {&config_subject, &config_source_subject, &log_dirs_subject,
        &logs_subject, &metadata_subject, &offline_log_dirs_subject, &quotas_subject, &throttled_subject};

static const struct subject *find_subject(const char *name)
{
    for (size_t i = 0; i < G_N_ELEMENTS(subjects); i++)
        if (strcmp(subjects[i]->name, name) == 0)
            return subjects[i];
    return NULL;
}

/* ---- what is not asked of anybody ---- */

static void list_brokers(struct remote *r, struct state_question *q)
{
    struct state_content content = {0};
    if (!state_wants_content(q, STATE_DIRECTORY))
        return;
    g_autoptr(GArray) fenced = brokers_fenced(r);
    state_directory(&content, mirror_children(r->config.mirror, "/brokers/ids"), STATE_DIRECTORY);
    for (guint i = 0; i < fenced->len; i++)
        g_ptr_array_add(content.names, g_strdup_printf("%d", g_array_index(fenced, int32_t, i)));
    state_content_answer(q, true, &content);
}

static bool is_fenced(struct remote *r, int32_t id)
{
    g_autoptr(GArray) fenced = brokers_fenced(r);
    return g_array_binary_search(fenced, &id, id_compare, NULL);
}

static void refuse_fenced(struct remote *r, struct state_question *q, int32_t id)
{
    journal_error(r->config.errors, ETIMEDOUT, q->path, "broker %d is fenced", id);
    state_answer_error(q, ETIMEDOUT);
}

static void list_subjects(struct state_question *q, bool running)
{
    struct state_content content = {.writable = (const char *const[]){"state", NULL}};
    GPtrArray *names = state_names_new();
    for (size_t i = 0; running && i < G_N_ELEMENTS(subjects); i++)
        g_ptr_array_add(names, g_strdup(subjects[i]->name));
    state_content_answer(q, state_directory(&content, names, STATE_DIRECTORY), &content);
}

static void answer_state(struct remote *r, struct state_question *q, const char *line)
{
    if (q->query == STATE_WRITE) {
        journal_error(r->config.errors, EPERM, q->path, "kafkafs cannot start or stop a broker of a live cluster");
        state_answer_error(q, EPERM);
    } else if (state_wants_content(q, STATE_WRITABLE_FILE)) {
        state_answer_bytes(q, line, strlen(line));
    }
}

/* ---- answers ---- */

/* The same trouble is told once, however many files are looked at. `why` NULL: there is none any more. */
static void note_fault(const struct inquiry *i, int err, const char *why)
{
    struct remote *r = i->remote;
    gpointer id = GINT_TO_POINTER(i->broker);
    pthread_mutex_lock(&r->lock);
    bool known = g_strcmp0(g_hash_table_lookup(r->faults, id), why) == 0;
    if (!known)
        g_hash_table_replace(r->faults, id, g_strdup(why));
    pthread_mutex_unlock(&r->lock);
    if (!known && why)
        journal_error(r->config.errors, err, i->asker->path, "cannot query broker %d: %s", i->broker, why);
}

static void inquiry_free(struct inquiry *i)
{
    request_free(i->request);
    g_strfreev(i->pieces);
    g_free(i);
}

/* No file has an invalid name. */
static int errno_of(int error)
{
    return error == KERR_INVALID_TOPIC_EXCEPTION ? ENOENT : error_meaning(error).err;
}

static void answered(Request *r)
{
    struct inquiry *i = r->arg;
    const void *response = r->response;
    int err = r->err;
    struct state_content content = {0};
    if (err != ESHUTDOWN)
        note_fault(i, err, r->why);
    int error = response ? i->subject->read(i, response, &content) : 0;
    if (error != 0 && errno_of(error) != ENOENT)
        journal_error(i->remote->config.errors, errno_of(error), i->asker->path, "broker %d returned %s", i->broker,
                kafka_error_name(error));
    if (err != 0 || error != 0)
        state_answer_error(i->asker, err != 0 ? err : errno_of(error));
    else
        state_content_answer(i->asker, true, &content);
    inquiry_free(i);
}

/* ---- questions ---- */

/* Takes `pieces` over: the broker, the subject, and what is below. */
static void inquire(
        struct remote *r, struct state_question *q, const struct subject *subject, int32_t broker, char **pieces)
{
    struct inquiry *i = g_new0(struct inquiry, 1);
    struct state_content content = {0};
    *i = (struct inquiry){.remote = r,
            .asker = q,
            .subject = subject,
            .broker = broker,
            .path = pieces + 2,
            .n = g_strv_length(pieces) - 2,
            .pieces = pieces};
    bool found = subject->ask(i, &content);
    if (found && i->request) {
        i->request->done = answered;
        i->request->arg = i;
        request_send_to(i->request, r->config.client, r->config.mirror, broker);
        return;
    }
    if (i->err != 0)
        state_answer_error(q, i->err);
    else
        state_content_answer(q, found, &content);
    inquiry_free(i);
}

static void remote_ask(void *ctx, struct state_question *q)
{
    struct remote *r = ctx;
    const char *rest = q->path + strlen(TOP);
    g_auto(GStrv) pieces = g_strsplit(*rest == '/' ? rest + 1 : rest, "/", -1);
    guint n = g_strv_length(pieces);
    int32_t id = -1;
    g_autofree char *path = n > 0 && path_number(pieces[0], &id) ? g_strdup_printf("/brokers/ids/%d", id) : NULL;
    bool running = path && mirror_exists(r->config.mirror, path);
    bool exists = running || (path && is_fenced(r, id));
    const struct subject *subject = exists && n > 1 ? find_subject(pieces[1]) : NULL;
    if (n == 0)
        list_brokers(r, q);
    else if (exists && n == 1)
        list_subjects(q, running);
    else if (exists && n == 2 && strcmp(pieces[1], "state") == 0)
        answer_state(r, q, running ? "running\n" : "fenced\n");
    else if (subject && !running)
        refuse_fenced(r, q, id);
    else if (subject && n == 2 && q->query == STATE_LOOKUP)
        state_answer_kind(q, STATE_DIRECTORY);
    else if (subject && q->query != STATE_WRITE)
        inquire(r, q, subject, id, g_steal_pointer(&pieces));
    else
        state_answer_error(q, q->query == STATE_WRITE ? EACCES : ENOENT);
}

/* ---- the rest of the port ---- */

static void remote_refuse(void *ctx, int32_t id, gen_t gen, void (*answer)(void *arg, int err), void *arg)
{
    answer(arg, EPERM);
}

static char *remote_file_value(void *ctx, int32_t id, const char *key)
{
    return NULL;
}

static void remote_look(void *ctx)
{
}

static void remote_visit(void *ctx, int32_t id, void (*read)(void *arg, const struct running_broker *b), void *arg)
{
    read(arg, NULL);
}

struct brokers_port remote_port(struct remote *r)
{
    return (struct brokers_port){.ctx = r,
            .start = remote_refuse,
            .kill = remote_refuse,
            .ask = remote_ask,
            .describe = remote_describe,
            .validate = remote_validate,
            .file_value = remote_file_value,
            .look = remote_look,
            .visit = remote_visit};
}

struct remote *remote_new(const struct remote_config *config)
{
    struct remote *r = g_new0(struct remote, 1);
    r->config = *config;
    r->faults = g_hash_table_new_full(NULL, NULL, NULL, g_free);
    r->recent_groups = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    pthread_mutex_init(&r->lock, NULL);
    return r;
}

void remote_free(struct remote *r)
{
    if (!r)
        return;
    g_hash_table_unref(r->faults);
    g_hash_table_unref(r->recent_groups);
    g_clear_pointer(&r->down, g_array_unref);
    pthread_mutex_destroy(&r->lock);
    g_free(r);
}
