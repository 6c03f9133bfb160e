#pragma once
/* What there is at one place of `.state`, for those who answer questions about it. Pure. */
#include <glib.h>
#include "fs/tree/state_question.h"

struct state_content {
    enum state_kind kind;
    GPtrArray *names; /* STATE_DIRECTORY: char*, directories end with '/', the others are of `entry_kind`; owned */
    enum state_kind entry_kind;
    const char *const *writable; /* more names, of files that can be written, up to a NULL; NULL: none */
    char *text;                  /* any other kind; owned */
};

GPtrArray *state_names_new(void);
/* Both take over what they are given, and return whether there is something: `names` NULL is an empty directory, `text`
 * NULL is nothing. */
bool state_directory(struct state_content *c, GPtrArray *names, enum state_kind entry_kind);
bool state_file(struct state_content *c, char *text);
/* Answers the question with it, or if nothing was `found` with ENOENT, and frees what it owns. */
void state_content_answer(struct state_question *q, bool found, struct state_content *c);
