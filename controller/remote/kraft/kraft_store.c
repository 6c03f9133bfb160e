/* The store thread: waits for the directory to change, reads on, and publishes what is new. */
#include "controller/remote/kraft/kraft.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <unistd.h>
#include "controller/remote/kraft/changes.h"
#include "controller/remote/kraft/quorum.h"
#include "controller/remote/kraft/replay.h"
#include "fs/base/clock.h"

enum {
    RETRY_MS = 200,       /* while the log is being made anew */
    INCOMPLETE_MS = 1000, /* after that, half a batch is not one that is being written */
    SILENT_MS = 3000,     /* an active controller writes a NoOpRecord every 500 ms (metadata.max.idle.interval.ms) */
};

struct kraft_store {
    struct store base;
    struct store_config config;
    struct kraft_config kraft;
    char *source;
    struct replay *replay;
    int inotify, wake;
    int watch;             /* of the directory; -1: it is not there */
    char *last_why;        /* what was said last about the end of the log */
    int64_t incomplete_ms; /* since when the last batch has been half there; 0: it is not */
    struct quorum *quorum; /* NULL: it cannot be asked */
    bool held;             /* there is more, which is not confirmed */
    int64_t held_ms;       /* wall clock when that was first seen behind `end`; 0: it was not */
    bool started, following;
    pthread_t thread;
    GPtrArray *waiting;   /* struct txn: until what was written and confirmed before them is shown */
    uint64_t until;       /* which the answer to this question tells */
    pthread_mutex_t lock; /* protects what is below */
    bool closing;
    GPtrArray *submitted; /* struct txn */
    struct stamp end;
    int64_t advanced_ms; /* wall clock when the log was first seen to go beyond the previous `end` */
    bool was_live;       /* it has grown, or lies beside Kafka's lock file: it is not a copy */
    bool confirmed;
    char *lost; /* why the log cannot be read now; NULL: it can */
};

static struct kraft_store *of(struct store *s)
{
    return (struct kraft_store *)s;
}

static void warn(void *ctx, const char *text)
{
    struct kraft_store *s = ctx;
    s->kraft.warn(s->kraft.ctx, text);
}

/* ---- what the quorum has confirmed ---- */

static void wake(struct kraft_store *s)
{
    (void)!write(s->wake, &(uint64_t){1}, sizeof(uint64_t));
}

static void on_answer(void *s)
{
    wake(s);
}

/* While somebody says it, only what is confirmed is shown; else what is written. */
static int64_t find_limit(struct kraft_store *s)
{
    int64_t offset = s->quorum ? quorum_high_watermark(s->quorum) : -1;
    return offset < 0 ? INT64_MAX : offset;
}

/* Is all confirmed that is shown? */
static bool is_confirmed(struct kraft_store *s)
{
    return replay_is_confirmed(s->replay) ||
           (s->quorum && replay_end(s->replay).offset < quorum_high_watermark(s->quorum));
}

/* ---- publishing ---- */

/* A barrier that has begun waits for what is read until its transaction is answered, and for all that follows from it.
 * So this is work of the oldest of them, or else of its own time. */
static gen_t hold_commit(struct kraft_store *s)
{
    gen_t now = settle_hold_now(s->kraft.settle), gen = now;
    pthread_mutex_lock(&s->lock);
    const GPtrArray *txns = s->waiting->len > 0 ? s->waiting : s->submitted;
    if (txns->len > 0)
        gen = MIN(now, ((const struct txn *)txns->pdata[0])->gen);
    pthread_mutex_unlock(&s->lock);
    settle_hold(s->kraft.settle, gen);
    settle_release(s->kraft.settle, now);
    return gen;
}

static void publish(void *ctx, struct commit *commit)
{
    struct kraft_store *s = ctx;
    commit->gen = s->kraft.settle ? hold_commit(s) : 0;
    s->config.feed(s->config.ctx, commit);
    if (s->kraft.settle)
        settle_release(s->kraft.settle, commit->gen);
}

static void on_batch(void *ctx, struct stamp end)
{
    struct kraft_store *s = ctx;
    struct image *image = replay_image(s->replay);
    if (g_hash_table_size(image_touched(image)) == 0)
        return;
    changes_publish(image, image_touched(image), s->kraft.mirror, end, publish, s);
    image_follow(image, s->kraft.mirror);
}

