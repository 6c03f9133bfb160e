#include "fs/fuse/terminal/tty_output.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include "fs/base/sleeper.h"
#include "fs/base/worker.h"

/* The kernel sends no event when a terminal's mode or foreground group changes, so waiting lines are retried. */
enum { RETRY_US = 100000 };
/* A terminal also counts as not writable while another process is in a write to it, which is soon over. */
enum { BUSY_MS = 20 };
/* After poll() has reported it writable, a terminal takes this many bytes without blocking. */
enum { CHUNK_BYTES = 256 };
enum { MAX_WAITING_LINES = 50 };

#define ERASE_LINE "\r\033[K"

struct waiting_line {
    unsigned count;
    char text[];
};

struct screen {
    tty_id id;
    struct tty tty;
    GString *unwritten; /* the rest of a write that the terminal has not taken */
    GPtrArray *waiting; /* struct waiting_line */
    unsigned dropped;   /* the lines that did not fit into `waiting` */
    bool shows_progress, is_asking;
};

struct tty_output {
    struct worker *worker;
    pthread_mutex_t lock; /* protects all below */
    struct sleeper sleeper;
    GPtrArray *screens;
    tty_id last_id;
    bool is_retrying, is_closing;
};

static void screen_free(void *screen)
{
    struct screen *s = screen;
    tty_clear(&s->tty);
    g_string_free(s->unwritten, TRUE);
    g_ptr_array_unref(s->waiting);
    g_free(s);
}

static struct screen *find_screen(const struct tty_output *o, tty_id id)
{
    for (guint i = 0; i < o->screens->len; i++) {
        struct screen *s = o->screens->pdata[i];
        if (s->id == id)
            return s;
    }
    return NULL;
}

static bool has_backlog(const struct screen *s)
{
    return s->unwritten->len > 0 || s->waiting->len > 0;
}

/* ---- writing ---- */

/* Returns whether everything has been written. */
static bool flush(struct screen *s, int fd, int patience_ms)
{
    while (s->unwritten->len > 0) {
        if (poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, patience_ms) <= 0)
            return false;
        ssize_t n = write(fd, s->unwritten->str, MIN(s->unwritten->len, CHUNK_BYTES));
        if (n < 0 && (errno == EAGAIN || errno == EINTR))
            return false;
        g_string_erase(s->unwritten, 0, n); /* After any other error, -1 drops the rest. */
    }
    return true;
}

static struct winsize size_of(int fd)
{
    struct winsize size = {0};
    if (ioctl(fd, TIOCGWINSZ, &size) < 0)
        size = (struct winsize){0};
    return size;
}

/* This can be one too many for a line with wide characters, which only leaves an empty row. */
static unsigned count_rows(const char *line, unsigned columns)
{
    unsigned width = 0, wide = 0;
    for (const char *c = line; *c; c = g_utf8_next_char(c)) {
        wide += g_unichar_iswide(g_utf8_get_char(c));
        width++;
    }
    unsigned usable = wide > 0 ? columns - 1 : columns;
    return MAX((width + wide + usable - 1) / usable, 1);
}

/* A shell does not draw its prompt again. So this scrolls to make room, and inserts rows above the cursor's row. The
 * prompt and what has been typed move down, and the cursor stays behind them. */
static void append_above_cursor(GString *out, const char *line, struct winsize size)
{
    unsigned rows = size.ws_col > 1 ? count_rows(line, size.ws_col) : G_MAXUINT;
    if (rows >= size.ws_row) {
        g_string_append_printf(out, "\r\n%s\r\n", line);
        return;
    }
    for (unsigned i = 0; i < rows; i++)
        g_string_append(out, "\033D");
    g_string_append_printf(out, "\033[%uA\0337\033[%uL\r%s\0338\033[%uB", rows, rows, line, rows);
}

static void append_line(struct screen *s, int fd, const char *line, bool may_show_prompt)
{
    if (s->shows_progress)
        g_string_append(s->unwritten, ERASE_LINE);
    s->shows_progress = false;
    if (may_show_prompt)
        append_above_cursor(s->unwritten, line, size_of(fd));
    else
        g_string_append_printf(s->unwritten, "%s\n", line);
}

