#include "controller/mount/state/state.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/readers/inventory.h"
#include "controller/admin/readers/fresh_tree.h"
#include "controller/mount/state/hosted_survey.h"
#include "controller/mount/state/listed.h"
#include "controller/mount/state/sharing.h"
#include "controller/mount/state/table.h"
#include "fs/tree/path.h"

#define LOST_WRITES_BYTES (256u << 10)

/* ---- from a path to its row ---- */

struct place {
    char **names; /* the components below `.state` */
    guint n;
    const struct state_row *row; /* NULL: a directory that only follows from the rows below it, or nothing */
    bool exists;
};

static bool is_placeholder(const char *component, size_t len)
{
    return len == 1 && g_ascii_isupper(*component);
}

static bool component_matches(const char *component, size_t len, const char *name)
{
    int32_t number;
    if (is_placeholder(component, len))
        return *component == 'T' || *component == 'G' || path_number(name, &number);
    return strncmp(component, name, len) == 0 && name[len] == '\0';
}

/* Follows the path as far as the pattern goes. Returns the rest of the pattern; NULL: they differ. */
static const char *match(const char *pattern, const struct place *at, guint *ret_used)
{
    for (*ret_used = 0; *pattern && *ret_used < at->n; ++*ret_used) {
        size_t len = strcspn(pattern, "/");
        if (!component_matches(pattern, len, at->names[*ret_used]))
            return NULL;
        pattern += len + (pattern[len] == '/');
    }
    return pattern;
}

/* Gives the query what the placeholders stand for. */
static void bind(struct state_file *f, const char *pattern, const struct place *at)
{
    guint k = 0;
    for (; *pattern && k < at->n; k++) {
        size_t len = strcspn(pattern, "/");
        char letter = is_placeholder(pattern, len) ? *pattern : '\0';
        if (letter == 'T' || letter == 'G')
            *(letter == 'T' ? &f->topic : &f->group) = at->names[k];
        else if (letter)
            path_number(at->names[k], letter == 'P' ? &f->partition : &f->broker);
        f->file = at->names[k];
        pattern += len + (pattern[len] == '/');
    }
    f->names = at->names + k;
    f->n = at->n - k;
}

static bool is_offered(const struct state_file *f, const struct state_row *row)
{
    const struct state *s = f->state;
    const struct query *q = f->query;
    unsigned has = (q->kind.remote_brokers ? NEEDS_BROKERS | NEEDS_REMOTE : 0) |
                   (q->kind.hosted_brokers ? NEEDS_BROKERS | NEEDS_HOSTED : 0) | (q->kraft ? NEEDS_KRAFT : 0) |
                   (s->config.admin->undo ? NEEDS_UNDO : 0) | (s->config.admin->held ? NEEDS_CONFIRM : 0) |
                   (atomic_load(&s->ready) ? NEEDS_READY : 0);
    unsigned open = row->needs & ~has;
    if ((open & NEEDS_TOPIC) && (!f->topic || lookup_topic_exists(f->query->tree, f->topic)))
        open &= ~(unsigned)NEEDS_TOPIC;
    return row->read && (open & ~(unsigned)NEEDS_RUNNING) == 0;
}

static struct place split_path(const char *path)
{
    const char *below = path + strlen("/.state");
    struct place at = {.names = g_strsplit(below + (*below == '/'), "/", -1)};
    at.n = g_strv_length(at.names);
    return at;
}

static struct place find_place(struct state_file *f)
{
    struct place at = split_path(f->question->path);
    for (const struct state_row *row = state_rows(); !at.row && row->pattern; row++) {
        guint used;
        const char *rest = match(row->pattern, &at, &used);
        if (!rest || (used < at.n && !row->below) || (*rest && at.exists))
            continue;
        bind(f, row->pattern, &at);
        if (!is_offered(f, row))
            continue;
        at.exists = true;
        at.row = *rest ? NULL : row;
    }
    return at;
}

static unsigned scope_of(const struct state_row *row)
{
    return row->scope != 0 ? row->scope : SCOPE_ALL;
}

/* A directory without a row of its own lists fixed names, or the things of the row below it. */
void state_add_tree_needs(struct scope *scope, const char *path)
{
    struct place at = split_path(path);
    unsigned parts = SCOPE_TOPICS;
    for (const struct state_row *row = state_rows(); row->pattern; row++) {
        guint used;
        const char *rest = match(row->pattern, &at, &used);
        bool is_its_row = rest && !*rest && (used == at.n || row->below);
        bool lists_its_things = rest && row->list && strlen(rest) == strlen("T/");
        if (is_its_row || lists_its_things)
            parts = scope_of(row);
    }
    if (parts & SCOPE_ITS_TOPIC) /* Without a name, this adds all topics. */
        scope_add_topic(scope, at.names[1]);
    scope->parts |= parts & SCOPE_ALL;
    g_strfreev(at.names);
}

