/* Reads what only a hosted cluster has for a snapshot: pending configs, the replicas' directories, `.state/check`. */
#include <errno.h>
#include <string.h>
#include "controller/diagnosis/check/report.h"
#include "controller/config/manager.h"
#include "controller/admin/readers/settings.h"
#include "controller/mount/state/health_reading.h"
#include "controller/mount/state/hosted_survey.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

#define STILL_BUSY "the brokers are still busy; read .state/settled, and try again"

enum { SETTLE_SECONDS = 3 };

/* ---- configs ---- */

struct config_reading {
    struct health_reading *health;
    GHashTable *pending; /* the set of the entities' paths */
};

/* This runs on the brokers' thread, while the query's thread waits. */
static void note_configs(void *config_reading, const struct hosted_view *view)
{
    const struct config_reading *r = config_reading;
    struct broker_health *b = snapshot_broker(r->health->snapshot, view->id);
    if (!b || !view->now.configs)
        return;
    g_autofree char *refused = config_manager_refused(view->now.configs);
    if (refused)
        b->refused = query_format(r->health->query, "%s", refused);
    if (view->unchecked)
        b->unchecked = query_format(r->health->query, "its listener %s %s, so no login and no ACL is checked there",
                view->unchecked->listener,
                strstr(view->unchecked->security_protocol, "SSL") ? "needs TLS" : "has neither PLAIN nor SCRAM");
    config_manager_find_others_behind(view->now.configs, r->pending);
}

static void read_broker_configs(struct health_reading *r)
{
    struct query *q = r->query;
    const struct brokers_port *brokers = q->readers->config.brokers;
    g_autoptr(GHashTable) pending = text_set_new();
    brokers->inspect(brokers->ctx, -1, note_configs, &(struct config_reading){r, pending});
    g_autoptr(GPtrArray) paths = text_sorted_keys(pending);
    for (guint i = 0; i < paths->len; i++)
        *wire_add(q->memory, r->snapshot->pending_entities) = query_format(q, "%s", (char *)paths->pdata[i]);
}

static void read_broker_files(struct health_reading *r)
{
    const struct brokers_port *brokers = r->query->readers->config.brokers;
    g_autofree char *unused_file = brokers->unused_file(brokers->ctx);
    if (unused_file)
        r->snapshot->unused_file = query_format(r->query, "%s", unused_file);
    if (!r->snapshot->store_failure && brokers->has_unsaved_log_dirs(brokers->ctx))
        r->snapshot->store_failure = "metadata/brokers could not be written; repair that, and restart a broker";
}

static void read_pending_configs(struct health_reading *r)
{
    struct query *q = r->query;
    g_autoptr(GHashTable) behind = settings_find_pending_topics(q, r->file->topic);
    WIRE_FOREACH (t, r->snapshot->topics.topics)
        if (g_hash_table_contains(behind, t->name) && !lookup_deletion_has_started(q->tree, t->name))
            *wire_add(q->memory, r->snapshot->pending_configs) = t->name;
}

/* ---- directories ---- */

/* A replica in an offline log dir is a problem of its own, and one that a move removes is deleted before the assignment
 * changes. */
static bool needs_directory(const struct snapshot *s, const struct partition_info *p, const struct replica_info *r)
{
    const struct broker_health *b = snapshot_broker(s, r->broker);
    bool may_be_removed = p->moving && !r->in_sync && !r->adding;
    return b && b->is_hosted && !b->is_down && !b->offline_dir && !p->is_new && !r->waits && !may_be_removed;
}

static bool has_changed(struct mirror *tree, const char *topic, int64_t since_zxid)
{
    struct zstat stat;
    g_autofree char *path = path_join("/brokers/topics", topic);
    return mirror_get(tree, path, NULL, &stat) != ZOK || stat.mzxid > since_zxid || lookup_topic_is_marked(tree, topic);
}