/* ---- lines that wait ---- */

static void add_waiting(struct screen *s, const char *line)
{
    for (guint i = 0; i < s->waiting->len; i++) {
        struct waiting_line *w = s->waiting->pdata[i];
        if (strcmp(w->text, line) == 0) {
            w->count++;
            return;
        }
    }
    if (s->waiting->len == MAX_WAITING_LINES) {
        s->dropped++;
        return;
    }
    struct waiting_line *w = g_malloc(sizeof *w + strlen(line) + 1);
    w->count = 1;
    memcpy(w->text, line, strlen(line) + 1);
    g_ptr_array_add(s->waiting, w);
}

/* Returns the lines (char *) with their counts. */
static GPtrArray *take_waiting(struct screen *s)
{
    GPtrArray *lines = g_ptr_array_new_with_free_func(g_free);
    for (guint i = 0; i < s->waiting->len; i++) {
        const struct waiting_line *w = s->waiting->pdata[i];
        g_ptr_array_add(lines, w->count > 1 ? g_strdup_printf("%s (%u times)", w->text, w->count) : g_strdup(w->text));
    }
    if (s->dropped > 0)
        g_ptr_array_add(lines, g_strdup_printf("kafkafs: and %u more in .state/errors", s->dropped));
    g_ptr_array_set_size(s->waiting, 0);
    s->dropped = 0;
    return lines;
}

static bool is_writable(int fd)
{
    return poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, 0) > 0;
}

static void write_backlog(struct screen *s, int fd, enum tty_use use)
{
    if (!has_backlog(s) || use == TTY_FULL_SCREEN || s->is_asking || !flush(s, fd, 0) || !is_writable(fd))
        return;
    g_autoptr(GPtrArray) lines = take_waiting(s);
    for (guint i = 0; i < lines->len; i++)
        append_line(s, fd, lines->pdata[i], use != TTY_LINES);
    flush(s, fd, 0);
}

/* Returns whether something is still left. */
static bool retry_screen(struct screen *s)
{
    if (!has_backlog(s))
        return false;
    int fd = tty_open(&s->tty);
    if (fd < 0) {
        g_ptr_array_unref(take_waiting(s));
        g_string_truncate(s->unwritten, 0);
        return false;
    }
    write_backlog(s, fd, tty_current_use(&s->tty, fd));
    close(fd);
    return has_backlog(s);
}

static void retry_until_written(void *output, GPtrArray *unused)
{
    struct tty_output *o = output;
    pthread_mutex_lock(&o->lock);
    while (o->is_retrying && !o->is_closing) {
        sleeper_wait(&o->sleeper, &o->lock, g_get_monotonic_time() + RETRY_US);
        o->is_retrying = false;
        for (guint i = 0; i < o->screens->len; i++)
            o->is_retrying |= retry_screen(o->screens->pdata[i]);
    }
    pthread_mutex_unlock(&o->lock);
}

static void retry_later(struct tty_output *o, const struct screen *s)
{
    if (has_backlog(s) && !o->is_retrying)
        o->is_retrying = worker_add(o->worker, o) == 0;
}

/* ---- the interface ---- */

bool tty_output_line(struct tty_output *o, tty_id id, const char *line, bool is_late)
{
    pthread_mutex_lock(&o->lock);
    struct screen *s = find_screen(o, id);
    int fd = s ? tty_open(&s->tty) : -1;
    if (fd >= 0) {
        enum tty_use use = tty_current_use(&s->tty, fd);
        write_backlog(s, fd, use);
        if (use == TTY_FULL_SCREEN || has_backlog(s)) {
            add_waiting(s, line);
        } else {
            /* No command waits for a late line, so a prompt can appear between the check of `use` and the write. On a
             * terminal without a size, that precaution would add an empty line. */
            bool prompt_may_come = is_late && (use == TTY_SHELL || size_of(fd).ws_col > 0);
            append_line(s, fd, line, use == TTY_PROMPT || prompt_may_come);
            flush(s, fd, BUSY_MS);
        }
        close(fd);
        retry_later(o, s);
    }
    pthread_mutex_unlock(&o->lock);
    return fd >= 0;
}

