/*
 * The first reading of the configs, quotas and ACLs that the start has left out. Until then, their nodes have
 * `bytes_unread`. Unlike an outdated copy, such a node has no value to fall back on, so a request waits much longer.
 */
#include <errno.h>
#include <string.h>
#include "controller/remote/bootstrap/poller_core.h"
#include "controller/remote/bootstrap/update.h"
#include "controller/remote/client/client.h"
#include "fs/base/clock.h"
#include "fs/base/explain.h"
#include "fs/tree/path.h"

enum {
    /* A start waits this long for a silent broker: first for its own short timeout, and then for Kafka's. */
    PATIENCE_MS = 34000,
    RETRY_PAUSE_US = 200000,
    TOPICS_PER_JOB = 1000,
    OTHER_SETTINGS = SCOPE_BROKER_CONFIGS | SCOPE_LISTED_CONFIGS | SCOPE_ACLS | SCOPE_QUOTAS,
};

/* Returns up to `most` topics whose configs are unread. They begin with `first`, unless that is NULL. */
static GPtrArray *find_unread_topics(struct poller *p, const char *first, guint most)
{
    g_autoptr(GPtrArray) all = mirror_children(p->config.mirror, PART_TOPIC_CONFIGS);
    GPtrArray *unread = g_ptr_array_new_with_free_func(g_free);
    guint at = 0;
    if (first)
        g_ptr_array_find_with_equal_func(all, first, g_str_equal, &at);
    for (guint i = 0; i < all->len && unread->len < most; i++) {
        const char *topic = all->pdata[(at + i) % all->len];
        g_autofree char *path = path_join(PART_TOPIC_CONFIGS, topic);
        if (tree_is_unread(p->config.mirror, path))
            g_ptr_array_add(unread, g_strdup(topic));
    }
    return unread;
}

static bool has_unread_topics(struct poller *p)
{
    g_autoptr(GPtrArray) topics = find_unread_topics(p, NULL, 1);
    return topics->len > 0;
}

/* ---- on the poller's thread ---- */

static struct reading read_topics(struct poller *p, const char *first, guint most)
{
    g_autoptr(GPtrArray) topics = find_unread_topics(p, first, most);
    return topics->len > 0 ? opens_read_configs(p, topics) : (struct reading){.connected = true};
}

static struct reading read_others(struct poller *p, unsigned wanted)
{
    g_autoptr(GPtrArray) parts = g_ptr_array_new();
    reader_list_unread(p->reader, wanted, parts);
    if (parts->len == 0)
        return (struct reading){.connected = true};
    return poller_read_parts(p, (const struct part *const *)parts->pdata, parts->len, /* current= */ false);
}

/* The more configs have been opened in a row, the more are read ahead. Any write starts the count again, so that a
 * script that changes a few topics reads only those. */
static struct reading read_for_job(struct poller *p, const struct job *job)
{
    static const guint read_ahead[] = {1, 1, 8, 64, TOPICS_PER_JOB};
    if (job->unread != SCOPE_TOPIC_CONFIGS)
        return read_others(p, job->unread);
    if (!job->is_open)
        return read_topics(p, NULL, TOPICS_PER_JOB);
    if (!tree_is_unread(p->config.mirror, job->path))
        return (struct reading){.connected = true};
    guint most = read_ahead[p->first_opens];
    p->first_opens = MIN(p->first_opens + 1, G_N_ELEMENTS(read_ahead) - 1);
    return read_topics(p, path_name(job->path), most);
}

/* The steps are small and leave the connection idle for half of the time, so a write seldom has to wait for one. After
 * a failure, the regular polls take over. */
