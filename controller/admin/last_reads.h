#pragma once
/*
 * What each config and quota file of a polled tree held when it was last read through the mount. An editor or `sed -i`
 * writes that back, and so reverts what other clients have changed since. Any thread may call these functions.
 */
#include "controller/admin/configs.h"

struct last_reads;

struct last_reads *last_reads_new(void);
/* Accepts NULL. */
void last_reads_free(struct last_reads *l);
void last_reads_forget(struct last_reads *l, const char *path);
void last_reads_note(struct last_reads *l, const char *path, struct bytes *data);

/* Warns of each key that a replacement of the file takes back to the value that was last read. */
void last_reads_warn_of_reverts(const struct admin *a, const struct entity_update *u, struct plan *plan);
/* After the write has been sent: its keys (char*) do not count as another client's changes. */
void last_reads_note_write(const struct admin *a, const struct entity_update *u, const GPtrArray *keys);