/* From now on each batch is published. */
static void begin_to_follow(struct kraft_store *s)
{
    image_follow(replay_image(s->replay), s->kraft.mirror);
    s->following = true;
}

static void note_end(struct kraft_store *s, const char *lost)
{
    struct stamp end = replay_end(s->replay);
    int64_t now = wall_time_ms();
    pthread_mutex_lock(&s->lock);
    bool has_moved = end.offset != s->end.offset;
    if (!s->following) /* only at first is the controller's clock trusted */
        s->advanced_ms = CLAMP(end.time_ms, 0, now);
    else if (has_moved) /* a batch that was held until the quorum counted as lost is no sign of life */
        s->advanced_ms = s->held_ms != 0 ? s->held_ms : now;
    if (has_moved || !s->held)
        s->held_ms = 0;
    if (s->held && s->held_ms == 0)
        s->held_ms = now;
    s->was_live |= s->following && has_moved;
    s->end = end;
    s->confirmed = is_confirmed(s);
    g_free(s->lost);
    s->lost = g_strdup(lost);
    pthread_mutex_unlock(&s->lock);
}

/* ---- reading ---- */

static int open_replay(struct kraft_store *s, struct replay **ret, char **ret_why)
{
    const struct replay_config config = {
            .source = s->source, .limit = find_limit(s), .ctx = s, .warn = warn, .batch = on_batch};
    return replay_open(&config, ret, ret_why);
}

/* The log is another: after an election its end was withdrawn, it was made anew, or what is missing is in a later
 * snapshot. The whole tree is compared. False: it cannot be read now. */
static bool begin_anew(struct kraft_store *s, const char *reason)
{
    struct replay *old = s->replay, *new = NULL;
    g_autofree char *why = NULL;
    if (open_replay(s, &new, &why) < 0 || !replay_has_log(new)) { /* it is being removed, or made */
        note_end(s, why ? why : "there is no log");
        replay_close(new);
        return false;
    }
    s->replay = new;
    journal_event(s->kraft.events, "%s: it was read up to offset %" PRId64 ", and ends at %" PRId64 " now", reason,
            replay_end(old).offset, replay_end(s->replay).offset);
    replay_close(old);
    if (s->quorum && replay_end(s->replay).offset + 1 < quorum_high_watermark(s->quorum))
        quorum_forget(s->quorum); /* what is confirmed is not withdrawn: this log was made anew */
    g_autoptr(GHashTable) paths = changes_all_paths(replay_image(s->replay), s->kraft.mirror);
    changes_publish(replay_image(s->replay), paths, s->kraft.mirror, replay_end(s->replay), publish, s);
    begin_to_follow(s);
    return true;
}

/* A reason is said when it is new. */
static void say(struct kraft_store *s, const char *why)
{
    if (why && g_strcmp0(s->last_why, why) != 0)
        warn(s, why);
    g_free(s->last_why);
    s->last_why = g_strdup(why);
}

/* Reads all that there is. The time in ms until it has to be tried again; -1: when something has changed. */
static int read_on(struct kraft_store *s)
{
    for (;;) {
        g_autofree char *why = NULL;
        replay_set_limit(s->replay, find_limit(s));
        enum replay_state state = replay_read(s->replay, &why);
        s->held = state == REPLAY_HELD;
        if (state == REPLAY_CHANGED) {
            if (!begin_anew(s, why))
                return RETRY_MS;
            continue;
        }
        note_end(s, NULL);
        int wait_ms = s->quorum && (s->held || !is_confirmed(s)) ? quorum_ask(s->quorum) : -1;
        if (s->held)
            return wait_ms;
        int64_t now = monotonic_ms();
        s->incomplete_ms = state != REPLAY_INCOMPLETE ? 0 : s->incomplete_ms ? s->incomplete_ms : now;
        if (state == REPLAY_INCOMPLETE && now < s->incomplete_ms + INCOMPLETE_MS)
            return INCOMPLETE_MS;
        say(s, why);
        return -1;
    }
}

/* ---- the thread ---- */

/* Without a directory (a controller is being formatted anew), or if the user watches too much already, it has to be
 * looked at now and then. */