static void step_first_poll(struct poller *p)
{
    bool is_of_topics = p->has_polled_others;
    struct reading r = is_of_topics ? read_topics(p, NULL, POLL_SLICE) : read_others(p, OTHER_SETTINGS);
    g_free(r.why);
    p->has_polled_others = true;
    p->settings_due = monotonic_ms() + r.work_us / 1000;
    bool has_failed = is_of_topics && r.err != 0;
    if (!has_failed && has_unread_topics(p))
        return;
    p->settings_due = p->config.refresh_ms > 0 ? monotonic_ms() + p->config.refresh_ms : NEVER;
    pthread_mutex_lock(&p->lock);
    p->awaits_first_poll = false;
    pthread_cond_broadcast(&p->changed);
    pthread_mutex_unlock(&p->lock);
}

/* ---- on the mount's threads ---- */

/* The client's timeouts end each try. As at the start, silence is waited out, but a refused connection is not. */
static struct reading await_job(struct poller *p, struct job job, int64_t asked_ms)
{
    struct client *client = p->config.client;
    int64_t deadline_ms = asked_ms + MAX(PATIENCE_MS, client_longest_timeout_ms(client));
    if (!status_in_reach(&p->base))
        return (struct reading){.err = ETIMEDOUT, .why = g_strdup("the cluster is unreachable: see .state/source")};
    job.read_unread = read_for_job;
    for (;;) {
        struct reading r = poller_await_job(p, job, NEVER);
        r.connected |= r.err == 0;
        bool tries_again =
                client_may_gain_by_waiting(client) && !client_is_stopping(client) && monotonic_ms() < deadline_ms;
        if (r.connected || !tries_again)
            return r;
        g_free(r.why);
        g_usleep(RETRY_PAUSE_US); /* For a while, the client fails each request to a silent broker at once. */
    }
}

static struct reading await_topic(struct poller *p, const char *path, int64_t asked_ms)
{
    const struct job job = {.path = path, .unread = SCOPE_TOPIC_CONFIGS, .is_open = true, .since_ms = NEVER_READ + 1};
    struct reading r = {.connected = true};
    while (r.err == 0 && tree_is_unread(p->config.mirror, path))
        r = await_job(p, job, asked_ms);
    if (tree_is_unread(p->config.mirror, path))
        return r;
    g_free(r.why); /* Only a topic that was read ahead has failed. */
    return (struct reading){.connected = true};
}

struct reading poller_read_unread(struct poller *p, const struct scope *needs, int64_t asked_ms)
{
    struct reading r = {.connected = true};
    if (!p->first_poll)
        return r;
    g_autoptr(GPtrArray) others = g_ptr_array_new();
    reader_list_unread(p->reader, needs->parts, others);
    if (others->len > 0)
        r = await_job(p, (struct job){.path = "/", .unread = needs->parts & OTHER_SETTINGS}, asked_ms);
    if (!r.connected)
        return r;
    g_free(r.why);
    r = (struct reading){.connected = true};
    for (guint i = 0; r.err == 0 && needs->topics && i < needs->topics->len; i++)
        r = await_topic(p, needs->topics->pdata[i], asked_ms);
    while (r.err == 0 && (needs->parts & SCOPE_TOPIC_CONFIGS) && has_unread_topics(p))
        r = await_job(p, (struct job){.path = "/", .unread = SCOPE_TOPIC_CONFIGS}, asked_ms);
    return r;
}

static int read_for_path(struct store *store, const char *path, int64_t asked_ms, char **ret_why)
{
    __attribute__((cleanup(scope_clear))) struct scope needs = {0};
    if (strcmp(path, "/config") == 0) /* Its other directories always exist. */
        needs.parts = SCOPE_LISTED_CONFIGS;
    else
        scope_add_path(&needs, path);
    struct reading r = poller_read_unread((struct poller *)store, &needs, asked_ms);
    g_autofree char *why = r.why;
    return r.err == 0 ? 0 : explain(ETIMEDOUT, ret_why, "%s", why);
}

void poller_defer_settings(struct poller *p, bool polls_at_once)
{
    p->ops.read_unread = read_for_path;
    p->first_poll = step_first_poll;
    p->polls_at_once = polls_at_once;
}
