#pragma once
/* Describes edits to the rules, and enters the outcome of each one into the history. Any thread. */
#include "fs/fuse/callers/callers.h"
#include "fs/fuse/write/edit.h"

/* The type is OPERATION_NONE if the edit has no caller, or changes nothing that a rule follows. */
struct operation callers_describe_edit(const struct edit *e);

void callers_begin_edit(struct edit *e);
void callers_end_edit(struct edit *e);
void callers_note_step(const struct edit *e);
