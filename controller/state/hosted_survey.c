#include "controller/state/hosted_survey.h"

#include <dirent.h>
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>
#include "controller/broker/broker.h"
#include "controller/disk/log_names.h"
#include "fs/base/relocation.h"
#include "fs/base/text.h"

enum { STALL_SECONDS = 5 };

/* The thread owns the survey until it has been joined. */
struct disk_scan {
    pthread_t thread;
    struct survey *survey;
    GHashTable *topic_ids; /* "BROKER/DIRECTORY" -> the id of the topic that the broker has in that directory */
    atomic_uint entries;   /* how many it has read, which shows whether it makes progress */
};

/* ---- the brokers' memory ---- */

struct role_reading {
    struct survey *survey;
    const struct hosted_view *broker;
    GHashTable *topic_ids;
};

static bool add_topic_id(void *role_reading, const struct replica_view *view)
{
    const struct role_reading *reading = role_reading;
    char *key = g_strdup_printf("%d/%s-%d", reading->broker->id, view->topic->name, view->partition);
    g_hash_table_insert(reading->topic_ids, key, g_string_chunk_insert_const(reading->survey->names, view->topic->id));
    return true;
}

static bool add_role(void *role_reading, const struct replica_view *view)
{
    const struct role_reading *reading = role_reading;
    struct surveyed_replica *r =
            survey_add_replica(reading->survey, reading->broker->id, view->topic->name, view->partition);
    r->is_unknown = view->role == REPLICA_OFFLINE;
    r->leads = view->role == REPLICA_LEADER;
    r->leader_epoch = view->leader_epoch;
    g_strlcpy(r->topic_id, view->topic->id, sizeof r->topic_id);
    if (view->dir >= 0)
        r->log_dir = relocated_path(reading->broker->now.log_dirs[view->dir]);
    if (r->leads) {
        r->partition_epoch = view->partition_epoch;
        r->replicas = broker_ids_ref(view->replicas);
        r->isr = broker_ids_ref(view->isr);
    }
    return true;
}

static void add_undeleted(struct survey *s, const struct hosted_view *b)
{
    g_autoptr(GPtrArray) paths = text_sorted_keys(b->undeleted);
    for (guint i = 0; i < paths->len; i++) {
        g_autofree char *now = relocated_path(paths->pdata[i]);
        const struct undeleted_log log = {
                b->id, g_string_chunk_insert(s->names, now), g_hash_table_lookup(b->undeleted, paths->pdata[i])};
        g_array_append_val(s->undeleted, log);
    }
}

static void add_broker(void *disk_scan, const struct hosted_view *b)
{
    const struct disk_scan *scan = disk_scan;
    struct survey *s = scan->survey;
    struct role_reading reading = {s, b, scan->topic_ids};
    add_undeleted(s, b);
    if (!b->now.core) {
        survey_add_unseen(s, "log dirs of broker %d (it is %s)", b->id, b->state);
        return;
    }
    struct surveyed_broker *broker = survey_add_broker(s, b->id);
    g_autoptr(GPtrArray) topics = metadata_cache_topics(broker_metadata(b->now.core));
    for (guint i = 0; i < topics->len; i++)
        g_ptr_array_add(broker->cached_topics, g_strdup(topics->pdata[i]));
    for (size_t i = 0; i < b->now.n_log_dirs; i++) {
        if (b->online[i])
            check_log_dirs_add(broker->log_dirs, b->now.log_dirs[i]);
        else
            survey_add_unseen(s, "log dir %s (it is offline)", b->now.log_dirs[i]);
    }
    /* A cluster that repairs edits keeps its brokers' roles equal to the tree, so those need not be read. */
    broker->has_roles = !broker_repairs(b->now.core) && broker_controller_id(b->now.core) >= 0;
    s->has_roles |= broker->has_roles;
    if (broker->has_roles)
        broker_each_replica(b->now.core, add_role, &reading);
    broker_each_replica(b->now.core, add_topic_id, &reading);
    s->is_of_copy |= full_logs_adopt(b->now.full_logs); /* Adopted log dirs come with a tree from a backup. */
}

/* ---- their disks ---- */

static void add_failure(struct survey *s, const char *what, const char *why)
{
    survey_add_unseen(s, "%s (%s)", what, why);
    s->failure = s->unseen->pdata[s->unseen->len - 1];
}