static void watch(struct kraft_store *s)
{
    if (s->watch < 0)
        s->watch = inotify_add_watch(
                s->inotify, s->source, IN_MODIFY | IN_CREATE | IN_DELETE | IN_MOVE | IN_DELETE_SELF | IN_MOVE_SELF);
}

static void drain(struct kraft_store *s)
{
    char buffer[8192] __attribute__((aligned(__alignof__(struct inotify_event))));
    for (ssize_t len; (len = read(s->inotify, buffer, sizeof buffer)) > 0;) {
        for (char *p = buffer; p < buffer + len;) {
            const struct inotify_event *e = (const struct inotify_event *)(void *)p;
            if (e->wd == s->watch && (e->mask & (IN_IGNORED | IN_DELETE_SELF | IN_MOVE_SELF))) {
                (void)inotify_rm_watch(s->inotify, s->watch);
                s->watch = -1;
            }
            p += sizeof *e + e->len;
        }
    }
}

static void answer(struct kraft_store *s, struct txn *txn)
{
    txn_fail(txn, txn->n_ops == 0 ? ZOK : ZNOTREADONLY);
    txn->zxid = s->kraft.mirror ? mirror_zxid(s->kraft.mirror) : 0;
    txn->done(txn, txn->arg);
}

/* Takes what was submitted. */
static void take_submitted(struct kraft_store *s)
{
    uint64_t asked = 0, answered = 0;
    if (s->quorum)
        quorum_count(s->quorum, &asked, &answered);
    pthread_mutex_lock(&s->lock);
    if (s->submitted->len > 0)
        s->until = asked + 1;
    g_ptr_array_extend_and_steal(s->waiting, g_steal_pointer(&s->submitted));
    s->submitted = g_ptr_array_new();
    pthread_mutex_unlock(&s->lock);
}

/* Reads on, and answers what was submitted before that: whoever asks has then seen what was written before he did, or,
 * if the quorum tells, what it had confirmed. */
static size_t turn(struct kraft_store *s, int *ret_wait_ms)
{
    uint64_t asked, answered = UINT64_MAX;
    take_submitted(s);
    watch(s);
    *ret_wait_ms = read_on(s);
    if (s->watch < 0)
        *ret_wait_ms = RETRY_MS;
    if (s->held)
        quorum_count(s->quorum, &asked, &answered);
    if (answered < s->until)
        return 0;
    size_t n = s->waiting->len;
    for (size_t i = 0; i < n; i++)
        answer(s, s->waiting->pdata[i]);
    g_ptr_array_set_size(s->waiting, 0);
    return n;
}

static bool is_closing(struct kraft_store *s)
{
    pthread_mutex_lock(&s->lock);
    bool closing = s->closing && s->submitted->len == 0;
    pthread_mutex_unlock(&s->lock);
    return closing;
}

static void *run(void *arg)
{
    struct kraft_store *s = arg;
    pthread_setname_np(pthread_self(), "store");
    while (!is_closing(s)) {
        struct pollfd fds[] = {{.fd = s->inotify, .events = POLLIN}, {.fd = s->wake, .events = POLLIN}};
        uint64_t n;
        int wait_ms;
        turn(s, &wait_ms);
        if (poll(fds, G_N_ELEMENTS(fds), wait_ms) > 0 && fds[1].revents)
            (void)!read(s->wake, &n, sizeof n);
        drain(s);
    }
    return NULL;
}

/* ---- the port ---- */

static int kraft_load(struct store *store, node_visitor *visit, void *arg, char **ret_why)
{
    image_walk(replay_image(of(store)->replay), true, visit, arg);
    return 0;
}

static int kraft_start(struct store *store)
{
    struct kraft_store *s = of(store);
    begin_to_follow(s);
    int rc = -pthread_create(&s->thread, NULL, run, s);
    s->started = rc == 0;
    return rc;
}

static size_t kraft_step(struct store *store)
{
    struct kraft_store *s = of(store);
    size_t n = 0;
    int wait_ms;
    if (!s->following)
        begin_to_follow(s);
    for (size_t more = 1; more > 0; n += more)
        more = turn(s, &wait_ms);
    return n;
}

static void kraft_submit(struct store *store, struct txn *txn)
{
    struct kraft_store *s = of(store);
    pthread_mutex_lock(&s->lock);
    g_ptr_array_add(s->submitted, txn);
    pthread_mutex_unlock(&s->lock);
    wake(s);
}

