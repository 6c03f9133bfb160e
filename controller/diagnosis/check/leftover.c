/* What brokers still hold of topics and replicas that the tree no longer has (survey.h).
 *
 * In ZooKeeper mode, brokers are not told when a topic's znodes are removed by hand, and a broker that is down misses
 * the end of a move. They keep those logs for ever. On KRaft, a deletion does not wait for a dead broker: when that
 * broker returns, it renames what it should not have to `-stray` and keeps the messages. Before Kafka 3.7, it
 * deletes them. */
#include <string.h>
#include "controller/diagnosis/check/survey.h"
#include "controller/diagnosis/check/topic.h"
#include "controller/kafka/lookup.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"
#include "fs/tree/path.h"

/* ---- what the tree says ---- */

struct topic_reading {
    bool exists;
    struct topic_assignment *assignment; /* NULL if the topic does not exist, or cannot be read */
};

/* A topic in the tree, and in the survey's other reading if there is one. */
struct topic_readings {
    const char *name;
    struct topic_reading of[2];
    size_t n;
};

static struct topic_reading read_topic(const struct check *c, bool exists, const struct bytes *data)
{
    struct topic_reading r = {.exists = exists};
    if (exists && !data && dialect_has_znodes(&c->dialect)) /* as after mkdir */
        r.assignment = topic_assignment_new();
    else if (exists)
        topic_assignment_decode(data, &r.assignment, NULL);
    return r;
}

static void free_readings(gpointer item)
{
    struct topic_readings *t = item;
    for (size_t i = 0; i < t->n; i++)
        topic_assignment_free(t->of[i].assignment);
    g_free(t);
}

/* `cache` maps a topic's name, which it borrows, to its readings. */
static const struct topic_readings *find_readings(const struct check *c, GHashTable *cache, const char *topic)
{
    struct topic_readings *t = g_hash_table_lookup(cache, topic);
    if (t)
        return t;
    g_autofree char *path = path_join("/brokers/topics", topic);
    g_autoptr(Bytes) data = NULL;
    void *other = NULL;
    bool exists = mirror_get(c->tree, path, &data, NULL) == ZOK;
    t = g_new0(struct topic_readings, 1);
    t->name = topic;
    t->of[t->n++] = read_topic(c, exists, data);
    if (c->survey->assignments) {
        exists = g_hash_table_lookup_extended(c->survey->assignments, topic, NULL, &other);
        if (!bytes_equal(data, other))
            t->of[t->n++] = read_topic(c, exists, other);
    }
    g_hash_table_insert(cache, (char *)topic, t);
    return t;
}

static bool is_absence_known(const struct check *c)
{
    return !c->incomplete && !c->survey->is_unconfirmed;
}

/* For a topic that a reading lacks. If this returns false, the topic is listed under "not checked". */
static bool confirm_deleted(struct check *c, const char *topic, bool may_be_cached)
{
    const char *doubt = c->dialect.admin_api ? survey_doubt(c->survey, topic, may_be_cached) : NULL;
    if (doubt)
        g_hash_table_insert(c->unproven, (char *)topic, (char *)doubt);
    return !doubt;
}

/* Gives the facts that say how far the finding can be trusted, and which repair fits. */
static bool give_source(struct look *l)
{
    struct check *c = l->check;
    bool is_copy = c->survey->is_of_copy || lookup_is_migrating(c->tree);
    c->unassigned++;
    phrase(l, "pending", c->dialect.admin_api ? ". Its deletion may still be in progress" : "");
    return phrase(l, "newer", is_copy ? ". The topic may be newer than this copy of the metadata" : "");
}

/* The controller remembers the partitions of a topic that was removed by hand, and would not create them again. */
static void note_removed(struct look *l, const char *topic)
{
    if (!l->check->survey->set_aside)
        return;
    g_hash_table_add(l->check->removed, g_strdup(topic));
    add_step(l, STEP_ELECT, -1, "");
}

static void begin_look(struct look *l, struct check *c, const char *path, const void *thing)
{
    look_init(l, c, path, thing);
    if (c->survey->set_aside && !c->survey->is_of_copy)
        phrase(l, "hosted", "");
    if (dialect_keeps_strays(&c->dialect))
        phrase(l, "strays", "");
}

/* ---- logs ---- */

