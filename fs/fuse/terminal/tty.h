#pragma once
/* The terminal of another process: how to find it, how to open it, and what is running on it. Each process id here is
 * one of /proc (see process_proc_id()). */
#include <stdbool.h>
#include <sys/types.h>

struct tty {
    /* An O_PATH descriptor. A terminal that stayed open would never tell its master that the session has ended. */
    int path_fd;
    bool is_own_stderr; /* this process has it as its stderr, and so can write to it without opening it */
    dev_t filesystem, device;
    ino_t inode;
    uid_t owner;
    pid_t session; /* the session that has it as its controlling terminal; 0 if that is unknown */
};

/* Finds the terminal that is the stderr of this process. Returns false if that is no terminal, or if `uid` is neither
 * its owner nor root. */
bool tty_find(pid_t pid, uid_t uid, struct tty *ret);
/* The same for the stderr of the calling process, whoever owns it. `member` is a process of the terminal's session. */
bool tty_find_own(pid_t member, struct tty *ret);
/* Looks through all processes for the terminal's session, if that is unknown. */
void tty_search_session(struct tty *t);
void tty_clear(struct tty *t);

/* The number of a closed pseudoterminal is given to the next one, so `known` must also still exist. */
bool tty_is_same(const struct tty *known, const struct tty *found);
bool tty_has_closed(const struct tty *t);
/* Returns a descriptor for writing, which the caller closes, or -1. */
int tty_open(const struct tty *t);

enum tty_use {
    TTY_LINES,       /* a program prints lines */
    TTY_SHELL,       /* a shell in canonical mode runs a builtin, or shows its prompt */
    TTY_PROMPT,      /* a shell's line editor shows its prompt */
    TTY_FULL_SCREEN, /* any other program has left canonical mode */
};
/* `fd` is from tty_open(). */
enum tty_use tty_current_use(const struct tty *t, int fd);

bool tty_process_is_shell(pid_t pid);
/* Returns false only if the process, which must be waiting for a request, is known to be in a background job. */
bool tty_process_is_in_foreground(pid_t pid);
