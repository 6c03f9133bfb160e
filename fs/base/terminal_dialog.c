#include "fs/base/terminal_dialog.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

/* A paste that is larger than the terminal's buffer arrives in pieces. It has ended after this much silence. */
enum { PASTE_GAP_MS = 300 };
/* The longest line of a terminal in canonical mode. */
enum { MAX_LINE = 4096 };

/* Each step returns TERMINAL_YES to go on, or the answer that ends the dialog. */

static enum terminal_answer check_foreground(const struct dialog *d)
{
    pid_t foreground = tcgetpgrp(d->tty);
    if (foreground < 0) /* The terminal has closed. */
        return TERMINAL_NO;
    return foreground == d->group ? TERMINAL_YES : TERMINAL_BACKGROUND;
}

/* Waits up to `ms` for the events of a descriptor, and leaves those that have come in `p->revents`. */
static enum terminal_answer await(const struct dialog *d, struct pollfd *p, int ms)
{
    struct pollfd fds[] = {*p, {.fd = d->withdrawal, .events = POLLIN}};
    poll(fds, G_N_ELEMENTS(fds), ms);
    p->revents = fds[0].revents;
    return fds[1].revents != 0 ? TERMINAL_WITHDRAWN : check_foreground(d);
}

/* Ctrl-S stops the output for any length of time. */
static enum terminal_answer print(const struct dialog *d, const char *text)
{
    enum terminal_answer step = TERMINAL_YES;
    while (step == TERMINAL_YES && *text) {
        ssize_t n = write(d->tty, text, strlen(text));
        if (n < 0 && errno != EAGAIN)
            return TERMINAL_NO;
        if (n > 0)
            text += n;
        else
            step = await(d, &(struct pollfd){.fd = d->tty, .events = POLLOUT}, DIALOG_POLL_MS);
    }
    return step;
}

enum terminal_answer dialog_show(const struct dialog *d)
{
    enum terminal_answer step = check_foreground(d);
    return step == TERMINAL_YES ? print(d, d->text) : step;
}

/* ---- the answer ---- */

static enum terminal_answer parse_answer(const char *line, bool offers_all)
{
    g_autoptr(GString) typed = g_string_new(line);
    /* For an editor, a terminal reports that its window has got or lost the focus. */
    g_string_replace(typed, "\033[I", "", 0);
    g_string_replace(typed, "\033[O", "", 0);
    if (!g_str_has_suffix(typed->str, "\n")) /* Ctrl-D has ended it. */
        return TERMINAL_NO;
    const char *word = g_strstrip(typed->str);
    if (g_ascii_strcasecmp(word, "y") == 0 || g_ascii_strcasecmp(word, "yes") == 0)
        return TERMINAL_YES;
    if (offers_all && (g_ascii_strcasecmp(word, "a") == 0 || g_ascii_strcasecmp(word, "all") == 0))
        return TERMINAL_ALL;
    return TERMINAL_NO;
}

static void end_reader(int signal)
{
    _exit(0);
}

/* Passes one line on. It never waits inside read(2), where it would take the shell's input once the job has left the
 * foreground. */
static _Noreturn void read_line(int tty, int out)
{
    char line[MAX_LINE];
    ssize_t n;
    sigset_t keys;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    signal(SIGINT, end_reader);
    signal(SIGQUIT, end_reader);
    sigemptyset(&keys);
    sigaddset(&keys, SIGINT);
    sigaddset(&keys, SIGQUIT);
    sigprocmask(SIG_UNBLOCK, &keys, NULL);
    do {
        poll(&(struct pollfd){.fd = tty, .events = POLLIN}, 1, -1);
        n = read(tty, line, sizeof line);
    } while (n < 0 && errno == EAGAIN);
    _exit(n > 0 && write(out, line, (size_t)n) < 0);
}

