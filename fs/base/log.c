#include "fs/base/log.h"

#include <errno.h>
#include <glib.h>
#include <pthread.h>
#include <stdarg.h>
#include <string.h>
#include <syslog.h>
#include <time.h>
#include <unistd.h>
#include "fs/base/clock.h"
#include "fs/base/queue.h"
#include "fs/base/text.h"

#define WINDOW_MS 10000
/* While nobody takes them. */
#define MAX_WAITING 10000
#define PATIENCE_S 1

static const struct {
    int priority;
    const char *name;
    unsigned most; /* lines in a window */
} levels[] = {
        [LOG_LEVEL_ERROR] = {LOG_ERR, "error", 100},
        [LOG_LEVEL_WARNING] = {LOG_WARNING, "warning", 100},
        [LOG_LEVEL_NOTICE] = {LOG_NOTICE, "notice", G_MAXUINT},
        [LOG_LEVEL_INFO] = {LOG_INFO, "info", 100},
};

struct line {
    struct queue_item item;
    enum log_level level;
    char text[];
};

static struct queue *lines; /* NULL: there is no thread */
static pthread_t thread;
static int use_syslog;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects what follows */
static unsigned waiting;
static struct limit {
    int64_t until_ms; /* the end of the window */
    unsigned taken, left_out;
} limits[G_N_ELEMENTS(levels)];

/* ---- writing ---- */

/* One write(2), so that lines of several threads do not mix. */
static void write_stderr(enum log_level level, const char *text)
{
    g_autofree char *line = g_strdup_printf("kafkafs: %s: %s\n", levels[level].name, text);
    size_t len = strlen(line);
    for (size_t done = 0; done < len;) {
        ssize_t n = write(STDERR_FILENO, line + done, len - done);
        if (n <= 0)
            return; /* nobody is there to be told */
        done += (size_t)n;
    }
}

static void write_line(enum log_level level, const char *text)
{
    if (use_syslog)
        syslog(levels[level].priority, "%s", text);
    else
        write_stderr(level, text);
}

/* When the next window is over, and what it has left out is due; -1: there is nothing to wait for. */
static int64_t next_count(void)
{
    int64_t next = -1, now = monotonic_ms();
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < G_N_ELEMENTS(levels); i++)
        if ((limits[i].until_ms > now || limits[i].left_out > 0) && (next < 0 || limits[i].until_ms < next))
            next = limits[i].until_ms;
    pthread_mutex_unlock(&lock);
    return next;
}

static void write_counts(bool at_end)
{
    for (size_t i = 0; i < G_N_ELEMENTS(levels); i++) {
        unsigned left_out = 0;
        pthread_mutex_lock(&lock);
        if (at_end || limits[i].until_ms <= monotonic_ms()) {
            left_out = limits[i].left_out;
            limits[i].left_out = 0;
        }
        pthread_mutex_unlock(&lock);
        if (left_out > 0) {
            g_autofree char *text = g_strdup_printf("%u similar messages were suppressed", left_out);
            write_line((enum log_level)i, text);
        }
    }
}

static void *write_lines(void *arg)
{
    pthread_setname_np(pthread_self(), "log");
    while (!queue_ended(lines)) {
        struct line *l = (struct line *)queue_pop(lines, next_count());
        if (l) {
            write_line(l->level, l->text);
            g_free(l);
            pthread_mutex_lock(&lock);
            waiting--;
            pthread_mutex_unlock(&lock);
        }
        write_counts(false);
    }
    write_counts(true);
    return NULL;
}

/* ---- for everybody ---- */

static bool has_room(enum log_level level)
{
    struct limit *l = &limits[level];
    int64_t now = monotonic_ms();
    pthread_mutex_lock(&lock);
    if (l->until_ms <= now) {
        l->until_ms = now + WINDOW_MS;
        l->taken = 0;
    }
    bool room = l->taken < levels[level].most && waiting < MAX_WAITING;
    l->taken += room;
    waiting += room;
    l->left_out += !room;
    pthread_mutex_unlock(&lock);
    return room;
}

void log_line(enum log_level level, const char *fmt, ...)
{
    if (lines && !has_room(level))
        return;
    va_list ap;
    va_start(ap, fmt);
    g_autofree char *text = g_strdup_vprintf(fmt, ap);
    va_end(ap);
    g_autoptr(GString) printable = g_string_new(NULL);
    text_append_printable(printable, text, strlen(text));
    if (!lines) {
        write_stderr(level, printable->str);
        return;
    }
    struct line *l = g_malloc(sizeof *l + printable->len + 1);
    l->level = level;
    memcpy(l->text, printable->str, printable->len + 1);
    if (!queue_push(lines, &l->item, 0))
        g_free(l);
}

int log_begin(bool to_syslog)
{
    if (to_syslog)
        openlog("kafkafs", LOG_PID, LOG_DAEMON);
    use_syslog = to_syslog;
    lines = queue_new(NULL);
    int rc = -pthread_create(&thread, NULL, write_lines, NULL);
    if (rc < 0)
        g_clear_pointer(&lines, queue_free);
    return rc;
}

void log_end(void)
{
    struct timespec limit;
    if (!lines)
        return;
    queue_close(lines);
    clock_gettime(CLOCK_REALTIME, &limit);
    limit.tv_sec += PATIENCE_S;
    if (pthread_timedjoin_np(thread, NULL, &limit) == 0)
        g_clear_pointer(&lines, queue_free);
}