struct held_log {
    const struct check_log *log;
    int32_t broker; /* -1 if unknown */
    const struct topic_readings *topic;
};

static bool is_stray(struct look *l)
{
    const struct held_log *h = l->thing;
    if (h->log->stray && l->check->survey->set_aside)
        add_step(l, STEP_SET_ASIDE, h->broker, "{dir}");
    return h->log->stray;
}

/* In ZooKeeper mode the topic's znode may be what is wrong, and other rules then say how to restore it. So a log is no
 * leftover if a state shows that its partition still uses it. Without `broker`, any state of the partition counts. */
static bool state_shows_use(const struct check *c, const struct check_log *log, const int32_t *broker)
{
    g_autofree char *path = g_strdup_printf("/brokers/topics/%s/partitions/%d/state", log->topic, log->partition);
    struct leader_and_isr state;
    if (!dialect_has_znodes(&c->dialect) || !(check_is_unreadable(c, path) || mirror_exists(c->tree, path)))
        return false;
    if (!broker || !lookup_partition_state(c->tree, log->topic, log->partition, &state))
        return true;
    bool is_used = state.leader == *broker || broker_ids_contain(state.isr, *broker);
    leader_and_isr_clear(&state);
    return is_used;
}

/* An edit may have taken the leader out of the assignment, which state-ignored reports. */
static bool leads_latest(const struct check *c, const struct surveyed_replica *r)
{
    g_autofree char *path = path_join("/brokers/topics", r->topic);
    struct zstat topic;
    for (const struct surveyed_replica *o = survey_replicas(c->survey, r->topic, r->partition); o; o = o->next)
        if (o->leader_epoch > r->leader_epoch)
            return false;
    return check_get(c, path, NULL, &topic) && topic.czxid == r->topic_czxid;
}

/* Returns what the log is left over from, or NULL if it may be a current replica. Only KRaft's topic ids are trusted:
 * in ZooKeeper an old tool can replace the id of a live topic, which topic-id-changed reports. There the ids
 * only tell what a leftover comes from. */
static const char *find_origin(const struct check *c, const struct held_log *h, const struct topic_reading *t)
{
    static const char same_name[] = "a deleted topic of the same name";
    if (!t->exists)
        return "a deleted topic";
    if (!t->assignment)
        return NULL;
    if (c->dialect.kraft && topic_ids_differ(h->log->topic_id, t->assignment->topic_id))
        return same_name;
    const struct partition_assignment *p = topic_assignment_find(t->assignment, h->log->partition);
    bool lists_partitions = !c->dialect.admin_api || t->assignment->partitions->len > 0;
    if (!p)
        return lists_partitions && !state_shows_use(c, h->log, NULL) ? same_name : NULL;
    if (h->broker < 0 || p->replicas->n == 0 || broker_ids_contain(p->replicas, h->broker))
        return NULL;
    const struct surveyed_replica *r = survey_find_replica(c->survey, h->broker, h->log->topic, h->log->partition);
    bool is_own = !topic_ids_differ(h->log->topic_id, t->assignment->topic_id);
    if (state_shows_use(c, h->log, &h->broker) || (r && r->leads && is_own && leads_latest(c, r)))
        return NULL;
    if (!*h->log->topic_id || !*t->assignment->topic_id)
        return "a replica that was moved away, or from a deleted topic of the same name";
    return topic_ids_differ(h->log->topic_id, t->assignment->topic_id) ? same_name : "a replica that was moved away";
}

static bool is_no_replica(struct look *l)
{
    const struct held_log *h = l->thing;
    const char *origin = NULL;
    if (!is_absence_known(l->check))
        return false;
    for (size_t i = h->topic->n; i-- > 0;) {
        origin = find_origin(l->check, h, &h->topic->of[i]);
        if (!origin)
            return false;
    }
    for (size_t i = 0; i < h->topic->n; i++)
        if (!h->topic->of[i].exists && !confirm_deleted(l->check, h->topic->name, /* may_be_cached= */ false))
            return false;
    if (l->check->survey->set_aside || (l->check->survey->has_roles && !l->check->survey->is_of_copy))
        set_aside(l, h->broker);
    if (!h->topic->of[0].exists)
        note_removed(l, h->topic->name);
    return phrase(l, "origin", origin) && give_source(l);
}