/* The reader starts after the question has been printed, so that it cannot get what was typed before. */
static enum terminal_answer read_answer(const struct dialog *d, char *ret_line)
{
    int fds[2];
    if (pipe2(fds, O_CLOEXEC) < 0)
        return TERMINAL_BACKGROUND;
    pid_t reader = fork();
    if (reader == 0 && setpgid(0, d->group) == 0)
        read_line(d->tty, fds[1]);
    if (reader == 0)
        _exit(1);
    close(fds[1]);
    struct pollfd line = {.fd = fds[0], .events = POLLIN};
    enum terminal_answer step = reader > 0 ? TERMINAL_YES : TERMINAL_BACKGROUND;
    while (step == TERMINAL_YES && line.revents == 0)
        step = await(d, &line, DIALOG_POLL_MS);
    if (step == TERMINAL_YES && read(fds[0], ret_line, MAX_LINE) <= 0)
        step = TERMINAL_NO;
    close(fds[0]);
    if (reader > 0) {
        kill(reader, SIGKILL);
        waitpid(reader, NULL, 0);
    }
    return step == TERMINAL_YES ? parse_answer(ret_line, d->offers_all) : step;
}

/* ---- the question ---- */

/* Pasted commands are lost this way, so the user is told. */
static enum terminal_answer drop_earlier_input(const struct dialog *d)
{
    struct pollfd input = {.fd = d->tty, .events = POLLIN};
    enum terminal_answer step = await(d, &input, 0);
    bool has_dropped = input.revents != 0;
    while (step == TERMINAL_YES && input.revents != 0) {
        if (tcflush(d->tty, TCIFLUSH) < 0)
            return TERMINAL_NO;
        step = await(d, &input, PASTE_GAP_MS);
    }
    if (step == TERMINAL_YES && has_dropped)
        step = print(d, "\nkafkafs: what was typed or pasted before this question has been dropped\n");
    return step;
}

static enum terminal_answer converse(const struct dialog *d)
{
    char line[MAX_LINE + 1] = "";
    g_autofree char *question = g_strconcat(d->question, d->offers_all ? " [y/N/a] " : " [y/N] ", NULL);
    enum terminal_answer step = drop_earlier_input(d);
    if (step == TERMINAL_YES)
        step = print(d, d->text);
    if (step == TERMINAL_YES && tcflush(d->tty, TCIFLUSH) < 0) /* An unfinished line is seen only now. */
        step = TERMINAL_NO;
    if (step == TERMINAL_YES)
        step = print(d, question);
    if (step != TERMINAL_YES)
        return step;
    enum terminal_answer answer = read_answer(d, line);
    if (!g_str_has_suffix(line, "\n"))
        print(d, "\n");
    return answer;
}

static struct termios with_lines(struct termios mode)
{
    mode.c_iflag = (mode.c_iflag | ICRNL) & ~(tcflag_t)(INLCR | IGNCR);
    mode.c_oflag |= OPOST | ONLCR;
    mode.c_lflag |= ICANON | ECHO | ISIG;
    return mode;
}

static bool same_flags(const struct termios *a, const struct termios *b)
{
    return a->c_iflag == b->c_iflag && a->c_oflag == b->c_oflag && a->c_lflag == b->c_lflag;
}

/* For a program that has the whole screen, such as an editor. */
static enum terminal_answer converse_in_other_mode(const struct dialog *d, const struct termios *before)
{
    struct termios lines = with_lines(*before), now;
    if (tcsetattr(d->tty, TCSANOW, &lines) < 0)
        return TERMINAL_NO;
    enum terminal_answer answer = print(d, *d->text == '\n' ? "" : "\n"); /* The cursor can be anywhere. */
    if (answer == TERMINAL_YES)
        answer = converse(d);
    /* A shell that has taken the terminal back has set its own mode. */
    if (tcgetattr(d->tty, &now) == 0 && same_flags(&now, &lines))
        tcsetattr(d->tty, TCSANOW, before);
    if (check_foreground(d) == TERMINAL_YES) /* This makes the program draw its screen again. */
        killpg(d->group, SIGWINCH);
    return answer;
}

enum terminal_answer dialog_ask(const struct dialog *d)
{
    struct termios mode;
    enum terminal_answer step = check_foreground(d);
    if (step != TERMINAL_YES)
        return step;
    if (tcgetattr(d->tty, &mode) < 0)
        return TERMINAL_NO;
    const struct termios lines = with_lines(mode);
    return same_flags(&mode, &lines) ? converse(d) : converse_in_other_mode(d, &mode);
}
