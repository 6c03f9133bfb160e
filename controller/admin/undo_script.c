#include "controller/admin/undo_script.h"

#include <pthread.h>
#include <string.h>
#include "controller/admin/undo.h"
#include "controller/kafka/dialect.h"
#include "controller/kafka/lookup.h"

enum { MAX_SUMMARY = 20 };

/* The undo steps of one change. There can be a hundred thousand of these, so each is one allocation. */
struct steps {
    GList link;                 /* in `changes` */
    struct config_write *write; /* the config write that these steps undo; NULL unless it is the latest of its file */
    enum undo_kind kind;
    char text[];
};

struct undo_script {
    pthread_mutex_t lock;
    GQueue changes;      /* struct steps, newest first */
    GHashTable *configs; /* the path of a config -> the struct steps of its latest write */
    const struct steps *latest_config;
    size_t bytes, max_bytes, dropped;
    enum cluster_change change;
    char *summary[MAX_SUMMARY];
    size_t n_summary; /* also counts the lines that `summary` has no room for */
};

static struct steps *steps_new(enum undo_kind kind, const char *text, struct config_write *write)
{
    size_t size = strlen(text) + 1;
    struct steps *steps = g_malloc(sizeof *steps + size);
    *steps = (struct steps){.link.data = steps, .write = write, .kind = kind};
    memcpy(steps->text, text, size);
    return steps;
}

/* Inserts the steps after `newer`, or as the newest if `newer` is NULL. */
static void insert_steps(struct undo_script *s, GList *newer, struct steps *steps)
{
    g_queue_insert_after_link(&s->changes, newer, &steps->link);
    s->bytes += strlen(steps->text);
}

/* ---- the writes of configs ---- */

static void key_step_free(void *item)
{
    struct key_step *step = item;
    g_free(step->first);
    g_free(step->lines);
    g_free(step);
}

struct config_write *config_write_new(const char *path, const char *result)
{
    struct config_write *w = g_new(struct config_write, 1);
    *w = (struct config_write){.path = g_strdup(path),
            .result = g_strdup(result),
            .steps = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, key_step_free)};
    return w;
}

void config_write_free(struct config_write *w)
{
    if (!w)
        return;
    g_free(w->path);
    g_free(w->result);
    g_hash_table_unref(w->steps);
    g_free(w);
}

void config_write_add(struct config_write *w, const char *key, const struct key_step *step)
{
    const struct key_step copy = {g_strdup(step->first), g_strdup(step->lines), step->is_merged};
    g_hash_table_replace(w->steps, g_strdup(key), g_memdup2(&copy, sizeof copy));
}

static void forget_write(struct undo_script *s, struct steps *steps)
{
    if (steps->write)
        g_hash_table_remove(s->configs, steps->write->path);
    if (s->latest_config == steps)
        s->latest_config = NULL;
    g_clear_pointer(&steps->write, config_write_free);
}

static void remove_steps(struct undo_script *s, struct steps *steps)
{
    forget_write(s, steps);
    g_queue_unlink(&s->changes, &steps->link);
    s->bytes -= strlen(steps->text);
    g_free(steps);
}

/* Replaces steps of a config's previous write with a comment, for each key whose step in `added` undoes both writes. */
static void replace_previous(struct undo_script *s, struct steps *previous, const struct steps *added)
{
    g_autoptr(GString) rest = g_string_new(previous->text);
    GHashTableIter it;
    gpointer key, step;
    g_hash_table_iter_init(&it, added->write->steps);
    while (g_hash_table_iter_next(&it, &key, &step)) {
        const struct key_step *replaced = g_hash_table_lookup(previous->write->steps, key);
        if (!replaced || !((const struct key_step *)step)->is_merged)
            continue;
        g_autofree char *text = g_strconcat(key, " was written again, and the step for that write covers both", NULL);
        g_autofree char *comment = undo_comment_line(text);
        g_string_replace(rest, replaced->lines, comment, 1);
    }
    insert_steps(s, &previous->link, steps_new(previous->kind, rest->str, NULL));
    remove_steps(s, previous);
}

