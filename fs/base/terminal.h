#pragma once
/*
 * Asking a person at the controlling terminal.
 *
 * The daemon has a session of its own, so it cannot read that terminal. A small process stays in the terminal's session
 * and asks for it (terminal_dialog.h). It ends when every other process has closed its `struct terminal`.
 */
#include <stdbool.h>
#include <sys/types.h>

struct terminal;

enum terminal_answer {
    TERMINAL_NO, /* also the end of input, Ctrl-C, and a terminal that has closed */
    TERMINAL_YES,
    TERMINAL_ALL,        /* only where it was offered */
    TERMINAL_BACKGROUND, /* the process group is not in the foreground, or has left it */
    TERMINAL_WITHDRAWN,
};

struct terminal_question {
    const char *text; /* whole lines, which are shown above the question */
    pid_t group;      /* the process group that waits for the answer */
    bool offers_all;
    /* Called ten times a second while the question is open. */
    bool (*is_withdrawn)(void *arg);
    void *arg;
};

/* Starts that process. Each question ends with `question`, and the possible answers. Call it before there are threads.
 * 0 or -errno; -ENXIO if there is no controlling terminal. */
int terminal_open(const char *question, struct terminal **ret);
/* For the process that has opened it, once it has forked the one that asks: a question then ends with that one. Accepts
 * NULL. */
void terminal_hand_over(struct terminal *t);
/* Accepts NULL. In the process that has opened it, this waits until the others have closed it too. */
void terminal_close(struct terminal *t);
pid_t terminal_session(const struct terminal *t);

/* These block, and only one thread may call them. */
enum terminal_answer terminal_ask(struct terminal *t, const struct terminal_question *q);
/* Shows the text, if the group is in the foreground, and returns TERMINAL_YES without asking. */
enum terminal_answer terminal_show(struct terminal *t, const struct terminal_question *q);