char *tty_output_take_waiting(struct tty_output *o, tty_id id)
{
    GString *text = g_string_new(NULL);
    pthread_mutex_lock(&o->lock);
    struct screen *s = find_screen(o, id);
    if (s) {
        g_string_append(text, s->unwritten->str);
        g_string_truncate(s->unwritten, 0);
        g_autoptr(GPtrArray) lines = take_waiting(s);
        for (guint i = 0; i < lines->len; i++)
            g_string_append_printf(text, "%s\n", (char *)lines->pdata[i]);
    }
    pthread_mutex_unlock(&o->lock);
    return g_string_free(text, FALSE);
}

void tty_output_set_asking(struct tty_output *o, tty_id id, bool is_asking)
{
    pthread_mutex_lock(&o->lock);
    struct screen *s = find_screen(o, id);
    if (s && is_asking)
        retry_screen(s);
    if (s)
        s->is_asking = is_asking;
    pthread_mutex_unlock(&o->lock);
}

/* A line that wrapped could not be replaced, so it is cut before the last column. */
static void append_progress(struct screen *s, int fd, const char *text)
{
    enum { USUAL_COLUMNS = 80 };
    unsigned columns = size_of(fd).ws_col;
    g_string_append_printf(s->unwritten, ERASE_LINE "%.*s", (int)(columns > 0 ? columns : USUAL_COLUMNS) - 1, text);
    s->shows_progress = true;
}

void tty_output_progress(struct tty_output *o, tty_id id, const char *text)
{
    pthread_mutex_lock(&o->lock);
    struct screen *s = find_screen(o, id);
    int fd = s && (text || s->shows_progress) ? tty_open(&s->tty) : -1;
    if (fd >= 0) {
        enum tty_use use = tty_current_use(&s->tty, fd);
        bool is_free = use == TTY_LINES || use == TTY_SHELL;
        if (text && is_free && !has_backlog(s) && is_writable(fd))
            append_progress(s, fd, text);
        if (!text && is_free)
            g_string_append(s->unwritten, ERASE_LINE);
        if (!text)
            s->shows_progress = false;
        if (is_free)
            flush(s, fd, BUSY_MS);
        close(fd);
        retry_later(o, s);
    }
    pthread_mutex_unlock(&o->lock);
}

static void forget_closed(struct tty_output *o)
{
    for (guint i = o->screens->len; i-- > 0;) {
        const struct screen *s = o->screens->pdata[i];
        if (tty_has_closed(&s->tty))
            g_ptr_array_remove_index(o->screens, i);
    }
}

tty_id tty_output_add(struct tty_output *o, struct tty tty)
{
    struct screen *s = NULL;
    pthread_mutex_lock(&o->lock);
    for (guint i = 0; !s && i < o->screens->len; i++) {
        struct screen *known = o->screens->pdata[i];
        if (tty_is_same(&known->tty, &tty))
            s = known;
    }
    if (s) {
        if (tty.session != 0)
            s->tty.session = tty.session;
        tty_clear(&tty);
    } else {
        forget_closed(o);
        tty_search_session(&tty);
        s = g_new(struct screen, 1);
        *s = (struct screen){.id = ++o->last_id,
                .tty = tty,
                .unwritten = g_string_new(NULL),
                .waiting = g_ptr_array_new_with_free_func(g_free)};
        g_ptr_array_add(o->screens, s);
    }
    tty_id id = s->id;
    pthread_mutex_unlock(&o->lock);
    return id;
}

struct tty_output *tty_output_new(void)
{
    struct tty_output *o = g_new0(struct tty_output, 1);
    o->worker = worker_new("terminal", retry_until_written, o);
    o->screens = g_ptr_array_new_with_free_func(screen_free);
    pthread_mutex_init(&o->lock, NULL);
    sleeper_init(&o->sleeper);
    return o;
}

void tty_output_free(struct tty_output *o)
{
    pthread_mutex_lock(&o->lock);
    o->is_closing = true;
    sleeper_wake(&o->sleeper, &o->lock);
    worker_free(o->worker);
    g_ptr_array_unref(o->screens);
    sleeper_destroy(&o->sleeper);
    pthread_mutex_destroy(&o->lock);
    g_free(o);
}
