#include "fs/tree/work_report.h"

#include <errno.h>
#include <glib.h>
#include <pthread.h>
#include "fs/base/text.h"
#include "fs/tree/path.h"

struct refusal {
    int err;
    char why[];
};

struct work_report {
    gen_t gen;
    GHashTable *refused; /* part (char *) -> struct refusal */
    GHashTable *awaited; /* a set of PATH/NAME */
    GList link;          /* in `reports` */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects `reports` and their contents */
static GQueue reports = G_QUEUE_INIT;

struct work_report *work_report_new(gen_t gen)
{
    struct work_report *r = g_atomic_rc_box_new0(struct work_report);
    r->refused = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    r->awaited = text_set_new();
    r->gen = gen;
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

static void refuse(struct work_report *r, const char *part, int err, const char *why)
{
    struct refusal *refusal = g_malloc(sizeof *refusal + strlen(why) + 1);
    refusal->err = err;
    g_stpcpy(refusal->why, why);
    g_hash_table_insert(r->refused, g_strdup(part), refusal);
}

void work_report_note(struct work_report *r, const char *part, const char *why)
{
    if (!r)
        return;
    pthread_mutex_lock(&lock);
    if (why)
        refuse(r, part, EINVAL, why);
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

void work_report_await_for(gen_t gen, const char *path, const char *name)
{
    pthread_mutex_lock(&lock);
    for (const GList *link = reports.head; link; link = link->next) {
        struct work_report *r = link->data;
        if (r->gen >= gen)
            g_hash_table_add(r->awaited, path_join(path, name));
    }
    pthread_mutex_unlock(&lock);
}

void work_report_fail(int err, const char *path, const char *name, const char *why)
{
    g_autofree char *part = path_join(path, name);
    pthread_mutex_lock(&lock);
    for (const GList *link = reports.head; link; link = link->next) {
        struct work_report *r = link->data;
        if (g_hash_table_contains(r->awaited, part))
            refuse(r, part, err, why);
    }
    pthread_mutex_unlock(&lock);
}

void work_report_drop(const char *path, const char *name, const char *why)
{
    work_report_fail(EINVAL, path, name, why);
}

char *work_report_refusal(struct work_report *r, int *ret_err)
{
    if (!r)
        return NULL;
    pthread_mutex_lock(&lock);
    g_autoptr(GPtrArray) parts = text_sorted_keys(r->refused);
    const struct refusal *first = parts->len > 0 ? g_hash_table_lookup(r->refused, parts->pdata[0]) : NULL;
    char *why = first ? g_strdup(first->why) : NULL;
    if (first)
        *ret_err = first->err;
    pthread_mutex_unlock(&lock);
    return why;
}
