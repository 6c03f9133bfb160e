#include "controller/admin/undo_script.h"

#include <pthread.h>
#include <string.h>
#include "controller/admin/undo.h"
#include "controller/kafka/dialect.h"
#include "controller/kafka/lookup.h"

struct steps {
    enum undo_kind kind;
    char text[];
};

struct undo_script {
    pthread_mutex_t lock;
    GQueue changes; /* struct steps, newest first */
    size_t bytes, max_bytes, dropped;
    enum cluster_change change;
};

struct undo_script *undo_script_new(size_t max_bytes)
{
    struct undo_script *s = g_new0(struct undo_script, 1);
    pthread_mutex_init(&s->lock, NULL);
    s->max_bytes = max_bytes;
    return s;
}

void undo_script_free(struct undo_script *s)
{
    if (!s)
        return;
    g_queue_clear_full(&s->changes, g_free);
    pthread_mutex_destroy(&s->lock);
    g_free(s);
}

/* Returns the newest steps of kind UNDO_MOVES, or NULL if there are none or a throttle has changed since. */
static GList *last_moves(const struct undo_script *s)
{
    GList *l = s->changes.head;
    while (l && ((struct steps *)l->data)->kind == UNDO_OTHER)
        l = l->next;
    return l && ((struct steps *)l->data)->kind == UNDO_MOVES ? l : NULL;
}

void undo_script_add(struct undo_script *s, enum undo_kind kind, const char *steps)
{
    struct steps *added = g_malloc(sizeof *added + strlen(steps) + 1);
    added->kind = kind;
    memcpy(added->text, steps, strlen(steps) + 1);
    pthread_mutex_lock(&s->lock);
    g_queue_insert_after(&s->changes, kind == UNDO_LATE_THROTTLE ? last_moves(s) : NULL, added);
    s->bytes += strlen(steps);
    while (s->bytes > s->max_bytes && s->changes.length > 1) {
        g_autofree struct steps *oldest = g_queue_pop_tail(&s->changes);
        s->bytes -= strlen(oldest->text);
        s->dropped++;
    }
    pthread_mutex_unlock(&s->lock);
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

char *undo_script_text(struct undo_script *s, struct mirror *m)
{
    GString *out = g_string_new("#!/bin/sh\n"
                                "# Reverts the changes made through one kafkafs mount, newest first.\n"
                                "# Run it in the mount's root. Steps that could do harm are comments.\n");
    g_string_append(out, undo_functions);
    append_cluster_check(out, m);
    if (mirror_exists(m, DIALECT_ORIGIN))
        g_string_append(out, "touch . || exit 1 # reads the cluster again\n");
    pthread_mutex_lock(&s->lock);
    for (const GList *l = s->changes.head; l; l = l->next)
        g_string_append(out, ((struct steps *)l->data)->text);
    if (s->dropped > 0)
        g_string_append_printf(
                out, "\necho 'not undone: %zu older changes; see the system log' >&2\nstatus=1\n", s->dropped);
    pthread_mutex_unlock(&s->lock);
    if (strstr(out->str, "\n# " UNDO_LEFT_OUT))
        g_string_append(out, "\necho 'some changes were not undone: read the comments in this script' >&2\n");
    g_string_append(out, "\nexit $status\n");
    return g_string_free(out, FALSE);
}