static void kraft_usage(struct store *store, struct store_usage *ret)
{
    *ret = (struct store_usage){0};
}

static void kraft_close(struct store *store)
{
    struct kraft_store *s = of(store);
    if (s->started) {
        pthread_mutex_lock(&s->lock);
        s->closing = true;
        pthread_mutex_unlock(&s->lock);
        wake(s);
        pthread_join(s->thread, NULL);
    }
    take_submitted(s);
    for (guint i = 0; i < s->waiting->len; i++)
        answer(s, s->waiting->pdata[i]);
    quorum_free(s->quorum);
    replay_close(s->replay);
    g_ptr_array_unref(s->submitted);
    g_ptr_array_unref(s->waiting);
    pthread_mutex_destroy(&s->lock);
    close(s->inotify);
    close(s->wake);
    g_free(s->source);
    g_free(s->last_why);
    g_free(s->lost);
    g_free(s);
}

static const struct store_ops kraft_ops = {
        .load = kraft_load,
        .start = kraft_start,
        .step = kraft_step,
        .submit = kraft_submit,
        .usage = kraft_usage,
        .close = kraft_close,
};

bool kraft_is_source(const char *path)
{
    return replay_is_source(path);
}

int store_open_kraft(
        const struct kraft_config *kraft, const struct store_config *config, struct store **ret, char **ret_why)
{
    struct kraft_store *s = g_new0(struct kraft_store, 1);
    s->base.ops = &kraft_ops;
    s->config = *config;
    s->kraft = *kraft;
    s->source = g_strdup(kraft->source);
    s->submitted = g_ptr_array_new();
    s->waiting = g_ptr_array_new();
    s->watch = -1;
    s->inotify = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    s->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    pthread_mutex_init(&s->lock, NULL);
    int rc = s->wake < 0 ? -errno : open_replay(s, &s->replay, ret_why);
    if (s->wake < 0)
        *ret_why = g_strdup_printf("cannot watch %s for changes: %s", s->source, strerror(-rc));
    for (int i = 0; rc == -EAGAIN && i < 10; i++) {
        g_clear_pointer(ret_why, g_free);
        rc = open_replay(s, &s->replay, ret_why);
    }
    if (rc < 0) {
        kraft_close(&s->base);
        return rc;
    }
    if (kraft->client)
        s->quorum = quorum_new(&(struct quorum_config){.dir = s->source,
                .client = kraft->client,
                .mirror = kraft->mirror,
                .ctx = s,
                .answered = on_answer,
                .warn = warn});
    g_autofree char *lock_file = g_build_filename(s->source, "..", ".lock", NULL);
    s->was_live = access(lock_file, F_OK) == 0;
    note_end(s, NULL);
    *ret = &s->base;
    return 0;
}

/* With the lock. */
static bool is_silent(const struct kraft_store *s)
{
    return s->was_live && wall_time_ms() - s->advanced_ms > SILENT_MS;
}

struct source_health kraft_health(struct store *store)
{
    struct kraft_store *s = of(store);
    pthread_mutex_lock(&s->lock);
    struct source_health h = {.up = !s->lost && !is_silent(s),
            .age_ms = s->end.time_ms > 0 ? MAX(wall_time_ms() - s->end.time_ms, 0) : -1};
    pthread_mutex_unlock(&s->lock);
    return h;
}

char *kraft_source(void *store)
{
    struct kraft_store *s = of(store);
    pthread_mutex_lock(&s->lock);
    g_autoptr(GDateTime) time = g_date_time_new_from_unix_utc(s->end.time_ms / 1000);
    g_autofree char *when = time ? g_date_time_format(time, "%Y-%m-%dT%H:%M:%SZ") : g_strdup("?");
    bool silent = is_silent(s);
    char *text = s->lost ? g_strdup_printf("disconnected: %s", s->lost)
                         : g_strdup_printf("metadata log, offset %" PRId64 " of %s, %s%s", s->end.offset, when,
                                   s->confirmed && !silent ? "confirmed" : "unconfirmed",
                                   silent ? "; stale: no controller is writing to this log" : "");
    pthread_mutex_unlock(&s->lock);
    return text;
}
