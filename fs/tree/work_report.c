#include "fs/tree/work_report.h"

#include <glib.h>
#include <pthread.h>
#include "fs/base/text.h"
#include "fs/tree/path.h"

struct work_report {
    GHashTable *refused; /* part -> reason; both char* */
    GHashTable *awaited; /* a set of PATH/NAME */
    GList link;          /* in `reports` */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects `reports` and their contents */
static GQueue reports = G_QUEUE_INIT;

struct work_report *work_report_new(void)
{
    struct work_report *r = g_atomic_rc_box_new0(struct work_report);
    r->refused = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    r->awaited = text_set_new();
    r->link.data = r;
    pthread_mutex_lock(&lock);
    g_queue_push_tail_link(&reports, &r->link);
    pthread_mutex_unlock(&lock);
    return r;
}

struct work_report *work_report_ref(struct work_report *r)
{
    return r ? g_atomic_rc_box_acquire(r) : NULL;
}

static void clear(void *report)
{
    struct work_report *r = report;
    pthread_mutex_lock(&lock);
    g_queue_unlink(&reports, &r->link);
    pthread_mutex_unlock(&lock);
    g_hash_table_unref(r->refused);
    g_hash_table_unref(r->awaited);
}

void work_report_unref(struct work_report *r)
{
    if (r)
        g_atomic_rc_box_release_full(r, clear);
}

void work_report_note(struct work_report *r, const char *part, const char *why)
{
    if (!r)
        return;
    pthread_mutex_lock(&lock);
    if (why)
        g_hash_table_insert(r->refused, g_strdup(part), g_strdup(why));
    else
        g_hash_table_remove(r->refused, part);
    pthread_mutex_unlock(&lock);
}

void work_report_await(struct work_report *r, const char *path, const char *name)
{
    if (!r)
        return;
    pthread_mutex_lock(&lock);
    g_hash_table_add(r->awaited, path_join(path, name));
    pthread_mutex_unlock(&lock);
}

void work_report_drop(const char *path, const char *name, const char *why)
{
    g_autofree char *part = path_join(path, name);
    pthread_mutex_lock(&lock);
    for (const GList *link = reports.head; link; link = link->next) {
        struct work_report *r = link->data;
        if (g_hash_table_contains(r->awaited, part))
            g_hash_table_insert(r->refused, g_strdup(part), g_strdup(why));
    }
    pthread_mutex_unlock(&lock);
}

char *work_report_refusal(struct work_report *r)
{
    if (!r)
        return NULL;
    pthread_mutex_lock(&lock);
    g_autoptr(GPtrArray) parts = text_sorted_keys(r->refused);
    char *why = parts->len > 0 ? g_strdup(g_hash_table_lookup(r->refused, parts->pdata[0])) : NULL;
    pthread_mutex_unlock(&lock);
    return why;
}
