#include "controller/mount/state/hosted_survey.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "controller/brokers/broker/broker.h"
#include "controller/config/manager.h"
#include "controller/mount/state/disk_survey.h"
#include "fs/base/relocation.h"
#include "fs/base/text.h"

enum { STALL_SECONDS = 5 };

/* The thread owns the survey until it has been joined. */
struct disk_scan {
    pthread_t thread;
    struct survey *survey;
    atomic_uint entries; /* how many it has read, which shows whether it makes progress */
};

/* ---- the brokers' memory ---- */

struct role_reading {
    struct survey *survey;
    int32_t broker;
};

static bool add_role(void *role_reading, const struct replica_view *view)
{
    const struct role_reading *reading = role_reading;
    struct surveyed_replica *r =
            survey_add_replica(reading->survey, reading->broker, view->topic->name, view->partition);
    r->is_unknown = view->role == REPLICA_OFFLINE;
    r->leads = view->role == REPLICA_LEADER;
    r->is_idle = view->role == REPLICA_NONE;
    r->leader_epoch = view->leader_epoch;
    r->partition_epoch = view->partition_epoch;
    r->topic_czxid = view->topic_czxid;
    g_strlcpy(r->topic_id, view->topic->id, sizeof r->topic_id);
    if (r->leads) {
        r->replicas = broker_ids_ref(view->replicas);
        r->isr = broker_ids_ref(view->isr);
    }
    return true;
}

void hosted_survey_add_roles(struct survey *s, struct surveyed_broker *broker, const struct running_broker *b)
{
    g_autoptr(GPtrArray) topics = metadata_cache_topics(broker_metadata(b->core));
    for (guint i = 0; i < topics->len; i++) {
        g_autoptr(GArray) partitions = metadata_cache_partitions(broker_metadata(b->core), topics->pdata[i]);
        g_ptr_array_add(broker->cached_topics, g_strdup(topics->pdata[i]));
        g_hash_table_insert(broker->cached_sizes, broker->cached_topics->pdata[i], GUINT_TO_POINTER(partitions->len));
    }
    broker->has_roles = broker_controller_id(b->core) >= 0;
    s->has_roles |= broker->has_roles;
    broker_each_replica(b->core, add_role, &(struct role_reading){s, broker->id});
    g_autofree char *unclean = config_manager_broker_value(b->configs, "unclean.leader.election.enable");
    s->is_unclean |= g_strcmp0(unclean, "true") == 0;
}

void hosted_survey_add_held(struct survey *s, const char *held)
{
    g_auto(GStrv) entries = g_strsplit(held, "/", -1);
    for (char **entry = entries; *entry && **entry; entry++)
        g_hash_table_insert(s->held, g_strdup(*entry + 1), GINT_TO_POINTER(**entry));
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
    struct surveyed_broker *broker = survey_add_broker(s, b->id);
    add_undeleted(s, b);
    broker->is_stopped = !b->now.core;
    broker->stop_zxid = b->stop_zxid;
    broker->is_paused = b->deletion_paused;
    broker->is_replication_paused = b->replication_paused;
    s->is_of_copy |= b->is_adopted; /* Adopted log dirs come with a tree from a backup. */
    size_t n_dirs = b->now.core ? b->now.n_log_dirs : b->log_dirs ? b->log_dirs->len : 0;
    for (size_t i = 0; i < n_dirs; i++) {
        g_autofree char *path = relocated_path(b->now.core ? b->now.log_dirs[i] : b->log_dirs->pdata[i]);
        if (b->now.core ? b->online[i] : !b->failure) { /* A disk that has failed may hang. */
            check_log_dirs_add(broker->log_dirs, path);
            continue;
        }
        broker->has_offline_dir = true;
        survey_add_unseen(s, "log dir %s (%s)", path, b->now.core ? "it is offline" : "its broker has failed");
        g_ptr_array_add(broker->unread_dirs, g_steal_pointer(&path));
    }
    if (!b->now.core)
        return;
    hosted_survey_add_roles(s, broker, &b->now);
    if (b->is_raw)
        broker->last_notification = config_manager_last_change(b->now.configs);
}

/* ---- their disks ---- */

static void add_failure(struct survey *s, const char *what, const char *why)
{
    survey_add_unseen(s, "%s (%s)", what, why);
    s->failure = s->unseen->pdata[s->unseen->len - 1];
}

/* A running broker has the ids of its replicas in memory. Opening them all would take long on a large cluster. */
static void read_log_dir(struct disk_scan *scan, struct surveyed_broker *broker, struct check_log_dir *dir)
{
    g_autofree char *why = disk_survey_read(dir, /* reads_ids= */ broker->is_stopped, &scan->entries);
    g_autofree char *what = g_strconcat("log dir ", dir->path, NULL);
    if (why || dir->fault)
        g_ptr_array_add(broker->unread_dirs, g_strdup(dir->path));
    if (!broker->is_stopped && (why || dir->missing))
        add_failure(scan->survey, what, why ? why : dir->fault);
    else if (why)
        survey_add_unseen(scan->survey, "%s (%s)", what, why);
}

