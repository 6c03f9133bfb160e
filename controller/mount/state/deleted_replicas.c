/* The table in `topics/T/status` while a hosted cluster deletes the topic. */
#include <errno.h>
#include <string.h>
#include "controller/admin/readers/inventory.h"
#include "controller/mount/state/for_people.h"

/* What one broker's log dirs have of the topic. */
struct directories {
    GPtrArray *log_dirs; /* char *; NULL if the broker is not hosted here */
    GHashTable *names;   /* TOPIC-PARTITION -> what to say about it */
    bool is_complete;
};

static void directories_free(void *directories)
{
    struct directories *d = directories;
    g_clear_pointer(&d->log_dirs, g_ptr_array_unref);
    g_hash_table_unref(d->names);
    g_free(d);
}

static void note_log_dirs(void *directories, const struct hosted_view *b)
{
    if (b->log_dirs)
        ((struct directories *)directories)->log_dirs = g_ptr_array_ref(b->log_dirs);
}

/* A broker renames the directory to TOPIC-PARTITION.ID-delete before it removes it. */
static void note_entry(struct directories *d, const char *topic, const char *name)
{
    if (!g_str_has_prefix(name, topic))
        return;
    const char *dot = strrchr(name, '.');
    if (!dot || !g_str_has_suffix(name, "-delete")) {
        g_hash_table_replace(d->names, g_strdup(name), (char *)"still there");
        return;
    }
    g_autofree char *original = g_strndup(name, (gsize)(dot - name));
    if (!g_hash_table_contains(d->names, original))
        g_hash_table_insert(d->names, g_steal_pointer(&original), (char *)"renamed, still there");
}

/* It lists the disks itself, because a broker that is stopped cannot be asked. */
static struct directories *find_directories(struct state_file *f, int32_t broker)
{
    const struct brokers_port *brokers = f->query->readers->config.brokers;
    struct directories *d = g_new0(struct directories, 1);
    d->names = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    brokers->inspect(brokers->ctx, broker, note_log_dirs, d);
    d->is_complete = d->log_dirs != NULL;
    if (!d->log_dirs)
        query_fail(f->query, ENOENT, "broker %d has no valid properties file in this cluster", broker);
    for (guint i = 0; d->log_dirs && i < d->log_dirs->len; i++) {
        g_autoptr(GError) error = NULL;
        g_autoptr(GDir) dir = g_dir_open(d->log_dirs->pdata[i], 0, &error);
        for (const char *name; dir && (name = g_dir_read_name(dir));)
            note_entry(d, f->topic, name);
        if (!dir) {
            d->is_complete = false;
            query_fail(f->query, EIO, "a log dir of broker %d cannot be listed: %s", broker,
                    (char *)d->log_dirs->pdata[i]);
        }
    }
    return d;
}

static const char *directory_of(struct state_file *f, GHashTable *by_broker, int32_t partition, int32_t broker)
{
    if (!g_hash_table_contains(by_broker, GINT_TO_POINTER(broker)))
        g_hash_table_insert(by_broker, GINT_TO_POINTER(broker), find_directories(f, broker));
    const struct directories *d = g_hash_table_lookup(by_broker, GINT_TO_POINTER(broker));
    g_autofree char *name = partition_name(f->topic, partition);
    const char *found = g_hash_table_lookup(d->names, name);
    if (found)
        return found;
    return d->is_complete ? "removed" : UNKNOWN_WORD;
}

/* The controller forgets a replica when the deletion ends, which can happen during this read. */
static const char *state_of(struct state_file *f, int32_t partition, int32_t broker)
{
    struct query *q = f->query;
    struct state_file replica = *f;
    struct failure earlier = query_take_failure(q);
    g_autoptr(GString) line = g_string_new(NULL);
    const char *state = UNKNOWN_WORD;
    replica.partition = partition;
    replica.broker = broker;
    if (show_view(&replica, (struct view_request){.view = VIEW_REPLICA}, line))
        state = query_format(q, "%s", g_strchomp(line->str));
    else if (q->failure.err == ENOENT)
        state = "NonExistentReplica";
    q->failure = earlier;
    return state;
}

void append_deleted_replicas(struct state_file *f, const struct topic_info *t)
{
    g_autoptr(GHashTable) by_broker = g_hash_table_new_full(NULL, NULL, NULL, directories_free);
    g_autoptr(Sheet) sheet = sheet_new(">PARTITION,>BROKER,STATE,DIRECTORY");
    WIRE_FOREACH (p, t->partitions) {
        /* The order of an assignment names the preferred leader, which no longer matters here. */
        WIRE_SORT(p->replicas, id_compare);
        WIRE_FOREACH (r, p->replicas) {
            sheet_id(sheet, p->id);
            sheet_id(sheet, r->broker);
            sheet_text(sheet, state_of(f, p->id, r->broker));
            sheet_text(sheet, directory_of(f, by_broker, p->id, r->broker));
        }
    }
    append_doubts(f, "some directories");
    g_string_append_c(f->text, '\n');
    sheet_append(sheet, f->text);
}