/* Returns 0 or an errno. Only the names are read, because opening every replica would take long on a large cluster. */
static int list_log_dir(struct disk_scan *scan, int32_t broker, struct check_log_dir *dir)
{
    g_autofree char *at_start = dir->path;
    dir->path = relocated_path(at_start);
    DIR *entries = opendir(dir->path);
    if (!entries)
        return errno;
    for (;;) {
        char topic[NAME_MAX + 1];
        int32_t partition;
        errno = 0;
        const struct dirent *e = readdir(entries);
        if (!e)
            break;
        scan->entries++;
        bool is_directory = e->d_type == DT_DIR || e->d_type == DT_UNKNOWN;
        enum log_name_kind kind = is_directory ? log_name_parse(e->d_name, topic, &partition) : LOG_UNKNOWN;
        if (kind != LOG_CURRENT && kind != LOG_STRAY)
            continue;
        g_autofree char *key = g_strdup_printf("%d/%s", broker, e->d_name);
        const char *topic_id = g_hash_table_lookup(scan->topic_ids, key);
        check_log_dir_add(dir, e->d_name, topic, partition, topic_id, kind == LOG_STRAY);
    }
    int err = errno;
    closedir(entries);
    return err;
}

static void forget_removed(struct disk_scan *scan)
{
    GArray *undeleted = scan->survey->undeleted;
    for (guint i = undeleted->len; i-- > 0; scan->entries++)
        if (access(g_array_index(undeleted, struct undeleted_log, i).path, F_OK) < 0 && errno == ENOENT)
            g_array_remove_index(undeleted, i);
}

static void *list_log_dirs(void *disk_scan)
{
    struct disk_scan *scan = disk_scan;
    pthread_setname_np(pthread_self(), "scan");
    forget_removed(scan);
    for (guint b = 0; b < scan->survey->brokers->len; b++) {
        const struct surveyed_broker *broker = scan->survey->brokers->pdata[b];
        for (guint i = 0; i < broker->log_dirs->len; i++) {
            struct check_log_dir *dir = broker->log_dirs->pdata[i];
            int err = list_log_dir(scan, broker->id, dir);
            g_autofree char *what = g_strconcat("log dir ", dir->path, NULL);
            if (err != 0)
                add_failure(scan->survey, what, g_strerror(err));
        }
    }
    g_clear_pointer(&scan->topic_ids, g_hash_table_unref);
    return NULL;
}

/* Returns false if the scan has stopped making progress. */
static bool await_scan(struct disk_scan *scan)
{
    for (;;) {
        unsigned before = scan->entries;
        struct timespec deadline;
        clock_gettime(CLOCK_REALTIME, &deadline);
        deadline.tv_sec += STALL_SECONDS;
        if (pthread_timedjoin_np(scan->thread, NULL, &deadline) == 0)
            return true;
        if (scan->entries == before)
            return false;
    }
}

/* Frees the scan and returns true if its thread has ended. */
static bool collect(struct disk_scan *scan)
{
    if (pthread_tryjoin_np(scan->thread, NULL) != 0)
        return false;
    survey_free(scan->survey);
    g_free(scan);
    return true;
}

void disk_scan_abandon(struct disk_scan *scan)
{
    if (scan && !collect(scan))
        pthread_detach(scan->thread);
}

/* ---- the whole ---- */

static struct survey *new_survey(void)
{
    struct survey *s = survey_new();
    s->is_hosted = s->has_asked = true;
    return s;
}

static struct survey *failed_survey(const char *why)
{
    struct survey *s = new_survey();
    add_failure(s, "log dirs and metadata caches of the brokers", why);
    return s;
}

struct survey *hosted_survey(struct mirror *tree, const struct brokers_port *brokers, struct disk_scan **stuck)
{
    static const char hangs[] = "a disk does not respond";
    if (*stuck && !collect(*stuck))
        return failed_survey(hangs);
    *stuck = NULL;
    g_autofree struct disk_scan *scan = g_new0(struct disk_scan, 1);
    scan->survey = new_survey();
    scan->topic_ids = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    scan->survey->roles_zxid = mirror_zxid(tree);
    scan->survey->assignments = survey_assignments(tree);
    scan->survey->is_unconfirmed = !scan->survey->assignments;
    int err = brokers->inspect(brokers->ctx, -1, add_broker, scan);
    if (err == 0)
        err = pthread_create(&scan->thread, NULL, list_log_dirs, scan);
    if (err != 0) {
        g_hash_table_unref(scan->topic_ids);
        survey_free(scan->survey);
        return failed_survey(g_strerror(err));
    }
    if (await_scan(scan))
        return scan->survey;
    *stuck = g_steal_pointer(&scan);
    return failed_survey(hangs);
}
