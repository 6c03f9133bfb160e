#pragma once
/* A tree that was mounted with `-o adopt` belongs to log dirs with messages, as they were then: `--dump` says so, once
 * a cluster. `metadata`: the directory of the store. */
#include <stdbool.h>

/* At the mount. What goes wrong is logged: it costs a hint, no more. */
void adopted_note(const char *metadata);
bool adopted_is_noted(const char *metadata);
/* At the dump: one line on stderr, the first time. */
void adopted_say(const char *metadata);
