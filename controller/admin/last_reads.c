#include "controller/admin/last_reads.h"

#include <pthread.h>
#include <string.h>
#include "controller/admin/record.h"
#include "controller/admin/write.h"
#include "controller/kafka/lookup.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

enum { SWEEP_MS = 60000, REVERT_MS = REVERT_MINUTES * 60000 };

/* In these structs, a NULL value means that the file lacks the key. */
struct dated_value {
    char *value;
    int64_t at_ms;
    uint64_t write; /* the number of the unfinished write that sets this value, or 0 */
};

struct history {
    char *theirs;     /* the latest value from another client */
    GArray *old;      /* struct dated_value: the values that other clients have replaced, oldest first */
    GArray *expected; /* struct dated_value: the values that this mount is writing, until the tree shows them */
    bool is_unread;   /* `theirs` has replaced `last_read` since the file was last read */
    char *last_read;
};

struct file {
    struct bytes *data; /* the file's current content, shared with the tree */
    bool exists, was_read;
    GHashTable *keys;    /* key -> struct history; NULL for most files */
    GHashTable *removed; /* the keys and values that the file had before the mount's last write removed it, or NULL */
    uint64_t sending;    /* the number of the write whose requests are under way, or 0 */
};

struct last_reads {
    pthread_mutex_t lock;
    GHashTable *files; /* path -> struct file */
    int64_t (*now_ms)(void);
    int64_t swept_ms;
    uint64_t writes;
};

static void clear_value(void *item)
{
    g_free(((struct dated_value *)item)->value);
}

static GArray *values_new(void)
{
    GArray *values = g_array_new(FALSE, FALSE, sizeof(struct dated_value));
    g_array_set_clear_func(values, clear_value);
    return values;
}

static void add_value(const struct last_reads *l, GArray *values, const char *value, uint64_t write)
{
    const struct dated_value v = {g_strdup(value), l->now_ms(), write};
    if (values->len == MAX_OLD_VALUES)
        g_array_remove_index(values, 0);
    g_array_append_val(values, v);
}

static void expire_values(const struct last_reads *l, GArray *values)
{
    while (values->len > 0 && l->now_ms() - g_array_index(values, struct dated_value, 0).at_ms > REVERT_MS)
        g_array_remove_index(values, 0);
}

static void history_free(void *item)
{
    struct history *h = item;
    g_free(h->theirs);
    g_free(h->last_read);
    g_array_unref(h->old);
    g_array_unref(h->expected);
    g_free(h);
}

static struct history *history_of(struct file *f, const char *key)
{
    if (!f->keys)
        f->keys = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, history_free);
    struct history *h = g_hash_table_lookup(f->keys, key);
    if (!h) {
        h = g_new(struct history, 1);
        *h = (struct history){.old = values_new(), .expected = values_new()};
        g_hash_table_insert(f->keys, g_strdup(key), h);
    }
    return h;
}

/* Drops the expired values, and returns whether nothing is left of the history. */
static gboolean expire_history(void *key, void *history, void *l)
{
    struct history *h = history;
    expire_values(l, h->old);
    expire_values(l, h->expected);
    return h->old->len == 0 && h->expected->len == 0 && !h->is_unread;
}

/* Drops the expired histories, and returns whether the file can be forgotten. */
static gboolean expire_file(void *path, void *file, void *l)
{
    struct file *f = file;
    if (f->keys)
        g_hash_table_foreach_remove(f->keys, expire_history, l);
    if (f->keys && g_hash_table_size(f->keys) > 0)
        return FALSE;
    g_clear_pointer(&f->keys, g_hash_table_unref);
    g_clear_pointer(&f->removed, g_hash_table_unref);
    return !f->exists;
}

/* ---- following the tree ---- */

GHashTable *last_reads_acl_pairs(const GArray *acls)
{
    GHashTable *pairs = config_pairs(NULL);
    for (guint i = 0; i < acls->len; i++)
        g_hash_table_replace(pairs, acl_line(&g_array_index(acls, struct acl, i)), g_strdup(""));
    return pairs;
}