static void note_write(struct undo_script *s, struct steps *added)
{
    struct steps *previous = g_hash_table_lookup(s->configs, added->write->path);
    if (previous)
        replace_previous(s, previous, added);
    g_hash_table_insert(s->configs, added->write->path, added);
    s->latest_config = added;
}

bool undo_script_find_step(
        struct undo_script *s, const char *path, const char *key, const char *state, bool of_all, char **ret_first)
{
    pthread_mutex_lock(&s->lock);
    const struct steps *latest = g_hash_table_lookup(s->configs, path);
    bool follows = latest && strcmp(latest->write->result, state) == 0 && (!of_all || latest == s->latest_config);
    const struct key_step *step = follows ? g_hash_table_lookup(latest->write->steps, key) : NULL;
    if (step)
        *ret_first = g_strdup(step->first);
    pthread_mutex_unlock(&s->lock);
    return step != NULL;
}

void undo_script_forget_config(struct undo_script *s, const char *path)
{
    pthread_mutex_lock(&s->lock);
    struct steps *latest = g_hash_table_lookup(s->configs, path);
    if (latest)
        forget_write(s, latest);
    pthread_mutex_unlock(&s->lock);
}

/* ---- the script ---- */

struct undo_script *undo_script_new(size_t max_bytes)
{
    struct undo_script *s = g_new0(struct undo_script, 1);
    pthread_mutex_init(&s->lock, NULL);
    s->max_bytes = max_bytes;
    s->configs = g_hash_table_new(g_str_hash, g_str_equal);
    return s;
}

void undo_script_free(struct undo_script *s)
{
    if (!s)
        return;
    while (s->changes.head)
        remove_steps(s, s->changes.head->data);
    for (size_t i = 0; i < MAX_SUMMARY; i++)
        g_free(s->summary[i]);
    g_hash_table_unref(s->configs);
    pthread_mutex_destroy(&s->lock);
    g_free(s);
}

/* Returns the newest steps that undo moves, or NULL if there are none or a throttle has changed since those moves. */
static GList *last_moves(const struct undo_script *s)
{
    GList *l = s->changes.head;
    while (l && ((struct steps *)l->data)->kind == UNDO_OTHER)
        l = l->next;
    return l && ((struct steps *)l->data)->kind == UNDO_MOVES ? l : NULL;
}

void undo_script_add(struct undo_script *s, enum undo_kind kind, const char *steps, struct config_write *write)
{
    struct steps *added = steps_new(kind, steps, write);
    pthread_mutex_lock(&s->lock);
    if (write)
        note_write(s, added);
    insert_steps(s, kind == UNDO_LATE_THROTTLE ? last_moves(s) : NULL, added);
    while (s->bytes > s->max_bytes && s->changes.length > 1) {
        remove_steps(s, s->changes.tail->data);
        s->dropped++;
    }
    pthread_mutex_unlock(&s->lock);
}

bool undo_script_has_commands(struct undo_script *s)
{
    g_autoptr(GRegex) command =
            g_regex_new("^[^#\\n]", G_REGEX_MULTILINE | G_REGEX_RAW, G_REGEX_MATCH_NEWLINE_LF, NULL);
    bool found = false;
    pthread_mutex_lock(&s->lock);
    for (const GList *l = s->changes.head; l && !found; l = l->next)
        found = g_regex_match(command, ((struct steps *)l->data)->text, 0, NULL);
    pthread_mutex_unlock(&s->lock);
    return found;
}

bool undo_script_mentions(struct undo_script *s, const char *text)
{
    bool found = false;
    pthread_mutex_lock(&s->lock);
    for (const GList *l = s->changes.head; l && !found; l = l->next)
        found = strstr(((struct steps *)l->data)->text, text) != NULL;
    pthread_mutex_unlock(&s->lock);
    return found;
}

void undo_script_note_change(struct undo_script *s, enum cluster_change change)
{
    pthread_mutex_lock(&s->lock);
    s->change = MAX(s->change, change);
    pthread_mutex_unlock(&s->lock);
}

enum cluster_change undo_script_change(struct undo_script *s)
{
    pthread_mutex_lock(&s->lock);
    enum cluster_change change = s->change;
    pthread_mutex_unlock(&s->lock);
    return change;
}

