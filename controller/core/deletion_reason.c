/* Why a deletion waits, and what an operator can do about it. The text is made when somebody asks, so it is never out
 * of date. */
#include "controller/core/deletion.h"
#include "fs/base/text.h"

#define MAX_NAMED 8

struct names {
    GString *text; /* "t1-0, t1-1" */
    guint n;
};

static void add_name(struct names *names, const struct partition *p)
{
    if (names->n < MAX_NAMED) {
        g_string_append_printf(names->text, "%s%s-%d", names->n ? ", " : "", p->topic->ref->name, p->id);
    }
    names->n++;
}

static void close_names(struct names *names)
{
    if (names->n > MAX_NAMED) {
        g_string_append_printf(names->text, " and %u more", names->n - MAX_NAMED);
    }
}

static void add_reason(GString *out, const char *text)
{
    g_string_append(out, out->len ? "; " : "");
    g_string_append(out, text);
}

/* While a controller starts, replicas have no states yet, and the assignment counts. */
static bool is_to_delete(const struct partition *p, int32_t broker)
{
    enum replica_state state = replica_get_state(p, broker);
    return p->n_states == 0 ? broker_ids_contain(p->replicas, broker)
                            : state != REPLICA_NON_EXISTENT && state != REPLICA_DELETION_SUCCESSFUL;
}

/* Replicas of `t` on `broker` that are still to be deleted and cannot be reached. */
static void add_broker(const struct controller *c, const struct topic *t, int32_t broker, GString *out)
{
    struct names names = {.text = g_string_new(NULL)};
    const struct broker *b = context_broker(&c->ctx, broker);
    for (guint i = 0; i < t->partitions->len; i++) {
        const struct partition *p = t->partitions->pdata[i];
        if (is_to_delete(p, broker) && !replica_is_online(&c->ctx, p, broker)) {
            add_name(&names, p);
        }
    }
    if (names.n) {
        close_names(&names);
        g_autofree char *fault = b && b->shutting_down ? NULL : c->env.broker_fault(c->env.ctx, broker);
        g_autofree char *text = g_strdup_printf("broker %d %s%s%s (replica%s %s)%s", broker,
                !b                 ? "is not running"
                : b->shutting_down ? "is shutting down"
                                   : "has a failed log dir",
                fault ? ": " : "", fault ? fault : "", names.n == 1 ? "" : "s", names.text->str,
                fault ? ", fix that and restart the broker" : "");
        add_reason(out, text);
    }
    g_string_free(names.text, TRUE);
}

static void add_brokers(const struct controller *c, const struct topic *t, GString *out)
{
    g_autoptr(GHashTable) seen = g_hash_table_new(NULL, NULL);
    for (guint i = 0; i < t->partitions->len; i++) {
        const struct partition *p = t->partitions->pdata[i];
        for (uint32_t r = 0; r < p->n_states; r++) {
            g_hash_table_add(seen, GINT_TO_POINTER(p->states[r].broker));
        }
        for (uint32_t r = 0; r < p->replicas->n; r++) {
            g_hash_table_add(seen, GINT_TO_POINTER(p->replicas->id[r]));
        }
    }
    g_autoptr(GArray) brokers = ids_sorted_keys(seen);
    for (guint i = 0; i < brokers->len; i++) {
        add_broker(c, t, g_array_index(brokers, int32_t, i), out);
    }
}

static void add_reassignments(const struct topic *t, GString *out)
{
    struct names names = {.text = g_string_new(NULL)};
    for (guint i = 0; t->n_reassigning && i < t->partitions->len; i++) {
        const struct partition *p = t->partitions->pdata[i];
        if (p->reassigning) {
            add_name(&names, p);
        }
    }
    if (names.n) {
        close_names(&names);
        g_autofree char *text = g_strdup_printf("%s %s being reassigned", names.text->str, names.n == 1 ? "is" : "are");
        add_reason(out, text);
    }
    g_string_free(names.text, TRUE);
}

static void add_faults(GHashTable *faults, GString *out)
{
    g_autoptr(GPtrArray) lines = text_sorted_keys(faults);
    for (guint i = 0; i < lines->len; i++) {
        add_reason(out, g_hash_table_lookup(faults, lines->pdata[i]));
        g_string_append_printf(
                out, " because of the fault '%s', remove that line from .state/faults", (char *)lines->pdata[i]);
    }
}

char *deletion_text(struct controller *c, const char *topic)
{
    const struct deletion *d = g_hash_table_lookup(c->ctx.deletions, topic);
    const struct topic *t = context_topic(&c->ctx, topic);
    if (!d || !d->ineligible) {
        return g_strdup(!d ? "none" : d->started ? "started" : "queued");
    }
    g_autoptr(GString) why = g_string_new(NULL);
    if (t) {
        add_brokers(c, t, why);
        add_reassignments(t, why);
    }
    if (d->faults) {
        add_faults(d->faults, why);
    }
    bool only_failed = !why->len; /* nothing happens by itself then */
    if (d->failure || only_failed) {
        add_reason(why, d->failure ? d->failure : "it failed before");
    }
    if (only_failed) {
        add_reason(why, "touch its entry in admin/delete_topics to try again");
    }
    return g_strdup_printf("ineligible: %s", why->str);
}

void deletion_list_held(const struct controller *c, GString *out)
{
    GHashTableIter it;
    gpointer name, deletion;
    g_hash_table_iter_init(&it, c->ctx.deletions);
    while (g_hash_table_iter_next(&it, &name, &deletion)) {
        const struct deletion *d = deletion;
        bool has_failed = d->failure || d->faults;
        g_string_append_printf(out, "%c%s/", has_failed ? HELD_FAILED : HELD_QUEUED, (char *)name);
    }
    g_hash_table_iter_init(&it, c->ctx.ineligible_names);
    while (c->active && g_hash_table_iter_next(&it, &name, NULL)) {
        if (!deletion_find(c, name)) {
            g_string_append_printf(out, "%c%s/", HELD_NAME, (char *)name);
        }
    }
}

bool deletion_enabled(const struct controller *c)
{
    return c->config->delete_topic_enable;
}