static GHashTable *pairs_of(const char *path, const struct bytes *data)
{
    if (path_is_under(path, "/config"))
        return config_pairs(data);
    g_autoptr(GArray) acls = acls_decode(data);
    return last_reads_acl_pairs(acls);
}

static const char *const roots[] = {"/config/topics", "/config/brokers", "/config/clients", "/config/users",
        "/config/ips", "/kafka-acl", "/kafka-acl-extended"};

static bool is_followed(const char *path)
{
    for (size_t i = 0; i < G_N_ELEMENTS(roots); i++)
        if (path_is_under(path, roots[i]))
            return true;
    return false;
}

/* Returns whether this mount has written `value`. If so, it drops that value and the older ones from `h->expected`.
 * While a write's requests are under way, any value matches, because a broker may hide a value or reformat it. */
static bool take_expected(const struct file *f, struct history *h, const char *value)
{
    for (guint i = h->expected->len; i-- > 0;) {
        const struct dated_value *v = &g_array_index(h->expected, struct dated_value, i);
        bool is_under_way = f->sending != 0 && v->write == f->sending;
        if (is_under_way || g_strcmp0(v->value, value) == 0) {
            g_array_remove_range(h->expected, 0, i + 1);
            return true;
        }
    }
    return false;
}

static void note_change(struct last_reads *l, struct file *f, const char *key, const char *old, const char *value)
{
    struct history *h = history_of(f, key);
    if (take_expected(f, h, value)) {
        h->is_unread = false;
        return;
    }
    add_value(l, h->old, old, 0);
    g_free(h->theirs);
    h->theirs = g_strdup(value);
    if (!h->is_unread) {
        g_free(h->last_read);
        h->last_read = g_strdup(old);
    }
    h->is_unread = f->was_read && g_strcmp0(h->last_read, value) != 0;
}

/* Stores the file's new data, and notes each changed key. The first data of a file does not count as a change, because
 * nobody can have an older copy to write back. */
static void update_file(struct last_reads *l, const char *path, struct bytes *data, bool exists)
{
    struct file *f = g_hash_table_lookup(l->files, path);
    if (bytes_error(data) != 0 || (!f && !data))
        return;
    if (f) {
        g_autoptr(GHashTable) before = pairs_of(path, f->data), after = pairs_of(path, data);
        g_autoptr(GPtrArray) keys = config_changed_keys(before, after);
        for (guint i = 0; i < keys->len; i++) {
            const char *key = keys->pdata[i];
            note_change(l, f, key, g_hash_table_lookup(before, key), g_hash_table_lookup(after, key));
        }
    } else {
        f = g_new0(struct file, 1);
        g_hash_table_insert(l->files, g_strdup(path), f);
    }
    bytes_unref(f->data);
    f->data = bytes_ref(data);
    f->exists = exists;
}

static void add_existing_files(struct last_reads *l, struct mirror *m)
{
    g_autoptr(GPtrArray) paths = g_ptr_array_new_with_free_func(g_free);
    for (size_t i = 0; i < G_N_ELEMENTS(roots); i++)
        g_ptr_array_add(paths, g_strdup(roots[i]));
    for (guint i = 0; i < paths->len; i++) {
        const char *path = paths->pdata[i];
        g_autoptr(Bytes) data = lookup_data(m, path);
        g_autoptr(GPtrArray) children = mirror_children(m, path);
        update_file(l, path, data, /* exists= */ true);
        for (guint k = 0; children && k < children->len; k++)
            g_ptr_array_add(paths, path_join(path, children->pdata[k]));
    }
}

static void file_free(void *item)
{
    struct file *f = item;
    bytes_unref(f->data);
    g_clear_pointer(&f->keys, g_hash_table_unref);
    g_clear_pointer(&f->removed, g_hash_table_unref);
    g_free(f);
}

