#include "fs/tree/work_report.h"

#include <glib.h>
#include <pthread.h>
#include "fs/base/text.h"

struct work_report {
    pthread_mutex_t lock;
    GHashTable *refused; /* part -> reason; both char* */
};

struct work_report *work_report_new(void)
{
    struct work_report *r = g_atomic_rc_box_new0(struct work_report);
    pthread_mutex_init(&r->lock, NULL);
    r->refused = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    return r;
}

struct work_report *work_report_ref(struct work_report *r)
{
    return r ? g_atomic_rc_box_acquire(r) : NULL;
}

static void clear(void *report)
{
    struct work_report *r = report;
    g_hash_table_unref(r->refused);
    pthread_mutex_destroy(&r->lock);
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
    pthread_mutex_lock(&r->lock);
    if (why)
        g_hash_table_insert(r->refused, g_strdup(part), g_strdup(why));
    else
        g_hash_table_remove(r->refused, part);
    pthread_mutex_unlock(&r->lock);
}

char *work_report_refusal(struct work_report *r)
{
    if (!r)
        return NULL;
    pthread_mutex_lock(&r->lock);
    g_autoptr(GPtrArray) parts = text_sorted_keys(r->refused);
    char *why = parts->len > 0 ? g_strdup(g_hash_table_lookup(r->refused, parts->pdata[0])) : NULL;
    pthread_mutex_unlock(&r->lock);
    return why;
}
