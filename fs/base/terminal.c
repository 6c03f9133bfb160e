#include "fs/base/terminal.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include "fs/base/terminal_dialog.h"

struct terminal {
    int socket;
    pid_t session, opener, process;
};

/* The text follows it. Each message but a withdrawal gets one byte back, an enum terminal_answer. */
struct message {
    enum { MESSAGE_ASK, MESSAGE_ASK_ALL, MESSAGE_SHOW, MESSAGE_WITHDRAW } type;
    pid_t group;
    size_t len;
};

static bool send_all(int socket, const void *data, size_t len)
{
    for (size_t done = 0; done < len;) {
        ssize_t n = TEMP_FAILURE_RETRY(send(socket, (const char *)data + done, len - done, MSG_NOSIGNAL));
        if (n < 0)
            return false;
        done += (size_t)n;
    }
    return true;
}

static bool receive_all(int socket, void *data, size_t len)
{
    for (size_t done = 0; done < len;) {
        ssize_t n = TEMP_FAILURE_RETRY(recv(socket, (char *)data + done, len - done, 0));
        if (n <= 0)
            return false;
        done += (size_t)n;
    }
    return true;
}

/* ---- in the terminal's session ---- */

/* False: the other end has closed. */
static bool serve_message(int tty, int socket, const char *question)
{
    struct message m;
    if (!receive_all(socket, &m, sizeof m))
        return false;
    if (m.type == MESSAGE_WITHDRAW) /* Its question has got an answer already. */
        return true;
    g_autofree char *text = g_malloc0(m.len + 1);
    if (!receive_all(socket, text, m.len))
        return false;
    const struct dialog d = {.tty = tty,
            .withdrawal = socket,
            .group = m.group,
            .text = text,
            .question = question,
            .offers_all = m.type == MESSAGE_ASK_ALL};
    unsigned char answer = m.type == MESSAGE_SHOW ? dialog_show(&d) : dialog_ask(&d);
    return send_all(socket, &answer, 1);
}

/* With all signals blocked, it outlasts the job, so that it can restore the terminal's mode. That also lets it write to
 * the terminal and set its mode from the background. */
static _Noreturn void serve(int tty, int socket, const char *question)
{
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, NULL);
    signal(SIGCHLD, SIG_DFL);
    setpgid(0, 0);
    prctl(PR_SET_NAME, "kafkafs-ask");
    while (serve_message(tty, socket, question))
        continue;
    _exit(0);
}

static int start_process(int tty, const char *question, struct terminal *t)
{
    int fds[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) < 0)
        return -errno;
    t->process = fork();
    if (t->process == 0) {
        close(fds[0]);
        serve(tty, fds[1], question);
    }
    int rc = t->process < 0 ? -errno : 0;
    close(fds[1]);
    if (rc < 0)
        close(fds[0]);
    t->socket = fds[0];
    return rc;
}

int terminal_open(const char *question, struct terminal **ret)
{
    struct terminal t = {.session = getsid(0), .opener = getpid()};
    int tty = open("/dev/tty", O_RDWR | O_NONBLOCK | O_CLOEXEC);
    if (tty < 0)
        return -errno;
    int rc = start_process(tty, question, &t);
    close(tty);
    if (rc == 0)
        *ret = g_memdup2(&t, sizeof t);
    return rc;
}

void terminal_hand_over(struct terminal *t)
{
    if (!t || t->socket < 0)
        return;
    close(t->socket);
    t->socket = -1;
}

void terminal_close(struct terminal *t)
{
    if (!t)
        return;
    terminal_hand_over(t);
    if (getpid() == t->opener)
        waitpid(t->process, NULL, 0);
    g_free(t);
}

/* ---- in the daemon ---- */

pid_t terminal_session(const struct terminal *t)
{
    return t->session;
}

/* If the other process has died, nobody can be asked, as for a writer in the background. */
static enum terminal_answer exchange(struct terminal *t, int type, const struct terminal_question *q)
{
    const struct message m = {.type = type, .group = q->group, .len = strlen(q->text)};
    unsigned char answer;
    bool withdrawn = false;
    if (!send_all(t->socket, &m, sizeof m) || !send_all(t->socket, q->text, m.len))
        return TERMINAL_BACKGROUND;
    while (!withdrawn && poll(&(struct pollfd){.fd = t->socket, .events = POLLIN}, 1, DIALOG_POLL_MS) <= 0)
        withdrawn = q->is_withdrawn(q->arg);
    if (withdrawn)
        send_all(t->socket, &(struct message){.type = MESSAGE_WITHDRAW}, sizeof m);
    if (!receive_all(t->socket, &answer, 1))
        answer = TERMINAL_BACKGROUND;
    return withdrawn ? TERMINAL_WITHDRAWN : (enum terminal_answer)answer;
}

enum terminal_answer terminal_ask(struct terminal *t, const struct terminal_question *q)
{
    return exchange(t, q->offers_all ? MESSAGE_ASK_ALL : MESSAGE_ASK, q);
}

enum terminal_answer terminal_show(struct terminal *t, const struct terminal_question *q)
{
    return exchange(t, MESSAGE_SHOW, q);
}
