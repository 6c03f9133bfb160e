#include "controller/admin/last_reads.h"

#include <pthread.h>
#include <string.h>
#include "controller/config/dynamic_broker.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

struct last_reads {
    pthread_mutex_t lock;
    GHashTable *data; /* path -> struct bytes, which may be NULL */
};

static void unref(void *data)
{
    bytes_unref(data);
}

struct last_reads *last_reads_new(void)
{
    struct last_reads *l = g_new(struct last_reads, 1);
    pthread_mutex_init(&l->lock, NULL);
    l->data = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, unref);
    return l;
}

void last_reads_free(struct last_reads *l)
{
    if (!l)
        return;
    g_hash_table_unref(l->data);
    pthread_mutex_destroy(&l->lock);
    g_free(l);
}

void last_reads_forget(struct last_reads *l, const char *path)
{
    pthread_mutex_lock(&l->lock);
    g_hash_table_remove(l->data, path);
    pthread_mutex_unlock(&l->lock);
}

void last_reads_note(struct last_reads *l, const char *path, struct bytes *data)
{
    if (!path_is_under(path, "/config"))
        return;
    pthread_mutex_lock(&l->lock);
    g_hash_table_replace(l->data, g_strdup(path), bytes_ref(data));
    pthread_mutex_unlock(&l->lock);
}

/* Returns NULL if the file has not been read. */
static GHashTable *last_pairs(struct last_reads *l, const char *path)
{
    gpointer found = NULL;
    if (!l)
        return NULL;
    pthread_mutex_lock(&l->lock);
    bool was_read = g_hash_table_lookup_extended(l->data, path, NULL, &found);
    g_autoptr(Bytes) data = bytes_ref(found);
    pthread_mutex_unlock(&l->lock);
    return was_read ? config_pairs(data) : NULL;
}

static void warn_of_revert(const struct entity_update *u, const char *key, struct plan *plan)
{
    const char *value = g_hash_table_lookup(u->before, key);
    bool is_secret = value && (strcmp(value, HIDDEN_VALUE) == 0 || credential_mechanism(key) != 0);
    g_autofree char *command = is_secret ? NULL : config_command(u, key, value);
    plan_warn(plan, "this reverts %s, which another client has %s since the file was last read%s%s", text_clip(key),
            value ? "changed" : "removed", command ? ". To restore that change: " : "", command ? command : "");
}

void last_reads_warn_of_reverts(const struct admin *a, const struct entity_update *u, struct plan *plan)
{
    g_autoptr(GHashTable) read = u->op->scope == SCOPE_KEYS ? NULL : last_pairs(a->last_reads, u->path);
    g_autoptr(GPtrArray) changed = read && !u->op->temporary ? config_changed_keys(read, u->before) : NULL;
    for (guint i = 0; changed && i < changed->len; i++) {
        const char *key = changed->pdata[i];
        if (g_strcmp0(g_hash_table_lookup(u->after, key), g_hash_table_lookup(read, key)) == 0)
            warn_of_revert(u, key, plan);
    }
}

/* The values come from the tree, because a broker may print them in another form than they were written in. */
void last_reads_note_write(const struct admin *a, const struct entity_update *u, const GPtrArray *keys)
{
    g_autoptr(GHashTable) read = last_pairs(a->last_reads, u->path);
    if (!read)
        return;
    g_autoptr(Bytes) shown = lookup_data(a->mirror, u->path);
    g_autoptr(GHashTable) now = config_pairs(shown);
    for (guint i = 0; i < keys->len; i++) {
        const char *key = keys->pdata[i], *value = g_hash_table_lookup(now, key);
        if (value)
            g_hash_table_replace(read, g_strdup(key), g_strdup(value));
        else
            g_hash_table_remove(read, key);
    }
    g_autoptr(Bytes) data = config_entity_encode(read);
    last_reads_note(a->last_reads, u->path, data);
}
