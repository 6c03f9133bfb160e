#pragma once
/*
 * Edits that wait for an answer at the terminal (PLAN_ASK). A thread of its own asks, so no other work waits for the
 * person. The edits take turns: the next question comes when the last edit that got a yes has ended.
 *
 * A prompt of -i is a confirmation whose caller still waits. The write is not in `.state/held`, so nothing else can
 * confirm or replace it. The daemon has no terminal, so another process shows the prompt (fs/base/terminal.h).
 *
 * While an edit waits, it holds no generation, so `settled` does not wait for it. But the kernel keeps the locks of its
 * request, and the notifier has to go around those (notify.h).
 */
#include "fs/fuse/write/edit.h"

struct prompts;

/* `go_on` plans an edit again: with `agreed` after a yes, or with `has_left_foreground`. `decline` fails it
 * with EPERM. `why` is NULL if the answer was no. Both are called on the asking thread. */
struct prompts_config {
    struct mount *mount;
    void (*go_on)(struct edit *e);
    void (*decline)(struct edit *e, const char *why);
};

/* 0, or -errno if its thread cannot start. `*ret` is to be freed in both cases. */
int prompts_new(const struct prompts_config *config, struct prompts **ret);
/* Declines every edit that waits, and those that come later. Does not wait. Any thread. Both accept NULL. */
void prompts_close(struct prompts *p);
void prompts_free(struct prompts *p);

/* Takes the prompt over. Any thread. */
void prompts_add(struct prompts *p, struct edit *e, struct prompt *prompt);
/* The edit, which has `agreed`, has got its outcome. Any thread. */
void prompts_end(struct prompts *p, struct edit *e);
