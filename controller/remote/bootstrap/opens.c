/*
 * Reads a config, quota or ACL file again when it is opened and the copy is older than one polling interval.
 *
 * The first two such files of a directory are read singly. A third that follows at once shows a walk, as of `grep -r`
 * or a glob, and the files that the walk will probably open next are read with it.
 */
#include <string.h>
#include "controller/remote/bootstrap/poller_core.h"
#include "controller/remote/client/request.h"
#include "fs/base/clock.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

enum {
    WAIT_MS = 2000,
    SINGLES_BEFORE_WALK = 2,
    WALK_PAUSE_MS = 500, /* A longer pause between two opens ends a walk. */
    /* These count topics. The open waits only for the first request. */
    TOPICS_PER_REQUEST = 250,
    MIN_READ_AHEAD = 50,
    MAX_READ_AHEAD = 1000,
};

static bool was_read_since(const struct poller *p, const char *path, int64_t since_ms)
{
    return ages_read_ms(reader_ages(p->reader), path) >= since_ms;
}

bool opens_is_served(struct poller *p, const struct job *job)
{
    return job->is_open && was_read_since(p, job->path, job->since_ms);
}

/* ---- on the poller's thread ---- */

static void add_topic(GPtrArray *parts, const char *topic)
{
    struct part *last = parts->len > 0 ? parts->pdata[parts->len - 1] : NULL;
    if (!last || last->topics->len == TOPICS_PER_REQUEST) {
        last = part_new(PART_TOPIC_CONFIGS);
        last->topics = g_ptr_array_new_with_free_func(g_free);
        g_ptr_array_add(parts, last);
    }
    g_ptr_array_add(last->topics, g_strdup(topic));
}

/* Takes the topics in the order of their names, as a glob does. A walk in another order needs no more requests, because
 * the topics that have just been read are left out. */
static void add_next_topics(struct poller *p, const char *opened, GPtrArray *names)
{
    g_autoptr(GPtrArray) topics = mirror_children(p->config.mirror, PART_TOPIC_CONFIGS);
    int64_t since_ms = monotonic_ms() - p->config.refresh_ms / 2; /* An older copy may expire during the walk. */
    guint at = 0;
    g_ptr_array_sort(topics, text_compare);
    g_ptr_array_find_with_equal_func(topics, opened, g_str_equal, &at);
    for (guint i = 1; i < topics->len && names->len < p->read_ahead; i++) {
        const char *topic = topics->pdata[(at + i) % topics->len];
        g_autofree char *path = path_join(PART_TOPIC_CONFIGS, topic);
        if (!was_read_since(p, path, since_ms))
            g_ptr_array_add(names, g_strdup(topic));
    }
}

/* On a slow link, or with a short interval, the last configs of a long reading would expire before they are opened. */
static void adjust_read_ahead(struct poller *p, int64_t took_ms)
{
    int64_t limit_ms = MIN(p->config.refresh_ms / 2, WAIT_MS);
    if (took_ms > limit_ms)
        p->read_ahead = MAX(p->read_ahead / 2, MIN_READ_AHEAD);
    else if (took_ms < limit_ms / 2)
        p->read_ahead = MIN(p->read_ahead * 2, MAX_READ_AHEAD);
}

struct reading opens_read_configs(struct poller *p, const GPtrArray *topics)
{
    g_autoptr(GPtrArray) parts = g_ptr_array_new_with_free_func(part_free);
    for (guint i = 0; i < topics->len; i++)
        add_topic(parts, topics->pdata[i]);
    /* Only Metadata is trusted to tell that a topic has been deleted, so that its file goes. */
    GHashTable *vanished = reader_vanished(p->reader);
    if (g_hash_table_contains(vanished, topics->pdata[0]))
        poller_poll_topics(p);
    guint vanished_before = g_hash_table_size(vanished);
    struct reading r = poller_read_parts(p, (const struct part *const *)parts->pdata, parts->len, /* current= */ false);
    if (g_hash_table_size(vanished) > vanished_before)
        poller_poll_topics(p);
    return r;
}

static struct reading read_topic_configs(struct poller *p, const struct job *job)
{
    g_autoptr(GPtrArray) topics = g_ptr_array_new_with_free_func(g_free);
    int64_t began_ms = monotonic_ms();
    if (p->read_ahead == 0)
        p->read_ahead = MAX_READ_AHEAD;
    g_ptr_array_add(topics, g_strdup(path_name(job->path)));
    if (job->is_walk)
        add_next_topics(p, path_name(job->path), topics);
    struct reading r = opens_read_configs(p, topics);
    if (job->is_walk && r.err == 0)
        adjust_read_ahead(p, monotonic_ms() - began_ms);
    return r;
}

struct reading opens_read(struct poller *p, const struct job *job)
{
    const char *directory = settings_directory_of(job->path);
    if (opens_is_served(p, job))
        return (struct reading){.connected = true};
    if (strcmp(directory, PART_TOPIC_CONFIGS) == 0)
        return read_topic_configs(p, job);
    const struct part part = {.path = (char *)(job->is_walk ? directory : job->path)};
    return poller_read_parts(p, (const struct part *[]){&part}, 1, /* current= */ false);
}

/* ---- on the mount's threads ---- */

bool opens_is_outdated(struct store *store, const char *path)
{
    const struct poller *p = (struct poller *)store;
    int64_t refresh_ms = p->config.refresh_ms;
    return refresh_ms > 0 && settings_directory_of(path) && !was_read_since(p, path, monotonic_ms() - refresh_ms);
}

static bool continues_walk(struct poller *p, const char *directory)
{
    if (p->walk.directory != directory || monotonic_ms() - p->walk.last_ms > WALK_PAUSE_MS)
        p->walk.opens = 0;
    p->walk.directory = directory;
    return p->walk.opens++ >= SINGLES_BEFORE_WALK;
}

static bool is_silent(struct poller *p)
{
    pthread_mutex_lock(&p->lock);
    bool silent = p->is_silent;
    pthread_mutex_unlock(&p->lock);
    return silent;
}

char *opens_refresh(struct store *store, const char *path)
{
    struct poller *p = (struct poller *)store;
    struct job job = {.path = path, .is_open = true, .since_ms = monotonic_ms() - p->config.refresh_ms};
    g_autofree char *why = NULL;
    if (!opens_is_served(p, &job) && !is_silent(p)) {
        job.is_walk = continues_walk(p, settings_directory_of(path));
        why = poller_await_job(p, job, monotonic_ms() + WAIT_MS).why;
        p->walk.last_ms = monotonic_ms();
    }
    int64_t read_ms = ages_read_ms(reader_ages(p->reader), path);
    if (read_ms >= job.since_ms)
        return NULL;
    const char *cause = why ? why : "the cluster has not described it";
    if (is_silent(p))
        cause = "the cluster does not respond; see .state/source";
    if (read_ms == NEVER_READ)
        return g_strdup_printf("this copy may be stale: %s", cause);
    return g_strdup_printf(
            "this copy is %d s old and may be stale: %s", (int)((monotonic_ms() - read_ms) / 1000), cause);
}