struct last_reads *last_reads_new(struct mirror *m, int64_t (*now_ms)(void))
{
    struct last_reads *l = g_new0(struct last_reads, 1);
    pthread_mutex_init(&l->lock, NULL);
    l->files = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, file_free);
    l->now_ms = now_ms;
    add_existing_files(l, m);
    return l;
}

void last_reads_free(struct last_reads *l)
{
    if (!l)
        return;
    g_hash_table_unref(l->files);
    pthread_mutex_destroy(&l->lock);
    g_free(l);
}

void last_reads_feed(struct last_reads *l, const struct commit *commit)
{
    if (!l)
        return;
    pthread_mutex_lock(&l->lock);
    if (l->now_ms() - l->swept_ms >= SWEEP_MS) {
        g_hash_table_foreach_remove(l->files, expire_file, l);
        l->swept_ms = l->now_ms();
    }
    for (size_t i = 0; i < commit->n_changes; i++) {
        const struct change *c = &commit->changes[i];
        bool exists = c->type != NODE_DELETED;
        if (is_followed(c->path))
            update_file(l, c->path, exists ? c->data : NULL, exists);
    }
    pthread_mutex_unlock(&l->lock);
}

/* Takes the lock and returns the file. If the file is unknown, it returns NULL and does not hold the lock. */
static struct file *lock_file(struct last_reads *l, const char *path)
{
    if (!l)
        return NULL;
    pthread_mutex_lock(&l->lock);
    struct file *f = g_hash_table_lookup(l->files, path);
    if (!f)
        pthread_mutex_unlock(&l->lock);
    return f;
}

void last_reads_forget(struct last_reads *l, const char *path)
{
    if (!lock_file(l, path))
        return;
    g_hash_table_remove(l->files, path);
    pthread_mutex_unlock(&l->lock);
}

static void mark_read(void *key, void *history, void *unused)
{
    ((struct history *)history)->is_unread = false;
}

void last_reads_note(struct last_reads *l, const char *path, struct bytes *data)
{
    struct file *f = lock_file(l, path);
    if (!f)
        return;
    f->was_read = true;
    if (f->keys && bytes_equal(data, f->data))
        g_hash_table_foreach(f->keys, mark_read, NULL);
    pthread_mutex_unlock(&l->lock);
}

/* ---- the mount's own changes ---- */

void last_reads_expect(struct last_reads *l, const char *path, const char *key, const char *value)
{
    struct file *f = lock_file(l, path);
    if (!f)
        return;
    add_value(l, history_of(f, key)->expected, value, 0);
    pthread_mutex_unlock(&l->lock);
}

/* Stops expecting the values of this write. With `may_show`, they stay expected, because the tree may yet show them. */
static void end_expected(struct file *f, uint64_t write, bool may_show)
{
    g_autoptr(GList) histories = f->keys ? g_hash_table_get_values(f->keys) : NULL;
    for (const GList *h = histories; h; h = h->next) {
        GArray *expected = ((struct history *)h->data)->expected;
        for (guint i = expected->len; i-- > 0;) {
            struct dated_value *v = &g_array_index(expected, struct dated_value, i);
            if (v->write == write && may_show)
                v->write = 0;
            else if (v->write == write)
                g_array_remove_index(expected, i);
        }
    }
}

struct own_write {
    struct last_reads *reads;
    char *path;
    uint64_t number;
    GHashTable *removed; /* the file's pairs, if the write removes it */
};

static void end_write(void *arg, enum txn_fate fate)
{
    g_autofree struct own_write *w = arg;
    g_autofree char *path = w->path;
    g_autoptr(GHashTable) removed = w->removed;
    struct file *f = lock_file(w->reads, path);
    if (!f)
        return;
    end_expected(f, w->number, fate != TXN_NOT_COMMITTED);
    if (fate == TXN_COMMITTED) {
        g_clear_pointer(&f->removed, g_hash_table_unref);
        f->removed = g_steal_pointer(&removed);
    }
    pthread_mutex_unlock(&w->reads->lock);
}

