/* What still works in `.state` while the store is out of reach. */
#include <string.h>
#include "fs/fuse/state/virtual.h"
#include "fs/tree/path.h"

/* What is answered by this process alone; and the way to it. */
static bool needs_no_store(const char *path)
{
    static const char *const names[] = {"source", "errors", "events", "metrics", "last"};
    const char *name = path_child_of(path, STATE_ROOT);
    for (size_t i = 0; name && i < G_N_ELEMENTS(names); i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    return strcmp(path, STATE_ROOT) == 0 || path_is_under(path, STATE_ROOT "/held");
}

/* The files for people and the table of problems say in their text that the store is out of reach. */
static bool explains_outage(const char *path)
{
    return strcmp(path, STATE_ROOT "/status") == 0 || path_matches(path, STATE_ROOT "/*/*/status") ||
           path_is_under(path, STATE_ROOT "/views") || strcmp(path, STATE_ROOT "/tables/problems") == 0;
}

bool outage_admits(struct mount *m, const char *path)
{
    return store_in_reach(m->config.store) || needs_no_store(path) || explains_outage(path);
}
