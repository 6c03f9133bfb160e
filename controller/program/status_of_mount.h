#pragma once
/* Reads `.state/status` of a mount whose daemon may never respond. */
#include <glib.h>

#define STATUS_FILE "/.state/status"

/* Returns 0, or -errno with one line, by the time limit (fs/base/time_limit.h). -EHOSTDOWN means that the daemon has
 * answered no request at all. */
int read_status_of_mount(const char *mountpoint, GString *screen, char **ret_why);