/* The assignments in `v` must be those of `zxid`, or newer. */
static void find_missing(struct health_reading *r, const struct inventory *v, const struct survey *survey, int64_t zxid)
{
    struct snapshot *s = r->snapshot;
    g_autoptr(GHashTable) found = g_hash_table_new(NULL, NULL), surveyed = g_hash_table_new(NULL, NULL);
    for (guint b = 0; b < survey->brokers->len; b++) {
        const struct surveyed_broker *broker = survey->brokers->pdata[b];
        if (!broker->is_stopped)
            g_hash_table_add(surveyed, GINT_TO_POINTER(broker->id));
        for (guint d = 0; d < broker->log_dirs->len; d++) {
            const GArray *logs = ((const struct check_log_dir *)broker->log_dirs->pdata[d])->logs;
            for (guint i = 0; logs && i < logs->len; i++) {
                const struct check_log *log = &g_array_index(logs, struct check_log, i);
                const struct partition_info *p = topic_partition_info(inventory_topic(v, log->topic), log->partition);
                if (p && !log->stray)
                    g_hash_table_add(found, partition_replica(p, broker->id));
            }
        }
    }
    FOREACH_PARTITION (t, p, v) {
        WIRE_FOREACH (replica, p->replicas) {
            bool is_absent = !g_hash_table_contains(found, replica) &&
                             g_hash_table_contains(surveyed, GINT_TO_POINTER(replica->broker));
            if (is_absent && !t->is_deleting && needs_directory(s, p, replica) &&
                    !has_changed(r->query->tree, t->name, zxid))
                *wire_add(s->memory, s->missing) = (struct missing_replica){t->name, p->id, replica->broker};
        }
    }
}

/* ---- `.state/check` ---- */

/* A znode that is absent may have gone with the last change of its parent's children. */
static int64_t last_change(struct mirror *tree, const char *path)
{
    struct zstat stat = {0};
    g_autofree char *existing = g_strdup(path);
    while (mirror_get(tree, existing, NULL, &stat) != ZOK && path_depth(existing) > 0) {
        g_autofree char *child = existing;
        existing = path_parent(child);
    }
    return strcmp(existing, path) == 0 ? stat.mzxid : stat.pzxid;
}

/* The rule `broker-down` reports a hosted broker. An id that no broker has is a fault of the metadata. */
static bool repeats_broker_down(const struct snapshot *s, const struct finding *f)
{
    if (!f->absent_brokers)
        return false;
    g_auto(GStrv) ids = g_strsplit(f->absent_brokers, ",", -1);
    for (char **text = ids; *text; text++) {
        int32_t id;
        const struct broker_health *b = path_number(*text, &id) ? snapshot_broker(s, id) : NULL;
        if (!b || !b->is_hosted)
            return false;
    }
    return true;
}

/* These are no errors to the check, but the hosted controller cannot use what they name. */
static bool is_unusable(const struct finding *f)
{
    static const char *const rules[] = {
            "topic-replicas-empty", "topic-replicas-repeated", "state-leader-epoch-max", "reassign-unreadable", NULL};
    if (strcmp(f->rule, "state-partitions-missing") != 0)
        return g_strv_contains(rules, f->rule);
    g_autofree char *topic = path_component(f->path, 2);
    return topic_name_why_bad(topic) != NULL;
}

static void count_faults(const struct health_reading *r, const struct survey *survey, struct counted_faults *counted)
{
    struct check_report *report = check_with_survey(r->file, survey, NULL);
    bool names_directory = false;
    counted->count = 0;
    g_clear_pointer(&counted->first, g_free);
    for (guint i = 0; i < report->findings->len; i++) {
        const struct finding *f = report->findings->pdata[i];
        bool is_stuck = f->has_steps && !g_str_has_prefix(f->rule, "delete-"); /* Another rule reports deletions. */
        if (f->level != CHECK_ERROR && !is_stuck && !finding_is_leftover(f) && !is_unusable(f))
            continue;
        if (repeats_broker_down(r->snapshot, f) || g_str_equal(f->rule, "log-dir-replica-missing")) /* find_missing() */
            continue;
        /* A directory that holds up a move or a deletion is the cause that the other problems do not show. */
        if (counted->count++ > 0 && (names_directory || !f->directory))
            continue;
        names_directory = f->directory;
        g_free(counted->first);
        counted->first = g_strdup_printf("%s at %s", f->rule, f->directory ? f->directory : f->path);
        counted->first_zxid = last_change(r->query->tree, f->path);
    }
    check_report_free(report);
}