static void match_logs(struct survey *s, const struct surveyed_broker *broker, struct check_log_dir *dir)
{
    for (guint i = 0; i < dir->logs->len; i++) {
        struct check_log *log = &g_array_index(dir->logs, struct check_log, i);
        struct surveyed_replica *r = survey_find_replica(s, broker->id, log->topic, log->partition);
        if (log->stray || (r ? r->log_dir != NULL : !broker->is_stopped))
            continue;
        if (r) {
            g_strlcpy(log->topic_id, r->topic_id, sizeof log->topic_id);
        } else {
            r = survey_add_replica(s, broker->id, log->topic, log->partition);
            r->is_unknown = true;
            g_strlcpy(r->topic_id, log->topic_id, sizeof r->topic_id);
        }
        r->log_dir = g_strdup(dir->path);
    }
}

void hosted_survey_match_logs(struct survey *s)
{
    for (guint b = 0; b < s->brokers->len; b++) {
        const struct surveyed_broker *broker = s->brokers->pdata[b];
        for (guint i = 0; i < broker->log_dirs->len; i++)
            match_logs(s, broker, broker->log_dirs->pdata[i]);
    }
}

static void forget_removed(struct disk_scan *scan)
{
    GArray *undeleted = scan->survey->undeleted;
    for (guint i = undeleted->len; i-- > 0; scan->entries++)
        if (access(g_array_index(undeleted, struct undeleted_log, i).path, F_OK) < 0 && errno == ENOENT)
            g_array_remove_index(undeleted, i);
}

/* The logs of a partition are compared only if it needs a new leader. */
static void read_logs(gpointer first, gpointer unused, gpointer disk_scan)
{
    for (const struct surveyed_replica *r = first; r; r = r->next)
        if (r->leads && r->log_dir)
            return;
    for (struct surveyed_replica *r = first; r; r = r->next, ((struct disk_scan *)disk_scan)->entries++)
        if (r->log_dir)
            disk_survey_read_log(r);
}

static void *list_log_dirs(void *disk_scan)
{
    struct disk_scan *scan = disk_scan;
    pthread_setname_np(pthread_self(), "scan");
    forget_removed(scan);
    for (guint b = 0; b < scan->survey->brokers->len; b++) {
        struct surveyed_broker *broker = scan->survey->brokers->pdata[b];
        for (guint i = 0; i < broker->log_dirs->len; i++)
            read_log_dir(scan, broker, broker->log_dirs->pdata[i]);
    }
    hosted_survey_match_logs(scan->survey);
    g_hash_table_foreach(scan->survey->replicas, read_logs, scan);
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

static void add_injected_faults(struct survey *s, const struct controller_port *controller)
{
    GHashTableIter it;
    gpointer topic, held;
    for (g_hash_table_iter_init(&it, s->held); g_hash_table_iter_next(&it, &topic, &held);) {
        const struct view_request request = {.view = VIEW_DELETION, .topic = topic, .partition = -1, .broker = -1};
        g_autoptr(GString) why = g_string_new(NULL), text = g_string_new(NULL);
        if (GPOINTER_TO_INT(held) != HELD_FAILED || controller->show(controller->ctx, &request, why) != 0 ||
                !strstr(why->str, ".state/faults"))
            continue;
        g_string_printf(text, "the deletion of %s is ", (char *)topic);
        text_append_printable(text, why->str, strcspn(why->str, "\n"));
        g_hash_table_insert(s->injected, g_strdup(topic), g_strdup(text->str));
    }
}

struct survey *hosted_survey(struct mirror *tree, const struct brokers_port *brokers,
        const struct controller_port *controller, struct disk_scan **stuck)
{
    static const char hangs[] = "a disk does not respond";
    if (*stuck && !collect(*stuck))
        return failed_survey(hangs);
    *stuck = NULL;
    g_autofree struct disk_scan *scan = g_new0(struct disk_scan, 1);
    scan->survey = new_survey();
    scan->survey->roles_zxid = mirror_zxid(tree);
    scan->survey->assignments = survey_assignments(tree);
    scan->survey->is_unconfirmed = !scan->survey->assignments;
    struct stat st;
    g_autofree char *directory = relocation_identify(&st);
    scan->survey->set_aside = g_build_filename(directory ? directory : ".", "set-aside", NULL);
    g_autoptr(GString) held = g_string_new(NULL);
    const struct view_request request = {.view = VIEW_HELD_TOPICS, .partition = -1, .broker = -1};
    int err = controller->show(controller->ctx, &request, held);
    hosted_survey_add_held(scan->survey, held->str);
    add_injected_faults(scan->survey, controller);
    if (err == 0)
        err = brokers->inspect(brokers->ctx, -1, add_broker, scan);
    if (err == 0)
        err = pthread_create(&scan->thread, NULL, list_log_dirs, scan);
    if (err != 0) {
        survey_free(scan->survey);
        return failed_survey(g_strerror(err));
    }
    if (await_scan(scan))
        return scan->survey;
    *stuck = g_steal_pointer(&scan);
    return failed_survey(hangs);
}
