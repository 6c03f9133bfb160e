#pragma once
/*
 * The files of `.state`, for reading. Each is a row in table.c, and a function that the row names (files.h).
 *
 *   state.c  finds the row of a path, and runs its function on a thread that may block
 *   file.h   what such a function works with: its path, its text, and a query to the readers
 */
#include "controller/admin/admin.h"
#include "controller/mount/state/health_options.h"
#include "fs/tree/state_question.h"

struct state;

struct state_config {
    const struct admin *admin; /* borrowed: its readers, and what it keeps of changes */
    struct controller_port controller;
    struct health_options health;
};

struct state *state_new(const struct state_config *config);
/* Waits for the open questions, so the client must have been stopped. */
void state_free(struct state *s);
/* The start is done: `controller/epoch` may appear. */
void state_ready(struct state *s);

/* Does not block. Any thread. */
void state_ask(struct state *s, struct state_question *question);
/* As `was_read` of struct policy. */
void state_note_read(struct state *s, const char *path);

/* As `write_was_lost` of struct policy. */
void state_note_lost_write(struct state *s, const char *path, const char *why);
/* As `private_file_changed` of struct policy. */
void state_note_private_file(struct state *s, uint64_t ino, const char *path);
/* Appends the content of `.state/lost_writes`. */
void state_list_lost_writes(struct state *s, GString *out);

struct scope;
/* Adds the parts of a kafka:// tree that it takes to look up `path`, which is in `.state`, and to read it. Pure. */
void state_add_tree_needs(struct scope *scope, const char *path);