#define STRAY "broker {broker} has marked {dir} as stray, and neither serves nor deletes it"
#define STRAY_CURE                                                                                                     \
    "# it may hold the only copy of its messages. Remove it only if they are not needed\n"                             \
    "du -sh {dir}\n"                                                                                                   \
    "# rm -r {dir}\n"
#define LEFTOVER "{dir} on broker {broker} is not a current replica; it is left over from {origin}{pending}{newer}"
#define ONLY_COPY "# brokers keep a leftover for ever. It may hold the only copy of its messages\n"

static const struct rule logs[] = {
        {"log-dir-stray", CHECK_NOTE, COST_NOTHING, is_stray, STRAY, .cures = {STRAY_CURE}, .admin_api = true,
                .kraft = {CHECK_NOTE, STRAY, {STRAY_CURE}}},
        {"log-dir-leftover", CHECK_NOTE, COST_NOTHING, is_no_replica, LEFTOVER,
                .cures = {ONLY_COPY "{hosted}" SEE_STEPS,
                        ONLY_COPY "# if they are not needed, stop broker {broker}, which can fail when an open log "
                                  "disappears. Then, on its machine: rm -r {dir}\n"},
                .admin_api = true,
                .kraft = {CHECK_NOTE, LEFTOVER,
                        {"# {strays}leave it to the broker, which renames leftovers to -stray when it starts\n",
                                "# if its messages are needed, copy it before the broker next starts\n"
                                "# a broker before Kafka 3.7 then deletes it, and a later one renames it to "
                                "-stray\n"}}},
};

static void check_log_dir(struct check *c, int32_t broker, const struct check_log_dir *dir, GHashTable *topics)
{
    for (guint i = 0; dir->logs && i < dir->logs->len; i++) {
        const struct check_log *log = &g_array_index(dir->logs, struct check_log, i);
        const struct held_log held = {log, broker, find_readings(c, topics, log->topic)};
        /* Nearly all logs are current replicas, and giving their facts would take longer than judging them. */
        if (!log->stray && !find_origin(c, &held, &held.topic->of[0]))
            continue;
        g_autofree char *path = path_join("/brokers/topics", log->topic);
        struct look l;
        begin_look(&l, c, path, &held);
        if (broker < 0)
            phrase(&l, "broker", "(id unknown)");
        else
            fact(&l, "broker", "%d", broker);
        fact(&l, "dir", "%s/%s", dir->path, log->name);
        LOOK_AT(&l, logs);
        look_clear(&l);
    }
}

/* A properties file may leave the id to be generated. */
static int32_t owner_of(const struct check_broker *broker, const struct check_log_dir *dir)
{
    int32_t id;
    return broker->config->broker_id < 0 && dir->broker_id && path_number(dir->broker_id, &id)
                   ? id
                   : broker->config->broker_id;
}

static void check_local_log_dirs(struct check *c, GHashTable *topics)
{
    for (guint b = 0; c->settings && b < c->settings->len; b++) {
        const struct check_broker *broker = c->settings->pdata[b];
        for (guint i = 0; i < broker->log_dirs->len; i++) {
            const struct check_log_dir *dir = broker->log_dirs->pdata[i];
            g_hash_table_add(c->local, GINT_TO_POINTER(owner_of(broker, dir)));
            /* All replicas of another cluster or broker would look like leftovers. */
            if (check_log_dir_identity(c, broker->config->broker_id, dir) && (!c->cluster_id || dir->cluster_id))
                check_log_dir(c, owner_of(broker, dir), dir, topics);
            else if (dir->logs && dir->logs->len > 0)
                g_ptr_array_add(c->unmatched_log_dirs, dir->path);
        }
    }
}

/* ---- failed removals ---- */

static bool always(struct look *l)
{
    return true;
}

static const struct rule removals[] = {
        {"log-dir-undeleted", CHECK_NOTE, COST_NOTHING, always,
                "broker {broker} has failed to remove {dir}; it still uses disk space ({reason})",
                .cures = {"# its replica was deleted. Repair the cause, and then restart the broker or remove it\n"
                          "# rm -r --one-file-system {dir}\n"}},
};

