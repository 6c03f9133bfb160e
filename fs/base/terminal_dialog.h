#pragma once
/*
 * One question at a terminal, for terminal.c. The caller has no threads, and blocks all signals.
 *
 * Only the foreground process group may read a terminal. So a child joins that group and reads the answer, and Ctrl-C
 * reaches both it and the program that waits. The caller stays outside the group: whatever kills the job, the caller
 * can still restore the terminal's mode.
 */
#include "fs/base/terminal.h"

/* Nothing tells a process that the foreground has changed, so it has to look. */
enum { DIALOG_POLL_MS = 100 };

struct dialog {
    int tty;        /* non-blocking */
    int withdrawal; /* the dialog ends when this becomes readable */
    pid_t group;
    const char *text, *question;
    bool offers_all;
};

enum terminal_answer dialog_ask(const struct dialog *d);
enum terminal_answer dialog_show(const struct dialog *d);
