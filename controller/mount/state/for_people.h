#pragma once
/* What the `status` files and the views share. They never fail for something unknown, and add nothing to
 * `.state/errors`. They give the reason in their own text instead. They have no readers of their own: a view renders
 * its table's text, and `status` uses the readers of the tables and lists. */
#include "controller/mount/state/files.h"
#include "controller/mount/state/layout.h"

/* Call it first. It returns false, after saying so in the text, if the cluster is out of reach. */
bool begin_file_for_people(struct state_file *f);

/* Returns the reason for the query's failure, or else its first warning, or NULL. It clears both. */
const char *take_doubt(struct query *q);
/* Appends a line for the failure and for each warning, and clears them. `subject` names what the failure has left
 * unknown. */
void append_doubts(struct state_file *f, const char *subject);

/* Returns the text of another file, or NULL if that has failed the query, which must not have failed before. */
const char *read_other_file(struct state_file *f, file_function *read, int variant);

/* Returns a text such as "1 topic" or "1,480 topics". */
const char *counted(struct query *q, int64_t n, const char *noun);
const char *rounded_size(struct query *q, int64_t bytes);