static void check_removals(struct check *c)
{
    for (guint i = 0; i < c->survey->undeleted->len; i++) {
        const struct undeleted_log *log = &g_array_index(c->survey->undeleted, struct undeleted_log, i);
        g_autofree char *path = g_strdup_printf("/brokers/ids/%d", log->broker);
        struct look l;
        look_init(&l, c, path, log);
        fact(&l, "broker", "%d", log->broker);
        fact(&l, "dir", "%s", log->path);
        phrase(&l, "reason", log->why);
        LOOK_AT(&l, removals);
        look_clear(&l);
    }
}

/* ---- metadata caches ---- */

struct cached_topic {
    const struct topic_readings *topic;
    const char *brokers; /* their ids, with commas */
};

static bool is_only_cached(struct look *l)
{
    const struct cached_topic *cached = l->thing;
    const struct topic_readings *t = cached->topic;
    for (size_t i = 0; i < t->n; i++)
        if (t->of[i].exists)
            return false;
    if (!is_absence_known(l->check) || !confirm_deleted(l->check, t->name, /* may_be_cached= */ true))
        return false;
    g_auto(GStrv) ids = g_strsplit(cached->brokers, ",", -1);
    for (char **id = ids; *id; id++)
        add_step(l, STEP_RESTART, (int32_t)g_ascii_strtoll(*id, NULL, 10), "");
    note_removed(l, t->name);
    return give_source(l);
}

static const struct rule caches[] = {
        {"topic-cache-leftover", CHECK_NOTE, COST_NOTHING, is_only_cached,
                "the topic does not exist, but the metadata cache of {brokers} still has it; clients are told "
                "that it exists, and cannot create it{pending}{newer}",
                .cures = {"{hosted}" SEE_STEPS,
                        "# {admin_api}only ZooKeeper shows whether the topic exists. Check zk://, and use the repair "
                        "there\n",
                        "# clients that still use the topic lose it in a restart, so safe_to_stop counts it while it "
                        "has a config\n"
                        "# if the topic is not needed: rm -f {config}\n" SEE_STEPS},
                .admin_api = true},
};

static void free_text(gpointer text)
{
    g_string_free(text, TRUE);
}

static void check_caches(struct check *c, GHashTable *topics)
{
    g_autoptr(GHashTable) holders = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, free_text);
    for (guint b = 0; b < c->survey->brokers->len; b++) {
        const struct surveyed_broker *broker = c->survey->brokers->pdata[b];
        for (guint i = 0; i < broker->cached_topics->len; i++) {
            GString *ids = g_hash_table_lookup(holders, broker->cached_topics->pdata[i]);
            if (!ids) {
                ids = g_string_new(NULL);
                g_hash_table_insert(holders, broker->cached_topics->pdata[i], ids);
            }
            g_string_append_printf(ids, "%s%d", ids->len > 0 ? "," : "", broker->id);
        }
    }
    GHashTableIter it;
    gpointer topic, ids;
    g_hash_table_iter_init(&it, holders);
    while (g_hash_table_iter_next(&it, &topic, &ids)) {
        const char *list = ((GString *)ids)->str;
        g_autofree char *brokers = g_strconcat(strchr(list, ',') ? "brokers " : "broker ", list, NULL);
        g_autofree char *path = path_join("/brokers/topics", topic), *file = name_encode_path(topic);
        struct look l;
        const struct cached_topic cached = {find_readings(c, topics, topic), list};
        begin_look(&l, c, path, &cached);
        phrase(&l, "brokers", brokers);
        fact(&l, "config", "config/topics/%s", file);
        if (c->dialect.admin_api)
            phrase(&l, "admin_api", "");
        LOOK_AT(&l, caches);
        look_clear(&l);
    }
}

void check_leftovers(struct check *c)
{
    g_autoptr(GHashTable) topics = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, free_readings);
    check_local_log_dirs(c, topics);
    for (guint b = 0; b < c->survey->brokers->len; b++) {
        const struct surveyed_broker *broker = c->survey->brokers->pdata[b];
        for (guint i = 0; i < broker->log_dirs->len; i++)
            if (check_log_dir_identity(c, broker->id, broker->log_dirs->pdata[i]))
                check_log_dir(c, broker->id, broker->log_dirs->pdata[i], topics);
    }
    check_removals(c);
    check_caches(c, topics);
}
