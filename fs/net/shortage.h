#pragma once
/* Remembers that a connection has failed for lack of descriptors, threads or memory, which is no fault of its server.
 * Any thread may call these. */

/* Ignores an errno that does not mean such a lack. */
void shortage_note(int err);
/* Returns the last such errno in this process, or 0. */
int shortage_last(void);