void last_reads_begin_write(const struct admin *a, const struct file_write *w, struct plan *plan)
{
    struct last_reads *l = a->last_reads;
    struct file *f = a->write->request ? lock_file(l, w->path) : NULL;
    if (!f)
        return;
    struct own_write *own = g_new(struct own_write, 1);
    *own = (struct own_write){l, g_strdup(w->path), ++l->writes, w->removes_file ? g_hash_table_ref(w->before) : NULL};
    g_autoptr(GPtrArray) keys = config_changed_keys(w->before, w->after);
    for (guint i = 0; i < keys->len; i++) {
        const char *key = keys->pdata[i];
        add_value(l, history_of(f, key)->expected, g_hash_table_lookup(w->after, key), own->number);
    }
    if (plan->carried_out)
        f->sending = own->number;
    pthread_mutex_unlock(&l->lock);
    plan_on_end(plan, end_write, own);
}

void last_reads_end_requests(const struct admin *a, const char *path, const struct plan *plan)
{
    struct file *f = lock_file(a->last_reads, path);
    if (!f)
        return;
    end_expected(f, f->sending, plan->record->applied || plan->record->in_doubt);
    f->sending = 0;
    pthread_mutex_unlock(&a->last_reads->lock);
}

/* ---- reverts ---- */

static bool was_replaced(const struct history *h, const char *value)
{
    for (guint i = 0; i < h->old->len; i++)
        if (g_strcmp0(g_array_index(h->old, struct dated_value, i).value, value) == 0)
            return true;
    return false;
}

/* Adds the key to `reverts` if the write reverts another client's value. If the mount has just removed the file, the
 * write is compared with the file's values before that, because programs such as mv remove a file and then write it. */
static void add_if_reverted(const struct file *f, const struct file_write *w, const char *key, GArray *reverts)
{
    const struct history *h = g_hash_table_lookup(f->keys, key);
    const char *now = g_hash_table_lookup(w->before, key), *value = g_hash_table_lookup(w->after, key);
    if (!now && f->removed)
        now = g_hash_table_lookup(f->removed, key);
    if (g_strcmp0(now, h->theirs) != 0 || g_strcmp0(now, value) == 0)
        return;
    bool is_unread = h->is_unread && g_strcmp0(value, h->last_read) == 0;
    if (is_unread || (!w->removes_file && was_replaced(h, value))) {
        const struct revert r = {g_strdup(key), g_strdup(now), is_unread};
        g_array_append_val(reverts, r);
    }
}

static void clear_revert(void *item)
{
    struct revert *r = item;
    g_free(r->key);
    g_free(r->value);
}

GArray *last_reads_find_reverts(struct last_reads *l, const struct file_write *w)
{
    GArray *reverts = g_array_new(FALSE, FALSE, sizeof(struct revert));
    g_array_set_clear_func(reverts, clear_revert);
    struct file *f = lock_file(l, w->path);
    if (!f)
        return reverts;
    expire_file(NULL, f, l);
    g_autoptr(GPtrArray) keys = f->keys ? text_sorted_keys(f->keys) : NULL;
    for (guint i = 0; keys && i < keys->len; i++)
        add_if_reverted(f, w, keys->pdata[i], reverts);
    pthread_mutex_unlock(&l->lock);
    return reverts;
}

void revert_warn(const struct revert *r, const char *what, const char *verb, const char *command, struct plan *plan)
{
    g_autofree char *recently = g_strdup_printf("in the last %d minutes", REVERT_MINUTES);
    plan_warn(plan, "this reverts %s, which another client has %s %s%s%s", what, verb,
            r->is_unread ? "since the file was last read" : recently, command ? ". To restore that change: " : "",
            command ? command : "");
}