static enum state_kind kind_of(const struct state_file *f, const struct state_row *row)
{
    if (!row || row->list || row->below)
        return STATE_DIRECTORY;
    return row->write || row->planned || (row->has_operation && f->query->kind.writable) ? STATE_WRITABLE_FILE
                                                                                         : STATE_FILE;
}

/* ---- listings ---- */

static void add_entry(GArray *entries, const char *name, enum state_kind kind)
{
    g_array_append_vals(entries, &(struct state_entry){name, kind}, 1);
}

static void add_things(struct state_file *f, const struct state_row *row, GArray *entries)
{
    row->list(f);
    for (guint k = 0; f->content.names && k < f->content.names->len; k++)
        add_entry(entries, f->content.names->pdata[k], STATE_DIRECTORY);
}

static void list_directory(struct state_file *f, const struct place *at, GArray *entries)
{
    bool fenced = f->broker >= 0 && broker_is_fenced(f->query, f->broker);
    const char *last = "";
    for (const struct state_row *row = state_rows(); row->pattern; row++) {
        guint used;
        const char *rest = match(row->pattern, at, &used);
        bool is_hidden = row->is_served_by_fs || row->is_unlisted || (fenced && (row->needs & NEEDS_RUNNING));
        if (!rest || !*rest || !is_offered(f, row) || is_hidden)
            continue;
        size_t len = strcspn(rest, "/");
        if (row->listed_with && !rest[len] && f->query->kind.polled)
            listed_begin(f);
        if (!is_placeholder(rest, len) && !component_matches(rest, len, last)) { /* such rows are adjacent */
            last = arena_text(f->query->memory, rest, len);
            add_entry(entries, last, rest[len] ? STATE_DIRECTORY : kind_of(f, row));
        } else if (row->list && strcmp(rest + 1, "/") == 0) {
            add_things(f, row, entries);
        }
    }
}

/* ---- answers ---- */

/* Reads the configs, quotas and ACLs that the row takes from the tree, if the start of the mount has left them out. */
static void read_unread(struct state_file *f, const struct state_row *row)
{
    g_autofree char *why = NULL;
    int err = query_read_unread(f->query, &(struct scope){.parts = scope_of(row) & SCOPE_ALL}, &why);
    if (err != 0 && !row->reports_outage)
        query_fail(f->query, err, "it depends on configs, quotas or ACLs that have not been read yet: %s", why);
}

static void run(struct state_file *f, const struct place *at, GArray *entries)
{
    const struct state_row *row = at->row;
    enum state_query asked = f->question->query;
    if (row)
        read_unread(f, row);
    if (asked == STATE_READ && row && row->tells_health)
        query_require_current(f->query, /* reassuring= */ false);
    if (row && (row->needs & NEEDS_RUNNING) && broker_is_fenced(f->query, f->broker))
        query_fail(f->query, ETIMEDOUT, "broker %d is fenced", f->broker);
    if (f->query->failure.err == 0 && row) {
        f->variant = row->variant;
        if (asked == STATE_WRITE)
            row->write(f);
        else
            read_or_share(f, row);
    }
    if (f->query->failure.err == 0 && asked == STATE_LIST && !(row && row->below))
        list_directory(f, at, entries);
}

/* `test -s` takes a failed stat for an empty file. So a name whose existence is unknown exists, and its read fails. */
static bool presume(const struct state_file *f, const struct state_row *row, struct state_question *question)
{
    int err = f->query->failure.err;
    if (question->query != STATE_LOOKUP || err == 0 || err == ENOENT || err == ESHUTDOWN)
        return false;
    bool is_file = row && row->below && f->n >= (strchr(row->below, '/') ? 2U : 1U);
    const char *doubt = f->query->failure.why ? f->query->failure.why : g_strerror(err);
    state_answer_presumed(question, is_file ? STATE_FILE : STATE_DIRECTORY, doubt);
    return true;
}

static void reply(struct state_file *f, const struct place *at, const GArray *entries, struct state_question *question)
{
    int err = f->query->failure.err;
    if (presume(f, at->row, question))
        return;
    const char *why = f->query->failure.why;
    if (err != 0 && question->query == STATE_WRITE)
        query_log(f->query, err, "%s", why ? why : g_strerror(err));
    else if (err != 0 && err != ENOENT && err != ESHUTDOWN && why)
        query_log(f->query, err, "%s", why);
    if (err != 0)
        state_answer_error(question, err);
    else if (question->query == STATE_WRITE)
        state_answer_done(question);
    else if (at->row && at->row->below)
        state_content_answer(question, f->content.names || f->content.text, &f->content);
    else if (!state_wants_content(question, kind_of(f, at->row)))
        return;
    else if (question->query == STATE_LIST)
        state_answer_list(question, (const void *)entries->data, entries->len);
    else if (f->shared_text)
        state_answer_shared(question, f->shared_text);
    else
        state_answer_bytes(question, f->text->str, f->text->len);
}