/* The check is pure and slow, so its result is reused while the tree and what the brokers hold are the same. `zxid` is
 * from before the survey, so a change of the tree during the survey or the check prevents that too. */
static void read_faults(struct health_reading *r, const struct survey *survey, int64_t zxid)
{
    struct counted_faults *counted = &r->file->state->counted;
    char *holdings = survey->failure ? NULL : survey_holdings(survey);
    if (!holdings || counted->zxid != mirror_zxid(r->query->tree) || g_strcmp0(holdings, counted->holdings) != 0)
        count_faults(r, survey, counted);
    g_free(counted->holdings);
    counted->holdings = holdings;
    counted->zxid = zxid;
    r->snapshot->metadata_faults = counted->count;
    if (counted->first)
        r->snapshot->first_metadata_fault = query_format(r->query, "%s", counted->first);
}

/* ---- the whole ---- */

static void postpone_faults(struct health_reading *r)
{
    r->snapshot->metadata_faults = 0;
    query_fail(r->query, EBUSY, STILL_BUSY);
}

/* The controller and the brokers have done their work up to `zxid`. A fault in a newer znode may be about to go. */
static void read_disks_and_check(struct health_reading *r, const struct inventory *v, int64_t zxid)
{
    struct state *state = r->file->state;
    pthread_mutex_lock(&state->checking);
    int64_t survey_zxid = mirror_zxid(r->query->tree);
    g_autoptr(Survey) survey = survey_hosted_brokers(r->file);
    if (survey->failure)
        snapshot_add_gap(
                r->snapshot, ABOUT_HOSTED_LOGS, NULL, query_format(r->query, "cannot read the %s", survey->failure));
    else
        find_missing(r, v, survey, zxid);
    if (v->whole)
        read_faults(r, survey, survey_zxid);
    if (r->snapshot->metadata_faults > 0 && state->counted.first_zxid > zxid)
        postpone_faults(r);
    pthread_mutex_unlock(&state->checking);
}

static bool has_unmeasured_replica(const struct snapshot *s)
{
    FOREACH_PARTITION (t, p, &s->topics)
        WIRE_FOREACH (replica, p->replicas)
            if (replica->bytes == UNKNOWN && !t->is_deleting && needs_directory(s, p, replica))
                return true;
    return false;
}

/* A topic that is being created lacks its directories for a moment. So a finding counts only if it is still there when
 * the brokers have done their work. */
void read_hosted_for_health(struct health_reading *r)
{
    struct snapshot *s = r->snapshot;
    struct inventory now;
    read_pending_configs(r);
    if (!r->file->topic) {
        read_broker_files(r);
        read_broker_configs(r);
    }
    if (s->topics.whole || has_unmeasured_replica(s))
        read_disks_and_check(r, &s->topics, INT64_MAX);
    if (s->missing.n == 0 && s->metadata_faults == 0)
        return;
    const char *suspected = s->metadata_faults > 0 ? s->first_metadata_fault : "";
    s->missing.n = 0;
    s->metadata_faults = 0;
    int64_t zxid = mirror_zxid(r->query->tree);
    if (!settle_await_foreground(r->query->readers->config.settle, SETTLE_SECONDS))
        query_fail(r->query, EBUSY, STILL_BUSY);
    else if (read_controller_partitions(r->file, &now, /* needs_moves= */ false))
        read_disks_and_check(r, &now, zxid);
    bool is_other = s->metadata_faults > 0 && strcmp(suspected, s->first_metadata_fault) != 0;
    if (is_other && mirror_zxid(r->query->tree) != zxid)
        postpone_faults(r);
    take_gap(r, ABOUT_HOSTED_LOGS, NULL);
}