void undo_script_add_to_summary(struct undo_script *s, char *line)
{
    pthread_mutex_lock(&s->lock);
    if (s->n_summary < MAX_SUMMARY)
        s->summary[s->n_summary] = g_steal_pointer(&line);
    s->n_summary++;
    pthread_mutex_unlock(&s->lock);
    g_free(line);
}

GPtrArray *undo_script_summary(struct undo_script *s)
{
    GPtrArray *lines = g_ptr_array_new_with_free_func(g_free);
    pthread_mutex_lock(&s->lock);
    for (size_t i = 0; i < MIN(s->n_summary, MAX_SUMMARY); i++)
        g_ptr_array_add(lines, g_strdup(s->summary[i]));
    const size_t rest = s->n_summary - lines->len;
    pthread_mutex_unlock(&s->lock);
    if (rest > 0)
        g_ptr_array_add(lines, g_strdup_printf("and %zu more change%s", rest, rest == 1 ? "" : "s"));
    return lines;
}

static void append_cluster_check(GString *out, struct mirror *m)
{
    g_autoptr(Bytes) data = lookup_data(m, "/cluster/id");
    g_autoptr(GString) condition = g_string_new("[ -e .state/undo ]");
    g_autofree char *id = NULL;
    bool known = cluster_id_decode(data, &id, NULL);
    g_autofree char *json = known ? g_strdup_printf("\"%s\"", id) : g_strdup("\"id\"");
    undo_require(condition, known ? "has" : "lacks", "cluster/id", json);
    g_string_append_printf(out,
            "\n%s || {\n    echo 'run this in the root of a mount of the same cluster (see cluster/id)' >&2\n"
            "    exit 1\n}\n",
            condition->str);
}

static GString *script_head(struct mirror *m)
{
    GString *out = g_string_new("#!/bin/sh\n"
                                "# Reverts the changes made through one kafkafs mount, newest first.\n"
                                "# Run it in the mount's root. Steps that could do harm are comments.\n"
                                "# It exits with 1 if it leaves a change in place.\n");
    g_string_append(out, undo_functions);
    append_cluster_check(out, m);
    if (mirror_exists(m, DIALECT_ORIGIN))
        g_string_append(out, "touch . || exit 1 # reads the cluster again\n");
    return out;
}

/* Returns the script's last lines, which report what was not undone and run `last_step`. The caller holds the lock. The
 * script sets `status` if a step has failed, and `left` if it has left a change in place on purpose. */
static GString *script_tail(const struct undo_script *s, const char *last_step)
{
    GString *out = g_string_new(NULL);
    bool may_throttle = false, leaves_out = false;
    for (const GList *l = s->changes.head; l; l = l->next) {
        const struct steps *steps = l->data;
        may_throttle |= steps->kind != UNDO_OTHER;
        leaves_out = leaves_out || g_str_has_prefix(steps->text, "# " UNDO_LEFT_OUT) ||
                     strstr(steps->text, "\n# " UNDO_LEFT_OUT);
    }
    if (s->dropped > 0)
        g_string_append_printf(
                out, "\necho 'not undone: %zu older changes; see the system log' >&2\nstatus=1\n", s->dropped);
    if (leaves_out)
        g_string_append(out, "\necho 'some changes were not undone: read the comments in this script' >&2\nleft=1\n");
    if (last_step)
        g_string_append_printf(out, "\n[ $status != 0 ] || %s\n", last_step);
    if (may_throttle)
        g_string_append(out, "\nreport_throttle\n");
    return g_string_append(out, "\nexit $((status | left))\n");
}

/* The text is built in one allocation of its exact size, because it can have megabytes. */
struct bytes *undo_script_text(struct undo_script *s, struct mirror *m, const char *last_step)
{
    g_autoptr(GString) head = script_head(m);
    pthread_mutex_lock(&s->lock);
    g_autoptr(GString) tail = script_tail(s, last_step);
    struct bytes *text = bytes_reserve(head->len + s->bytes + tail->len);
    char *end = stpcpy(text->data, head->str);
    for (const GList *l = s->changes.head; l; l = l->next)
        end = stpcpy(end, ((const struct steps *)l->data)->text);
    pthread_mutex_unlock(&s->lock);
    stpcpy(end, tail->str);
    return text;
}
