#include <errno.h>
#include <string.h>
#include "controller/config/notification.h"
#include "controller/config/java_text.h"
#include "controller/kafka/znodes.h"

static const char parent[] = "/config/changes";
static const size_t prefix_length = sizeof("config_change_") - 1;

enum { PURGE_BATCH = 500, REMOVE_AGAIN_MS = 60000 };

struct notification {
    char *name;
    int64_t number;     /* -1: the name has none */
    struct bytes *data; /* until it is processed */
    int64_t czxid;
    int64_t due_ms; /* when the node expires; after that, when it is looked for again */
};

struct notification_listener {
    struct config_manager_env env;
    int32_t broker_id;
    int64_t expiry_ms;
    void (*changed)(void *arg, const struct config_entity *entity);
    void *arg;
    int64_t start_zxid; /* of the last notification that was there at the start */
    int64_t last_executed;
    GSequence *due; /* struct notification, first due first: what is still to be purged */
};

static void free_notification(void *arg)
{
    struct notification *n = arg;
    g_free(n->name);
    bytes_unref(n->data);
    g_free(n);
}

struct notification_listener *notification_listener_new(const struct config_manager_env *env, int32_t broker_id,
        int64_t expiry_ms, void (*changed)(void *arg, const struct config_entity *entity), void *arg)
{
    struct notification_listener *l = g_new0(struct notification_listener, 1);
    l->env = *env;
    l->broker_id = broker_id;
    l->expiry_ms = expiry_ms;
    l->changed = changed;
    l->arg = arg;
    l->last_executed = -1;
    l->due = g_sequence_new(free_notification);
    return l;
}

void notification_listener_free(struct notification_listener *l)
{
    if (!l)
        return;
    g_sequence_free(l->due);
    g_free(l);
}

/* ---- purging ---- */

static gint compare_due(gconstpointer a, gconstpointer b, gpointer unused)
{
    const struct notification *x = a, *y = b;
    return (x->due_ms > y->due_ms) - (x->due_ms < y->due_ms);
}

static bool exists(const struct notification_listener *l, const char *path)
{
    return l->env.get(l->env.ctx, path, NULL, NULL) == ZOK;
}

/* Every broker purges all that is old enough, malformed and empty nodes too. A store without room may refuse, so
 * each node is looked for once more. */
static void purge(struct notification_listener *l, int64_t now)
{
    GPtrArray *batch = NULL;
    while (!g_sequence_is_empty(l->due)) {
        GSequenceIter *first = g_sequence_get_begin_iter(l->due);
        struct notification *n = g_sequence_get(first);
        if (n->due_ms >= now)
            break;
        g_autofree char *path = g_strconcat(parent, "/", n->name, NULL);
        if (!exists(l, path)) {
            g_sequence_remove(first);
            continue;
        }
        if (!batch)
            batch = g_ptr_array_new_with_free_func(g_free);
        g_ptr_array_add(batch, g_steal_pointer(&path));
        n->due_ms = now + REMOVE_AGAIN_MS;
        g_sequence_sort_changed(first, compare_due, NULL);
        if (batch->len == PURGE_BATCH)
            l->env.remove(l->env.ctx, g_steal_pointer(&batch));
    }
    if (batch)
        l->env.remove(l->env.ctx, batch);
}

/* ---- processing ---- */

int64_t notification_number(const char *name)
{
    int64_t number;
    if (strlen(name) <= prefix_length || !java_parse_long(name + prefix_length, &number) || number < 0)
        return -1;
    return number;
}

/* NULL: it is gone already. */
static struct notification *get_notification(const struct notification_listener *l, const char *name)
{
    g_autofree char *path = g_strconcat(parent, "/", name, NULL);
    struct bytes *data = NULL;
    struct zstat stat;
    if (l->env.get(l->env.ctx, path, &data, &stat) != ZOK)
        return NULL;
    struct notification *n = g_new0(struct notification, 1);
    n->name = g_strdup(name);
    n->number = notification_number(name);
    n->data = data;
    n->czxid = stat.czxid;
    n->due_ms = stat.ctime + l->expiry_ms;
    return n;
}