/* Most lookups need only the table. True: the question has been answered. */
static bool answer_from_table(const struct state_file *f, const struct place *at, struct state_question *question)
{
    const struct state_row *row = at->row;
    if (question->query == STATE_WRITE && row && row->write)
        return false;
    if (question->query == STATE_WRITE || !at->exists) {
        state_answer_error(question, question->query == STATE_WRITE ? EACCES : ENOENT);
        return true;
    }
    if (question->for_size && row && (row->is_unlisted || (row->is_unsized && f->query->kind.remote_brokers))) {
        state_answer_error(question, ENODATA);
        return true;
    }
    /* On a live cluster the tree has the last word on topics, which spares each path below one a change of threads. */
    bool is_known_topic =
            at->n == 2 && f->topic && f->query->kind.remote_brokers && lookup_topic_exists(f->query->tree, f->topic);
    bool needs_function = row && (f->n > 0 || (row->list && !is_known_topic));
    return !needs_function && !state_wants_content(question, kind_of(f, row));
}

/* Answers the question from what an earlier one has read, if possible, and returns whether it has done so. */
static bool answer_from_shared(struct state_file *f, const struct place *at, struct state_question *question)
{
    const struct state_row *row = at->row;
    if (row && question->query == STATE_LOOKUP && find_swept_text(f, row)) {
        state_answer_found(question, kind_of(f, row), f->text->str, f->text->len);
        return true;
    }
    if (!row || !row->listed_with || !listed_answer(f, row))
        return false;
    if (f->query->failure.err != 0)
        state_answer_error(question, f->query->failure.err);
    else
        state_answer_shared(question, f->shared_text);
    return true;
}

/* Without a thread, it answers only if that cannot block, and returns whether it has. */
static bool answer(struct state *s, struct state_question *question, struct state_thread *thread)
{
    WORK_FOR(question->requester.exists ? question->requester : *requester_current());
    struct query query;
    struct state_file file;
    query_init(&query, s->config.admin->readers, question->path);
    state_file_init(&file, s, question, &query);
    struct place at = find_place(&file);
    g_autoptr(GArray) entries = g_array_new(FALSE, FALSE, sizeof(struct state_entry));
    bool answered = !thread && (answer_from_shared(&file, &at, question) || answer_from_table(&file, &at, question));
    if (thread) {
        if (at.exists)
            run(&file, &at, entries);
        else
            query_fail(&query, ENOENT, "it has just gone");
        atomic_fetch_sub(&thread->questions, 1); /* before the reply, which brings the next question */
        reply(&file, &at, entries, question);
    }
    state_file_clear(&file);
    g_strfreev(at.names);
    return answered;
}

void state_note_read(struct state *s, const char *path)
{
    const struct state_question question = {.query = STATE_READ, .path = path};
    struct query query;
    struct state_file file;
    if (!admin_kind(s->config.admin).remote_brokers)
        return;
    query_init(&query, s->config.admin->readers, path);
    state_file_init(&file, s, &question, &query);
    struct place at = find_place(&file);
    if (at.row)
        note_read(&file, at.row);
    state_file_clear(&file);
    g_strfreev(at.names);
}

/* ---- threads ---- */

static void answer_all(void *thread, GPtrArray *questions)
{
    struct state_thread *t = thread;
    for (guint k = 0; k < questions->len; k++)
        answer(t->state, questions->pdata[k], t);
}

void state_ask(struct state *s, struct state_question *question)
{
    if (answer(s, question, NULL))
        return;
    struct state_thread *idlest = s->threads;
    for (struct state_thread *t = s->threads; t < s->threads + STATE_THREADS; t++)
        if (atomic_load(&t->questions) < atomic_load(&idlest->questions))
            idlest = t;
    atomic_fetch_add(&idlest->questions, 1);
    state_ask_worker(idlest->worker, question);
}

/* ---- life ---- */

struct state *state_new(const struct state_config *config)
{
    struct state *s = g_new0(struct state, 1);
    s->config = *config;
    s->faults = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    s->unsaved = g_hash_table_new_full(g_int64_hash, g_int64_equal, g_free, g_free);
    s->listed = listed_new();
    s->lost_writes = journal_new(LOST_WRITES_BYTES);
    pthread_mutex_init(&s->lock, NULL);
    pthread_mutex_init(&s->checking, NULL);
    for (struct state_thread *t = s->threads; t < s->threads + STATE_THREADS; t++) {
        t->state = s;
        t->worker = worker_new("state", answer_all, t);
    }
    return s;
}

void state_free(struct state *s)
{
    for (struct state_thread *t = s->threads; t < s->threads + STATE_THREADS; t++)
        worker_free(t->worker);
    g_hash_table_unref(s->faults);
    g_hash_table_unref(s->unsaved);
    listed_free(s->listed);
    journal_free(s->lost_writes);
    disk_scan_abandon(s->stuck_scan);
    g_free(s->report);
    g_free(s->counted.holdings);
    g_free(s->counted.first);
    pthread_mutex_destroy(&s->lock);
    pthread_mutex_destroy(&s->checking);
    g_free(s);
}

void state_ready(struct state *s)
{
    atomic_store(&s->ready, true);
}
