#include "controller/program/source/predecessor.h"

#include <errno.h>
#include <glib.h>
#include <string.h>
#include "fs/base/process_watch.h"

#define PATIENCE_MS 30000

/* Killed, though it may not have closed its files yet: its main thread is dead. */
static bool is_dying(pid_t pid)
{
    g_autofree char *path = g_strdup_printf("/proc/%d/stat", (int)pid), *text = NULL;
    if (!g_file_get_contents(path, &text, NULL, NULL))
        return true;
    const char *name_end = strrchr(text, ')');
    return name_end && name_end[1] == ' ' && (name_end[2] == 'Z' || name_end[2] == 'X');
}

static bool wait_end(pid_t pid)
{
    struct process_watch watch;
    int rc = process_watch_open(pid, &watch);
    if (rc < 0)
        return rc == -ESRCH;
    bool ended = process_watch_wait(&watch, PATIENCE_MS);
    process_watch_close(&watch);
    return ended;
}

bool predecessor_ends(pid_t holder, bool mounted)
{
    return holder > 0 && (!mounted || is_dying(holder)) && wait_end(holder);
}