static void report_unused(const struct notification_listener *l, const char *path, const char *why)
{
    g_autofree char *text = g_strdup_printf("has ignored the stored notification, because %s", why);
    if (l->env.processed)
        l->env.processed(l->env.ctx, path, text);
}

static void complain(const struct notification_listener *l, const char *path, const char *why)
{
    l->env.error(l->env.ctx, EINVAL, path, "broker %d: notification skipped: %s", l->broker_id, why);
    report_unused(l, path, why);
}

static void complain_of_number(const struct notification_listener *l, const char *path)
{
    l->env.error(l->env.ctx, 0, path,
            "broker %d: notification ignored, because number %" G_GINT64_FORMAT
            " was already processed; write it to %s/config_change_ without a number, or see .state/check",
            l->broker_id, l->last_executed, parent);
    g_autofree char *why = g_strdup_printf("number %" G_GINT64_FORMAT " was already processed", l->last_executed);
    report_unused(l, path, why);
}

/* `start`: the broker starts, and reads all entities after this. */
static void execute(struct notification_listener *l, const char *path, const struct bytes *data, bool start)
{
    struct config_entity e = {0};
    g_autofree char *entity = NULL, *why = NULL;
    if (!data || data->len == 0)
        complain(l, path, "it has no data");
    else if (!config_change_decode(data, &entity, &why) || config_entity_parse(&l->env.dialect, entity, &e, &why) < 0)
        complain(l, path, why);
    else if (!start)
        l->changed(l->arg, &e);
    config_entity_clear(&e);
}

/* Takes the notification over. */
static void process(struct notification_listener *l, struct notification *n, bool start, int64_t now)
{
    g_autofree char *path = g_strconcat(parent, "/", n->name, NULL);
    bool silent = start && n->due_ms < now;
    bool is_too_low = n->number <= l->last_executed && !start; /* A starting broker reads all configs. */
    if (n->number < 0) {
        if (!silent)
            complain(l, path, "its name does not end in a number");
    } else if (is_too_low) {
        complain_of_number(l, path);
    } else if (!silent) {
        execute(l, path, n->data, start);
    }
    l->last_executed = MAX(l->last_executed, n->number);
    n->data = bytes_unref(n->data);
    g_sequence_insert_sorted(l->due, n, compare_due, NULL);
}

static int compare_numbers(const void *a, const void *b)
{
    const struct notification *x = *(struct notification *const *)a, *y = *(struct notification *const *)b;
    if (x->number != y->number)
        return x->number < y->number ? -1 : 1;
    return strcmp(x->name, y->name);
}

void notification_listener_start(struct notification_listener *l)
{
    g_autoptr(GPtrArray) children = l->env.children(l->env.ctx, parent);
    g_autoptr(GPtrArray) found = g_ptr_array_new();
    int64_t now = l->env.now_ms(l->env.ctx);
    for (guint i = 0; children && i < children->len; i++) {
        struct notification *n = get_notification(l, children->pdata[i]);
        if (!n)
            continue;
        l->start_zxid = MAX(l->start_zxid, n->czxid);
        g_ptr_array_add(found, n);
    }
    g_ptr_array_sort(found, compare_numbers);
    for (guint i = 0; i < found->len; i++)
        process(l, found->pdata[i], /* start= */ true, now);
    purge(l, now);
}

void notification_listener_created(struct notification_listener *l, const char *name)
{
    struct notification *n = get_notification(l, name);
    int64_t now = l->env.now_ms(l->env.ctx);
    if (n && n->czxid <= l->start_zxid) /* the start was faster than the feed */
        free_notification(n);
    else if (n)
        process(l, n, /* start= */ false, now);
    purge(l, now);
}

int64_t notification_listener_last(const struct notification_listener *l)
{
    return l->last_executed;
}
