#include "controller/remote/bootstrap/ages.h"

#include <pthread.h>
#include <string.h>
#include "fs/tree/path.h"

const char *const settings_directories[] = {"/config/topics", "/config/brokers", "/config/groups",
        "/config/client-metrics", "/config/users", "/config/clients", "/config/ips", "/kafka-acl",
        "/kafka-acl-extended", NULL};

struct ages {
    pthread_mutex_t lock;
    GHashTable *read_ms; /* path -> int64_t */
};

struct ages *ages_new(void)
{
    struct ages *a = g_new(struct ages, 1);
    pthread_mutex_init(&a->lock, NULL);
    a->read_ms = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    return a;
}

void ages_free(struct ages *a)
{
    g_hash_table_unref(a->read_ms);
    pthread_mutex_destroy(&a->lock);
    g_free(a);
}

const char *settings_directory_of(const char *path)
{
    for (const char *const *directory = settings_directories; *directory; directory++)
        if (path_is_under(path, *directory) && strcmp(path, *directory) != 0)
            return *directory;
    return NULL;
}

static gboolean is_under(void *path, void *read_ms, void *top)
{
    return path_is_under(path, top);
}

/* With the lock. A directory's time replaces those of its files, which would otherwise pile up. */
static void forget(struct ages *a, const char *path)
{
    if (settings_directory_of(path))
        g_hash_table_remove(a->read_ms, path);
    else
        g_hash_table_foreach_remove(a->read_ms, is_under, (char *)path);
}

void ages_note(struct ages *a, const char *path, int64_t read_ms)
{
    pthread_mutex_lock(&a->lock);
    forget(a, path);
    g_hash_table_insert(a->read_ms, g_strdup(path), g_memdup2(&read_ms, sizeof read_ms));
    pthread_mutex_unlock(&a->lock);
}

void ages_forget(struct ages *a, const char *path)
{
    pthread_mutex_lock(&a->lock);
    forget(a, path);
    pthread_mutex_unlock(&a->lock);
}

int64_t ages_read_ms(struct ages *a, const char *path)
{
    pthread_mutex_lock(&a->lock);
    const int64_t *noted = g_hash_table_lookup(a->read_ms, path);
    if (!noted && settings_directory_of(path))
        noted = g_hash_table_lookup(a->read_ms, settings_directory_of(path));
    int64_t read_ms = noted ? *noted : NEVER_READ;
    pthread_mutex_unlock(&a->lock);
    return read_ms;
}

int64_t ages_oldest_ms(struct ages *a, int64_t now_ms)
{
    int64_t oldest_ms = now_ms;
    GHashTableIter it;
    gpointer read_ms;
    pthread_mutex_lock(&a->lock);
    g_hash_table_iter_init(&it, a->read_ms);
    while (g_hash_table_iter_next(&it, NULL, &read_ms))
        oldest_ms = MIN(oldest_ms, *(const int64_t *)read_ms);
    pthread_mutex_unlock(&a->lock);
    return oldest_ms;
}
